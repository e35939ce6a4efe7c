/// Adds an asynchronous `map` with bounded concurrency.
extension Array where Element: Sendable {
    /// Transforms up to `limit` elements at a time, and keeps their order. The first error cancels the rest.
    package func concurrentMap<Value: Sendable>(
        limit: Int, _ transform: @escaping @Sendable (Element) async throws -> Value
    ) async throws -> [Value] {
        try await withThrowingTaskGroup(of: (Int, Value).self) { group in
            var values: [(Int, Value)] = []
            for (index, element) in enumerated() {
                if index >= limit, let value = try await group.next() { values.append(value) }
                group.addTask { (index, try await transform(element)) }
            }
            for try await value in group { values.append(value) }
            return values.sorted { $0.0 < $1.0 }.map(\.1)
        }
    }
}
