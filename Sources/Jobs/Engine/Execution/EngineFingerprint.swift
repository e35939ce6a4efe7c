import Blobs
import Foundation
import Mosaic
import Raster

/// What, besides a plan, decides the bytes of a task: this program, the libraries that decode and warp for
/// it, and the processor. Part of every task's key, so that different engines never share
/// results by mistake (Jobs.md, The engine fingerprint).
public struct EngineFingerprint: Sendable {
    /// `arbutus 0.1.0, rules 2, GDAL 3.6.2, PROJ 9.1.1, TIFF …, ISA-L 2.30.0, self-test 0123456789abcdef,
    /// plans 1`
    public let text: String
    /// Counts the changes to what a pixel's value is, or a plan may say, that the self-test does not show. In
    /// a cluster of two versions a job then runs on the nodes of one of them.
    private static let rules = 5
    /// Counts what plans may say in addition, such as another index, where all that earlier plans say has the
    /// same pixels as before. No part of tasks' keys, so their results stay.
    private static let plans = 9
    private static let plansMark = ", plans "

    /// Renders the self-test, which takes some milliseconds.
    ///
    /// - Throws: `RasterError` when the engine cannot render it.
    public init() throws {
        let libraries = LibraryVersions.loaded()
        let proof = ContentHash(of: try SelfTest.blob()).description.prefix(16)
        text =
            "arbutus \(ArbutusVersion.string), rules \(Self.rules), GDAL \(libraries.gdal), "
            + "PROJ \(libraries.proj), TIFF \(libraries.tiff ?? "unknown"), ISA-L \(libraries.isal), "
            + "self-test \(proof)\(Self.plansMark)\(Self.plans)"
    }

    /// The part of a fingerprint that decides the bytes of a task, for its key.
    static func pixels(of text: String) -> Substring {
        text.range(of: plansMark, options: .backwards).map { text[..<$0.lowerBound] } ?? text[...]
    }
}
