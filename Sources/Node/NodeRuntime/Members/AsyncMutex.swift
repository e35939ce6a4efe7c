/// A first-in, first-out mutex for asynchronous code.
actor AsyncMutex {
    private var isTaken = false
    private var waiting: [CheckedContinuation<Void, Never>] = []

    /// Runs `body` after all earlier callers have finished.
    func run<T: Sendable>(_ body: @Sendable () async -> T) async -> T {
        if isTaken { await withCheckedContinuation { waiting.append($0) } }
        // The lock passes directly to the next waiter, without being released in between.
        isTaken = true
        defer { if waiting.isEmpty { isTaken = false } else { waiting.removeFirst().resume() } }
        return await body()
    }
}
