/// Queues the rumours that announce changed job headers, one per datagram. The queue is bounded, since
/// hundreds of changes at once would flood the network. What overflows is found by comparing job tables,
/// which costs the same for one header as for a thousand (Jobs.md, The job table).
struct JobGossip: Sendable {
    /// The capacity of the queue; the oldest rumours are dropped first.
    static let maxRumours = 24
    /// The number of early job table comparisons after an overflow. They carry a change to sixty nodes.
    static let comparisons = 6

    private struct Entry: Sendable {
        let rumour: JobRumour
        var rounds: Int
        /// Whether the rumour has yet to be sent for the first time.
        var isNew = true
    }

    private var entries: [Entry] = []
    /// The number of early comparisons that are still due.
    private(set) var missing = 0

    var count: Int { entries.count }
    var isEmpty: Bool { entries.isEmpty }

    /// Queues a rumour, replacing any older one about the same job.
    mutating func add(_ rumour: JobRumour, rounds: Int) {
        entries.removeAll { $0.rumour.job == rumour.job }
        entries.append(Entry(rumour: rumour, rounds: rounds))
        guard entries.count > Self.maxRumours else { return }
        entries.removeFirst()
        missing = Self.comparisons
    }

    /// Shortens a rumour's life by one round, since receiving it from a peer shows that it has spread.
    mutating func heardAgain(_ rumour: JobRumour) {
        guard let at = entries.firstIndex(where: { $0.rumour == rumour }) else { return }
        entries[at].rounds -= 1
        if entries[at].rounds <= 0 { entries.remove(at: at) }
    }

    /// Returns the rumours of this round, and whether each is sent for the first time.
    mutating func round() -> [(rumour: JobRumour, isNew: Bool)] {
        let rumours = entries.map { ($0.rumour, $0.isNew) }
        for at in entries.indices {
            entries[at].rounds -= 1
            entries[at].isNew = false
        }
        entries.removeAll { $0.rounds <= 0 }
        return rumours
    }

    /// Records that a job table comparison has started.
    mutating func compared() { missing = max(0, missing - 1) }
}
