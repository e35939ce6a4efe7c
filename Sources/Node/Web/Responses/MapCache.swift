/// Loads a constant piece of basemap data on first use and caches it. A failed load is retried next time.
actor MapCache<Value: Sendable> {
    private var loading: Task<Value, any Error>?

    func value(_ make: @escaping @Sendable () async throws -> Value) async throws -> Value {
        let task = loading ?? Task { try await make() }
        loading = task
        do { return try await task.value } catch {
            loading = nil
            throw error
        }
    }
}
