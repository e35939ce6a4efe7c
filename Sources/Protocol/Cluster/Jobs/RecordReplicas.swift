/// Chooses two nodes to store replicas of a job's record (header, request, plan and result log), and decides
/// when the job is acknowledged. The coordinator asks candidates in rendezvous hash order and takes the first
/// that confirm. A timeout or refusal replaces one, but a joining node does not (Jobs.md, The record). The
/// manual calls these nodes keepers.
public struct RecordReplicas: Equatable, Sendable {
    /// The number of nodes that store the record besides the coordinator, so that one may die at any time.
    public static let wanted = 2
    /// The first wait for a candidate is short, because the user waits for its confirmation.
    static let timeout = Span.milliseconds(500)
    /// A replica node is replaced after this much silence, so two of its answers may be lost.
    static let silence = Span.seconds(3)
    /// Keeps a node with a full disk from being asked with every heartbeat.
    static let pauseAfterRefusal = Span.seconds(2)
    /// Limits the open requests, so that a large record is not sent to the whole cluster.
    static let askedLimit = 8

    /// An action for the coordinator to perform.
    public enum Action: Equatable, Sendable {
        /// Send the whole record to this candidate.
        case ask(NodeID)
        /// List these replica nodes in the job's header.
        case changed([NodeID])
        /// The record is on this many disks. Each number is reported at most once.
        case acknowledged(copies: Int)
    }

    /// A node that stores a replica.
    struct RecordReplica: Equatable, Sendable {
        let id: NodeID
        var heard: Instant
        /// Whether the node itself confirmed. An inherited header that lists it may be outdated.
        var hasConfirmed = true
        /// Whether the node has stored the newest header.
        var isNewest = false
        /// The plan that the node has stored.
        var plan: Digest?
        /// The tasks whose results the node has logged.
        var done = TaskSet()
        /// Schedules resending the newest header until the node confirms it.
        var reminder = Backoff()
    }

    /// A pending request to a candidate.
    private struct Asked: Equatable, Sendable {
        let since: Instant
        var reminder: Backoff
    }

    private let job: JobID
    private(set) var confirmed: [RecordReplica] = []
    private var asked: [NodeID: Asked] = [:]
    private var refused: [NodeID: Instant] = [:]
    /// Our own disk holds the record.
    private(set) var isStoredHere = false
    /// The number of disks with which the job was acknowledged, or 0 before that.
    public private(set) var acknowledgedReplicas = 0
    private var deadline: Instant?
    /// How much longer than `silence` a replica may be silent, because it gets fewer heartbeats.
    var slack = Span.zero
    /// The injected protocol bug, for tests only.
    var fault: DeliberateFault?

    /// Starts with the nodes that an inherited header lists (`known`), which must confirm within 3 s.
    init(job: JobID, known: [NodeID] = [], acknowledged: Int = 0, now: Instant) {
        self.job = job
        confirmed = known.prefix(Self.wanted).map { RecordReplica(id: $0, heard: now, hasConfirmed: false) }
        acknowledgedReplicas = acknowledged
    }

    /// The record replicas in the order in which they confirmed.
    public var ids: [NodeID] { confirmed.map(\.id) }

    /// The time at which `advance` must next be called.
    public var nextDeadline: Instant? { deadline }

    /// Our own disk holds the record.
    mutating func storedHere(_ view: PeerView, needing fingerprint: Digest?, now: Instant) -> [Action] {
        isStoredHere = true
        return advance(view, needing: fingerprint, now: now)
    }

    /// A candidate has the whole record on disk, or a record replica shows that it is still there.
    mutating func confirmed(
        by peer: NodeID, isNewest: Bool, plan: Digest?, done: TaskSet?, _ view: PeerView,
        needing fingerprint: Digest?, now: Instant
    ) -> [Action] {
        asked[peer] = nil
        refused[peer] = nil
        if let at = confirmed.firstIndex(where: { $0.id == peer }) {
            confirmed[at].heard = max(confirmed[at].heard, now)
            confirmed[at].hasConfirmed = true
            confirmed[at].isNewest = isNewest
            confirmed[at].plan = plan ?? confirmed[at].plan
            if let done { confirmed[at].done = done }
            return advance(view, needing: fingerprint, now: now)
        }
        let new = RecordReplica(id: peer, heard: now, isNewest: isNewest, plan: plan, done: done ?? TaskSet())
        if confirmed.count < Self.wanted {
            confirmed.append(new)
        } else if let lost = confirmed.firstIndex(where: { !isUsable($0, view, fingerprint, now) }) {
            confirmed[lost] = new
        } else {
            return advance(view, needing: fingerprint, now: now)
        }
        return [.changed(ids)] + advance(view, needing: fingerprint, now: now)
    }

    /// A candidate or record replica does not take the record: no disk space, or it shuts down.
    mutating func refused(by peer: NodeID, _ view: PeerView, needing fingerprint: Digest?, now: Instant)
        -> [Action]
    {
        asked[peer] = nil
        refused[peer] = now + Self.pauseAfterRefusal
        if let at = confirmed.firstIndex(where: { $0.id == peer }) {
            confirmed.remove(at: at)
            return [.changed(ids)] + advance(view, needing: fingerprint, now: now)
        }
        return advance(view, needing: fingerprint, now: now)
    }

    /// Asks as many candidates as record replicas are missing, and one more for each that has not answered
    /// within 0.5 s.
    mutating func advance(_ view: PeerView, needing fingerprint: Digest?, now: Instant) -> [Action] {
        refused = refused.filter { $0.value > now }
        let usable = confirmed.filter { isUsable($0, view, fingerprint, now) }
        let candidates = usable.count < Self.wanted ? candidates(view, fingerprint) : []
        var actions: [Action] = []
        if usable.count >= Self.wanted {
            asked = [:]
        } else {
            let ids = Set(candidates.map(\.id))
            asked = asked.filter { ids.contains($0.key) }
            let timeout = timeout
            var expected = asked.values.filter { now - $0.since < timeout }.count
            for peer in candidates {
                if asked[peer.id] != nil {
                    if asked[peer.id]?.reminder.fireIfDue(now) == true { actions.append(.ask(peer.id)) }
                } else if expected < Self.wanted - usable.count, asked.count < Self.askedLimit {
                    asked[peer.id] = Asked(since: now, reminder: Backoff(after: now))
                    expected += 1
                    actions.append(.ask(peer.id))
                }
            }
        }
        // A disk whose node is gone is not counted.
        let confirmedCount = usable.count { $0.hasConfirmed }
        let others = fault.isInjected.acknowledgedOnOneDisk ? max(1, confirmedCount) : confirmedCount
        let isAlone = usable.isEmpty && candidates.isEmpty
        let diskCount = !isStoredHere ? 0 : others > 0 ? 1 + others : isAlone ? 1 : 0
        if diskCount > acknowledgedReplicas {
            acknowledgedReplicas = diskCount
            actions.append(.acknowledged(copies: diskCount))
        }
        setDeadline(candidates: candidates, usable: usable, now)
        return actions
    }

    /// The wait for a candidate before the next is asked too. It doubles with every two unanswered requests
    /// beyond the first two, up to 16 times its base, because all nodes may be slow.
    private var timeout: Span { Self.timeout * (1 << min(4, max(0, asked.count / Self.wanted - 1))) }

    /// Whether the newest header is to be sent to a record replica that has not confirmed it.
    mutating func remind(_ replica: NodeID, now: Instant) -> Bool {
        guard let at = confirmed.firstIndex(where: { $0.id == replica }), !confirmed[at].isNewest else {
            return false
        }
        return confirmed[at].reminder.fireIfDue(now)
    }

    /// Returns whether there is a record replica and all have `plan` on disk, or no node could store a
    /// replica.
    func allHave(plan: Digest, _ view: PeerView, needing fingerprint: Digest?, now: Instant) -> Bool {
        let usable = confirmed.filter { isUsable($0, view, fingerprint, now) }
        return usable.isEmpty ? candidates(view, fingerprint).isEmpty : usable.allSatisfy { $0.plan == plan }
    }

    /// Records that the header changed, so that no replica has the newest one yet.
    mutating func headerChanged() {
        for at in confirmed.indices {
            confirmed[at].isNewest = false
            confirmed[at].reminder = Backoff()
        }
    }

    /// Returns the further nodes that could store the record and have not just refused it.
    private func candidates(_ view: PeerView, _ fingerprint: Digest?) -> [Peer] {
        let able = view.ranked(for: job).filter { peer in
            !confirmed.contains { $0.id == peer.id } && refused[peer.id] == nil
                && peer.canStoreRecord(for: fingerprint)
        }
        let neighbours = view.neighbours
        return (0...2).flatMap { rank in
            able.filter { view.linkRates.rank(of: $0.id, neighbours: neighbours) == rank }
        }
    }

    private func isUsable(_ replica: RecordReplica, _ view: PeerView, _ fingerprint: Digest?, _ now: Instant)
        -> Bool
    {
        if fault.isInjected.keepersNeverReplaced { return true }
        guard view.isAliveOrSuspect(replica.id), let peer = view[replica.id] else { return false }
        return now - replica.heard < Self.silence + slack && peer.canStoreRecord(for: fingerprint)
            && view.isConnected(peer.id) && !hasNearerCandidate(than: peer.id, view, fingerprint)
    }

    /// The first replicas are chosen before the links are measured, and the job would wait for a slow one.
    private func hasNearerCandidate(than node: NodeID, _ view: PeerView, _ fingerprint: Digest?) -> Bool {
        view.isSlow(node) && candidates(view, fingerprint).contains { !view.isSlow($0.id) }
    }

    private mutating func setDeadline(candidates: [Peer], usable: [RecordReplica], _ now: Instant) {
        var times = confirmed.map { $0.heard + Self.silence + slack }.filter { $0 > now }
        for peer in candidates {
            guard let before = asked[peer.id] else { continue }
            if now - before.since < timeout { times.append(before.since + timeout) }
            times.append(before.reminder.due)
        }
        if usable.count < Self.wanted { times += refused.values }
        deadline = times.min()
    }
}

extension RecordReplicas {
    /// Describes an internal inconsistency, if any.
    var flaw: String? {
        if confirmed.count > Self.wanted || Set(ids).count < ids.count { return "the keepers are \(ids)" }
        return ids.contains { asked[$0] != nil || refused[$0] != nil } ? "a keeper is still asked" : nil
    }
}
