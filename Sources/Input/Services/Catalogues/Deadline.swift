/// Bounds the time of work that a server could draw out.
enum Deadline {
    static func within<T: Sendable>(
        _ span: Duration, orThrow late: any Error, _ work: @escaping @Sendable () async throws -> T
    ) async throws -> T {
        try await withThrowingTaskGroup(of: T.self) { group in
            group.addTask(operation: work)
            group.addTask {
                try await Task.sleep(for: span)
                throw late
            }
            defer { group.cancelAll() }
            guard let first = try await group.next() else { throw late }
            return first
        }
    }
}
