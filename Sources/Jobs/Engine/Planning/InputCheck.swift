public import Formats
public import Plans
import Products
import Requests
import Synchronization

/// Compares the files that a job reads with the manifests of their products, before the job starts.
public struct InputCheck: Sendable {
    /// Files whose size and checksum are those of their manifest.
    public private(set) var verified: [String] = []
    /// The files that could not be verified, with the reason.
    public private(set) var unknown: [(file: String, reason: String)] = []

    /// Reads every band file that the plan uses, once, whole.
    ///
    /// - Parameter sources: opens the input files.
    /// - Throws: `SceneError` or `RasterError` about the first damaged or unreadable file in plan order.
    public static func run(
        _ plan: MosaicPlan, from sources: any SourceOpener = SourceLocations(), threads: Int
    ) throws -> InputCheck {
        let files = self.files(of: plan)
        let next = Atomic<Int>(0)
        let outcomes = Mutex(
            [Result<ProductManifest.Verdict, any Error>?](repeating: nil, count: files.count))
        try Workers.run(max(1, min(threads, files.count))) { _ in
            while true {
                let number = next.add(1, ordering: .relaxed).oldValue
                guard number < files.count else { return }
                let outcome = Result { try verdict(on: files[number], sources) }
                outcomes.withLock { $0[number] = outcome }
            }
        }
        var check = InputCheck()
        for (file, outcome) in zip(files, outcomes.withLock { $0 }) {
            switch try outcome?.get() {
            case .intact: check.verified.append(file)
            case .unknown(let reason): check.unknown.append((file, reason))
            case nil: preconditionFailure("\(file) was not checked")
            }
        }
        return check
    }

    /// Addresses of the bands and classifications that the plan reads, each once, in plan order.
    private static func files(of plan: MosaicPlan) -> [String] {
        var files = [String]()
        var known = Set<String>()
        for scene in plan.scenes {
            let bands =
                plan.usedBands.compactMap { scene.bands[$0] } + (scene.classification.map { [$0] } ?? [])
            for file in bands.flatMap(\.files) where known.insert(file.address).inserted {
                files.append(file.address)
            }
        }
        return files + plan.auxiliaryBands.map(\.file.address).filter { known.insert($0).inserted }
    }

    private static func verdict(on file: String, _ sources: any SourceOpener) throws
        -> ProductManifest.Verdict
    {
        guard let manifest = try ProductManifest(around: file, from: sources) else {
            return .unknown("no manifest.safe in any of its parent folders")
        }
        return try manifest.verify(file)
    }

    /// The result of the check as lines for the user.
    public var lines: [String] {
        let total = verified.count + unknown.count
        return [
            "\(verified.count) of \(total) input files match the size and checksum in their manifests"
        ]
            + unknown.map { "warning: cannot check \($0.file): \($0.reason)" }
    }
}
