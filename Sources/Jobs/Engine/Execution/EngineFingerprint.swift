import Basics
import Blobs
import Files
import Foundation
import Render

/// Identifies everything besides the plan that determines a task's result: this program, the libraries that
/// decode and warp, and the processor. It is part of every task's cache key, so that different engines never
/// share results by mistake (Jobs.md, The engine fingerprint).
public struct EngineFingerprint: Sendable {
    /// The fingerprint, such as `arbutus 0.1.0, rules 2, GDAL 3.6.2, PROJ 9.1.1, TIFF …, ISA-L 2.30.0,
    /// self-test 0123456789abcdef, plans 1`.
    public let text: String
    /// Increment this when pixel values or the meaning of plans change in a way that the self-test misses. In
    /// a mixed cluster, a job then runs only on the nodes of one version.
    private static let rulesVersion = 9
    /// Increment this when plans gain a feature, such as a new index, that leaves the pixels of existing
    /// plans unchanged. It is not part of task keys, so cached results stay valid.
    private static let plansVersion = 11
    private static let plansMark = ", plans "
    /// The libraries and the processor do not change while a process runs, so it needs only one self-test.
    private static let current = Result { try compute() }

    /// Returns the fingerprint of this process. The first call renders the self-test.
    ///
    /// - Throws: `RasterError` when the engine cannot render it.
    public init() throws { text = try Self.current.get() }

    private static func compute() throws -> String {
        #if DEBUG
            // The Python tests compute the fingerprint once, and pass it to each program that they start.
            if let known = getenv("ARBUTUS_TEST_ENGINE") { return String(cString: known) }
        #endif
        let libraries = LibraryVersions.loaded()
        let digest = ContentHash(of: try SelfTest.blob()).description.prefix(16)
        return "arbutus \(ArbutusVersion.string), rules \(Self.rulesVersion), GDAL \(libraries.gdal), "
            + "PROJ \(libraries.proj), TIFF \(libraries.tiff ?? "unknown"), ISA-L \(libraries.isal), "
            + "self-test \(digest)\(Self.plansMark)\(Self.plansVersion)"
    }

    /// Returns the part of a fingerprint that affects a task's result, and so goes into its cache key.
    static func pixels(of text: String) -> Substring {
        text.range(of: plansMark, options: .backwards).map { text[..<$0.lowerBound] } ?? text[...]
    }
}
