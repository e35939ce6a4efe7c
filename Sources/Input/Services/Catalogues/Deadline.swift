/// Runs asynchronous work with a timeout, so that a slow server cannot delay it indefinitely.
enum Deadline {
    static func within<T: Sendable>(
        _ timeout: Duration, orThrow timeoutError: any Error, _ work: @escaping @Sendable () async throws -> T
    ) async throws -> T {
        try await withThrowingTaskGroup(of: T.self) { group in
            group.addTask(operation: work)
            group.addTask {
                try await Task.sleep(for: timeout)
                throw timeoutError
            }
            defer { group.cancelAll() }
            guard let first = try await group.next() else { throw timeoutError }
            return first
        }
    }
}
