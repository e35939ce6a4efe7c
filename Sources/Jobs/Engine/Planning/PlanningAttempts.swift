import Basics
import Files

/// Repeats planning after failed reads, so that a transient error cannot alter a plan (Planning.md).
enum PlanningAttempts {
    private static let maxAttempts = 3

    /// Returns the result of `attempt` once all its reads succeed, or the same reads fail each time.
    ///
    /// - Parameters:
    ///   - key: returns the value by which the results of two attempts are compared.
    ///   - files: returns the addresses of the files that the job will read.
    ///   - snapshotTime: files that were checked with their servers after this time are not checked again.
    /// - Throws: a `RasterError` if a source is unreachable or the attempts keep disagreeing, and any error
    ///   of `attempt`.
    static func retryUntilStable<Value, Key: Equatable>(
        key: (Value) -> Key, files: (Value) -> Set<String> = { _ in [] },
        snapshotTime: ContinuousClock.Instant? = nil, _ attempt: () throws -> Value
    ) throws -> Value {
        var earlier: [(key: Key, faults: Set<RasterError>)] = []
        while true {
            let watch = ReadWatch(began: snapshotTime ?? .now)
            let result = Result { try watch.watching(attempt) }
            let faults = watch.faults
            if case .failure(is JobCancelled) = result { return try result.get() }
            try check(faults, thrown: result)
            let value = try result.get()
            guard !faults.isEmpty || watch.mayMissFailures else { return value }
            let resultKey = key(value)
            let errors = Set(faults.map(\.error))
            if earlier.contains(where: {
                $0.key == resultKey || !watch.mayMissFailures && $0.faults == errors
            }) {
                // Tasks will see the same damage, but may be able to read a file that is refused now.
                let refused = faults.filter { $0.isThrown && $0.error.failure != .damaged }
                let filesRead = refused.isEmpty ? [] : files(value)
                if let fault = refused.first(where: { filesRead.contains($0.file?.address ?? "") }) {
                    throw fault.error
                }
                return value
            }
            earlier.append((resultKey, errors))
            guard earlier.count < maxAttempts else {
                throw faults.first?.error
                    ?? EngineError(
                        "the job's files changed while they were read; try again when they are complete")
            }
        }
    }

    /// Throws any transient error, and clears cached responses so that the next attempt sends new requests.
    private static func check<Value>(_ faults: [ReadWatch.Fault], thrown result: Result<Value, any Error>)
        throws
    {
        var seen: Set<String> = []
        let firstFaultPerFile = faults.filter { fault in
            fault.file.map { seen.insert($0.address).inserted } ?? false
        }
        for fault in firstFaultPerFile {
            if let file = fault.file {
                VirtualFile.forget(file.path, isDamaged: fault.error.failure == .damaged)
            }
        }
        let transient = faults.filter { $0.error.failure?.isTransient == true }
        // An error that names the scene says more than that of its file.
        if case .failure(let error as RasterError) = result, error.failure?.isTransient == true {
            throw error
        }
        if let fault = transient.first(where: \.isThrown) ?? transient.first { throw fault.error }
        for fault in firstFaultPerFile { if let error = fault.diskError { throw error } }
    }
}
