/// Tracks suspected members and the time they have left to refute the suspicion. Fewer confirmations mean
/// more time, since a node that alone suspects others is probably at fault itself. Smaller clusters need
/// fewer confirmations, down to none with two or three nodes (Lifeguard section IV-B; Members.md, Suspicion).
public struct Suspicions: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        let subject: NodeID
        var version: Version
        var since: Instant
        var by: Suspecters
        var refused: Bool
        var extended = Span.zero
    }

    private(set) var entries: [Entry] = []
    private let floor: Span
    private let ceiling: Span
    private let refusedSpan: Span
    private let maxExtension: Span
    private let maxConfirmations: Int
    private let neverEnds: Bool
    /// The number of confirmations that give the shortest timeout.
    private(set) var needed = 0
    /// The first moment at which a suspicion may end.
    public private(set) var nextDeadline = Instant.never

    public init(_ configuration: Configuration) {
        floor = configuration.suspicionFloor
        ceiling = configuration.suspicionCeiling
        refusedSpan = configuration.refusedSuspicion
        maxExtension = configuration.maxExtension
        maxConfirmations = configuration.maxConfirmations
        neverEnds = configuration.fault.isInjected.suspicionNeverEnds
    }

    /// How long a suspicion lasts with so many confirmations: logarithmic from the ceiling down to the floor.
    func span(confirmations: Int) -> Span {
        guard needed > 0, confirmations < needed else { return floor }
        return ceiling - (ceiling - floor) * Suspicions.reductionFractions[needed][confirmations]
    }

    /// log(c + 1) / log(n + 1) for n = 0…3 needed and c confirmations.
    private static let reductionFractions: [[Double]] = [
        [1], [0, 1], [0, 0.630_929_753_571_457_4, 1], [0, 0.5, 0.792_481_250_360_578, 1],
    ]

    /// Sets the number of confirmations needed from the number of live members, including this node. One is
    /// subtracted for the node that suspects first.
    public mutating func liveMembers(_ alive: Int) {
        let wanted = max(0, min(maxConfirmations, 3, (alive - 1) / 2))
        guard wanted != needed else { return }
        needed = wanted
        refreshDeadline()
    }

    subscript(subject: NodeID) -> Entry? { entries.first { $0.subject == subject } }

    /// Records a suspicion that began `age` ago. Returns true if it is news that should be gossiped.
    public mutating func suspect(
        _ subject: NodeID, _ version: Version, by: Suspecters, age: Span, refused: Bool, at now: Instant
    ) -> Bool {
        let since = now - min(max(age, .zero), ceiling)
        guard let at = entries.firstIndex(where: { $0.subject == subject }) else {
            entries.append(Entry(subject: subject, version: version, since: since, by: by, refused: refused))
            refreshDeadline()
            return true
        }
        if version > entries[at].version {
            entries[at] = Entry(subject: subject, version: version, since: since, by: by, refused: refused)
            refreshDeadline()
            return true
        }
        guard version == entries[at].version else { return false }
        var news = false
        for position in 0..<by.count where entries[at].by.add(by[position]) { news = true }
        if refused, !entries[at].refused {
            entries[at].refused = true
            news = true
        }
        if entries[at].extended == .zero { entries[at].since = min(entries[at].since, since) }
        refreshDeadline()
        return news
    }

    /// Restores the normal timeout after a refused connection, because a frame came from the suspect.
    public mutating func heard(_ subject: NodeID) {
        guard let at = entries.firstIndex(where: { $0.subject == subject && $0.refused }) else { return }
        entries[at].refused = false
        refreshDeadline()
    }

    /// Ends the suspicion of the subject: it answered, or it is dead.
    public mutating func clear(_ subject: NodeID) {
        guard let at = entries.firstIndex(where: { $0.subject == subject }) else { return }
        entries.remove(at: at)
        refreshDeadline()
    }

    /// Extends each suspicion by a local stall, in which refutations were missed, by at most 10 s in total.
    public mutating func extend(by lateness: Span) {
        for at in entries.indices {
            let added = min(lateness, maxExtension - entries[at].extended)
            entries[at].since = entries[at].since + added
            entries[at].extended = entries[at].extended + added
        }
        refreshDeadline()
    }

    /// Takes out the suspicions whose time is over.
    public mutating func expired(_ now: Instant) -> [(NodeID, Version)] {
        guard now >= nextDeadline else { return [] }
        let over = entries.filter { deadline($0) <= now }
        entries = entries.filter { deadline($0) > now }
        refreshDeadline()
        return over.map { ($0.subject, $0.version) }
    }

    private func deadline(_ entry: Entry) -> Instant {
        if neverEnds { return .never }
        let ordinary = span(confirmations: entry.by.count - 1)
        return entry.since + (entry.refused ? min(refusedSpan, ordinary) : ordinary)
    }

    private mutating func refreshDeadline() {
        nextDeadline = .never
        for entry in entries { nextDeadline = min(nextDeadline, deadline(entry)) }
    }
}
