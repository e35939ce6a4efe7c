/// Counts how long each user's tasks have held the slots of one node (Stealing.md, Fair shares).
struct SlotTime: Sendable {
    /// What a user is doing on the node.
    struct Use: Sendable {
        /// When each of the tasks that hold slots began.
        var running: [Instant] = []
        var hasQueue = false

        var competes: Bool { hasQueue || !running.isEmpty }
    }

    /// A new user is ahead by these seconds. Otherwise rounding errors would decide the order of users whose
    /// tasks take equally long.
    private static let headStart = 0.001

    private var seconds: [String: Double] = [:]
    private var uses: [String: Use] = [:]
    private var updated = Instant.zero

    /// The slot seconds charged to a user. Only the differences between users are meaningful.
    subscript(owner: String) -> Double { seconds[owner] ?? 0 }

    /// Charges work that held no slot. A user without tasks on this node has no account, and starts level.
    mutating func charge(_ time: Span, to owner: String) { seconds[owner]? += time.seconds }

    /// Charges the time since the last call, and notes what users do from now on.
    mutating func update(_ current: [String: Use], now: Instant) {
        let elapsed = (now - updated).seconds
        let competing = uses.filter(\.value.competes)
        // A user without work is charged like the least served one, and so cannot save up credit.
        let fewestSlots = competing.values.map(\.running.count).min() ?? 0
        for (owner, use) in uses {
            seconds[owner, default: 0] += elapsed * Double(use.competes ? use.running.count : fewestSlots)
        }
        // A new user starts level with the others as they stood before their running tasks.
        let startingSeconds =
            competing.map { owner, use in
                self[owner] - use.running.reduce(Span.zero) { $0 + (now - $1) }.seconds
            }.min() ?? seconds.values.min() ?? 0
        seconds = current.reduce(into: [:]) {
            $0[$1.key] = seconds[$1.key] ?? startingSeconds - Self.headStart
        }
        uses = current
        updated = now
    }
}
