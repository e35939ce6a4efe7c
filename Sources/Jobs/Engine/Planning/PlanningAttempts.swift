import Raster

/// Makes planning all or nothing: a read that failed for the moment changes no result (Reading.md, Planning).
enum PlanningAttempts {
    private static let maxAttempts = 3

    /// What `attempt` gives when all of its reads succeed, or when the same ones fail each time.
    ///
    /// - Parameters:
    ///   - key: is equal for equal results.
    ///   - files: the addresses that a result is going to read.
    /// - Throws: the `RasterError` of a source that cannot be reached, or not read as before; what `attempt`
    ///   throws.
    static func settled<Value, Key: Equatable>(
        key: (Value) -> Key, files: (Value) -> Set<String> = { _ in [] }, _ attempt: () throws -> Value
    ) throws -> Value {
        var earlier: [(key: Key, faults: Set<RasterError>)] = []
        while true {
            let watch = ReadWatch()
            let result = Result { try watch.watching(attempt) }
            let faults = watch.faults
            if case .failure(is JobCancelled) = result { return try result.get() }
            try check(faults, thrown: result)
            let value = try result.get()
            guard !faults.isEmpty || watch.isBlind else { return value }
            let (own, errors) = (key(value), Set(faults.map(\.error)))
            if earlier.contains(where: { $0.key == own || !watch.isBlind && $0.faults == errors }) {
                // Damaged bytes are the same for the tasks. A file that is withheld now may be given to them.
                let withheld = faults.filter { $0.isThrown && $0.error.failure != .damaged }
                let read = withheld.isEmpty ? [] : files(value)
                if let fault = withheld.first(where: { read.contains($0.file?.address ?? "") }) {
                    throw fault.error
                }
                return value
            }
            earlier.append((own, errors))
            guard earlier.count < maxAttempts else {
                throw faults.first?.error
                    ?? EngineError(
                        "the job's files changed while they were read; try again when they are written")
            }
        }
    }

    /// Throws the error of a source that may be there later, and lets the next attempt ask servers anew.
    private static func check<Value>(_ faults: [ReadWatch.Fault], thrown result: Result<Value, any Error>)
        throws
    {
        var seen: Set<String> = []
        let first = faults.filter { fault in fault.file.map { seen.insert($0.address).inserted } ?? false }
        for fault in first {
            if let file = fault.file {
                VirtualFile.forget(file.path, isDamaged: fault.error.failure == .damaged)
            }
        }
        let passing = faults.filter { $0.error.failure?.passes == true }
        // An error that names the scene says more than that of its file.
        if case .failure(let error as RasterError) = result, error.failure?.passes == true { throw error }
        if let fault = passing.first(where: \.isThrown) ?? passing.first { throw fault.error }
        for fault in first { if let error = fault.diskError { throw error } }
    }
}
