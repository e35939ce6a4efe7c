// Changed headers are told as rumours, one a datagram. That is quick for a few jobs, and a flood for hundreds
// that change at once. So a node tells a bounded number at a time; what does not fit is found by comparing
// books, which costs the same for one header as for a thousand (Jobs.md, The job book).

/// Which rumours about jobs a node still tells.
struct JobGossip: Sendable {
    /// Rumours told at a time; the oldest go first.
    static let most = 24
    /// How often books are compared at once after rumours went untold.
    static let comparisons = 6

    private struct Told: Sendable {
        let rumour: JobRumour
        var rounds: Int
        /// It was not told yet.
        var isNew = true
    }

    private var told: [Told] = []
    /// Comparisons that make up for rumours that were not told.
    private(set) var missing = 0

    var count: Int { told.count }
    var isEmpty: Bool { told.isEmpty }

    /// The newest word on a job replaces an older one.
    mutating func add(_ rumour: JobRumour, rounds: Int) {
        told.removeAll { $0.rumour.job == rumour.job }
        told.append(Told(rumour: rumour, rounds: rounds))
        guard told.count > Self.most else { return }
        told.removeFirst()
        missing = Self.comparisons
    }

    /// Another node tells us the same: it has spread that far, and needs one round less.
    mutating func heardAgain(_ rumour: JobRumour) {
        guard let at = told.firstIndex(where: { $0.rumour == rumour }) else { return }
        told[at].rounds -= 1
        if told[at].rounds <= 0 { told.remove(at: at) }
    }

    /// What this round tells, and whether it is the first that does.
    mutating func round() -> [(rumour: JobRumour, isNew: Bool)] {
        let rumours = told.map { ($0.rumour, $0.isNew) }
        for at in told.indices {
            told[at].rounds -= 1
            told[at].isNew = false
        }
        told.removeAll { $0.rounds <= 0 }
        return rumours
    }

    /// A comparison was begun.
    mutating func compared() { missing = max(0, missing - 1) }
}
