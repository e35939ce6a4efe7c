/// The part of `ReplicaReconciler` that removes this node's surplus replicas, a few at a time. A replica is
/// deleted only after nodes with two other folders have confirmed theirs within one round of questions.
struct TrimQueue: Sendable {
    /// A confirmation is valid until the next round begins.
    static let roundLength = Span.seconds(5)
    /// Limits the work of the other nodes, which read their whole replica before they confirm it.
    static let atOnce = 4
    /// A job whose replicas are not confirmed within this time goes to the end of the queue.
    static let timeout = Span.seconds(600)

    private struct Entry: Equatable {
        let name: Digest
        let confirmers: [NodeID]
    }

    private struct Attempt {
        let since: Instant
        /// The number of the current round, or nil if its confirmations are void.
        var round: UInt64?
        var confirmedFolders: Set<UInt64> = []
    }

    private var entries: [JobID: Entry] = [:]
    private var attempts: [JobID: Attempt] = [:]
    /// The jobs without an attempt, in order. Some may be settled by now.
    private var queue: ArraySlice<JobID> = []
    private var round: UInt64
    private var nextRound: Instant?
    /// When a slot for a waiting job became free.
    private var nextStart: Instant?

    init(start: UInt64) { round = scrambled(start) }

    /// The time at which `advance` must next be called.
    var nextDeadline: Instant? { [nextRound, nextStart].compactMap(\.self).min() }

    mutating func add(_ set: ReplicaSet, confirmers: [NodeID], now: Instant) {
        let entry = Entry(name: set.name, confirmers: confirmers)
        let old = entries.updateValue(entry, forKey: set.job)
        guard old != entry else { return }
        guard old == nil else { return voidConfirmations(of: set.job) }
        queue.append(set.job)
        nextStart = now
    }

    mutating func remove(_ job: JobID, now: Instant) {
        entries[job] = nil
        if attempts.removeValue(forKey: job) != nil, !queue.isEmpty { nextStart = now }
    }

    mutating func voidConfirmations(of job: JobID) { attempts[job]?.round = nil }

    /// The jobs whose replicas are being confirmed.
    var asking: [JobID] { Array(attempts.keys) }

    mutating func confirmed(_ job: JobID, name: Digest, by peer: Peer, round: UInt64) -> [ReplicaReconciler
        .Action]
    {
        guard let entry = entries[job], entry.name == name, entry.confirmers.contains(peer.id),
            attempts[job]?.round == round
        else { return [] }
        attempts[job]?.confirmedFolders.insert(peer.folderID)
        return attempts[job]?.confirmedFolders.count == ReplicaSet.wanted ? [.trim(job, name: name)] : []
    }

    mutating func advance(now: Instant) -> [ReplicaReconciler.Action] {
        guard let due = nextDeadline, due <= now else { return [] }
        var asked: [JobID] = []
        if let time = nextRound, time <= now {
            nextRound = nil
            for (job, attempt) in attempts.sorted(by: { $0.key < $1.key }) {
                if now - attempt.since < Self.timeout {
                    asked.append(job)
                } else {
                    attempts[job] = nil
                    queue.append(job)
                }
            }
        }
        while attempts.count < Self.atOnce, let job = queue.popFirst() {
            guard entries[job] != nil, attempts[job] == nil else { continue }
            attempts[job] = Attempt(since: now)
            asked.append(job)
        }
        if queue.isEmpty { queue = [] }
        invariant(
            attempts.keys.allSatisfy { entries[$0] != nil },
            "of the jobs \(asking), one has no surplus replica")
        nextStart = nil
        nextRound = attempts.isEmpty ? nil : nextRound ?? now + Self.roundLength
        round &+= 1
        return asked.flatMap { beginRound(of: $0) }
    }

    private mutating func beginRound(of job: JobID) -> [ReplicaReconciler.Action] {
        guard let entry = entries[job], let since = attempts[job]?.since else { return [] }
        attempts[job] = Attempt(since: since, round: round)
        return entry.confirmers.map { .confirm(job, name: entry.name, by: $0, round: round) }
    }
}
