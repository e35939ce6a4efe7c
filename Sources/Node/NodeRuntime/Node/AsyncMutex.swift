/// Lets asynchronous work through one at a time.
actor AsyncMutex {
    private var isTaken = false
    private var waiting: [CheckedContinuation<Void, Never>] = []

    /// Runs `body` when those before it have ended.
    func run<T: Sendable>(_ body: @Sendable () async -> T) async -> T {
        if isTaken { await withCheckedContinuation { waiting.append($0) } }
        // Who is let through from the queue takes it over as it is: taken.
        isTaken = true
        defer { if waiting.isEmpty { isTaken = false } else { waiting.removeFirst().resume() } }
        return await body()
    }
}
