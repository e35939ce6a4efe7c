/// What maps need and never changes: made once, when a map first asks.
actor MapCache<Value: Sendable> {
    private var made: Task<Value, any Error>?

    func value(_ make: @escaping @Sendable () async throws -> Value) async throws -> Value {
        let task = made ?? Task { try await make() }
        made = task
        do { return try await task.value } catch {
            made = nil
            throw error
        }
    }
}
