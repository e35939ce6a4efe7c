// Finished outputs stay on two live nodes: when one of
// those that the header names dies or leaves, the first of the others has another node copy them. A run
// without outputs has its request kept in the same way. Whoever has a copy names itself in the header, so
// nobody waits for an answer: what the header says is the state, on every node.

/// What this node does so that the outputs of ended jobs outlive their holders.
struct OutputCopies: Sendable {
    /// How many live nodes shall have the outputs.
    static let wanted = 2
    /// A node that restarts is often back by then, and its mosaics with it.
    static let rest = Span.seconds(1)
    /// One death may leave thousands of jobs with one copy: so many are made at a time.
    static let atOnce = 4
    /// A copy that broke off begins again when it is asked for again; one that is under way does not mind.
    static let repetition = Span.seconds(10)
    /// A node that has no copy after so long has some trouble: the next is asked.
    static let timeout = Span.seconds(600)
    /// A node with fewer free bytes is asked after the others.
    private static let lowSpace = 1 << 30

    /// Who is asked to make a copy.
    private struct Asked {
        let node: NodeID
        let since: Instant
        var last: Instant
    }

    /// A job that lacks a copy.
    private struct Scarce {
        /// When the first node is asked.
        var due: Instant
        var holders: [NodeID]
        /// An older node would not do: it cannot promise, or copies only outputs.
        var needsCurrent: Bool
    }

    /// Ended jobs whose header names this node among the holders.
    private var kept: Set<JobID> = []
    /// Those that lack a copy and are ours to look after.
    private var scarce: [JobID: Scarce] = [:]
    private var asked: [JobID: Asked] = [:]
    /// Scarce jobs for which nobody is asked, in the order of their turns. Some may have a copy by now.
    private var queue: ArraySlice<JobID> = []
    /// Those that had their turn too early, or found no node. They get the next one at `requeueAt`.
    private var passed: Set<JobID> = []
    private var requeueAt: Instant?
    /// What the last review of all jobs went by.
    private var reviewedFor: [Peer] = []
    /// The node that the coordinator chose for the replica of a partition.
    private var preferred: [JobID: NodeID] = [:]
    /// Nodes that were asked in vain.
    private var vain: [JobID: Set<NodeID>] = [:]

    /// When `advance` has something to do.
    private(set) var nextDeadline: Instant?

    /// A header is new or changed.
    mutating func changed(_ header: JobHeader, _ view: PeerView, now: Instant) {
        if header.files != nil, header.outputHolders.contains(view.me) {
            kept.insert(header.id)
            review(header, view, now)
        } else if kept.remove(header.id) != nil {
            forget(header.id)
        }
    }

    /// Makes a node the first that is asked for the next copy of a job's files.
    mutating func prefer(_ node: NodeID, for id: JobID) { preferred[id] = node }

    /// The job is deleted.
    mutating func deleted(_ id: JobID) {
        kept.remove(id)
        forget(id)
    }

    /// Nodes came or went.
    mutating func viewChanged(_ book: JobTable, _ view: PeerView, now: Instant) {
        // Most changes of a view leave each node what it was to the copies, and a review takes long.
        let present = view.peers.filter { view.mayAnswer($0.id) }.map { peer in
            var plain = Peer(id: peer.id, start: 0)
            (plain.isDraining, plain.isLegacy) = (peer.isDraining, peer.isLegacy)
            plain.onlyRenders = peer.onlyRenders
            return plain
        }
        if present != reviewedFor {
            reviewedFor = present
            for id in kept.sorted() { if let header = book[id] { review(header, view, now) } }
        }
        guard !scarce.isEmpty else { return }
        requeueAt = now
        nextDeadline = min(nextDeadline ?? now, now)
    }

    private mutating func review(_ header: JobHeader, _ view: PeerView, _ now: Instant) {
        let live = header.outputHolders.filter(view.mayAnswer)
        let leaving = live.filter { view[$0]?.isTransient == true }
        let isDraining = view.own.isDraining
        let lasting = live.count { !leaving.contains($0) && !(isDraining && view[$0]?.isLegacy == true) }
        // An older holder takes one that leaves for a copy, so that one looks after it.
        guard lasting < Self.wanted, (leaving.first ?? live.first) == view.me else {
            return forget(header.id)
        }
        // Nobody can come back with a copy that was never made.
        let isNew = header.outputHolders.count < Self.wanted || view.own.isTransient
        let due = scarce[header.id]?.due ?? (isNew ? now : now + Self.rest)
        let hasCopy = asked[header.id].map { header.outputHolders.contains($0.node) } ?? false
        if hasCopy { asked[header.id] = nil }
        if hasCopy || scarce[header.id]?.holders != header.outputHolders {
            queue.append(header.id)
            nextDeadline = min(nextDeadline ?? .never, max(due, now))
        }
        scarce[header.id] = Scarce(
            due: due, holders: header.outputHolders, needsCurrent: isDraining || header.files?.outputs == nil)
    }

    private mutating func forget(_ id: JobID) {
        // Its turn goes to the next job at once.
        if let ask = asked[id], scarce.count > 1 { nextDeadline = min(nextDeadline ?? .never, ask.last) }
        (scarce[id], asked[id], vain[id], preferred[id]) = (nil, nil, nil, nil)
        passed.remove(id)
    }

    /// Which nodes are to copy the outputs of which jobs from this one now.
    mutating func advance(_ view: PeerView, now: Instant) -> [(job: JobID, node: NodeID)] {
        guard let due = nextDeadline, due <= now else { return [] }
        var copies: [(job: JobID, node: NodeID)] = []
        for (id, ask) in asked.sorted(by: { $0.key < $1.key }) {
            if now - ask.since >= Self.timeout { vain[id, default: []].insert(ask.node) }
            let isFit = view.isAlive(ask.node) && view[ask.node]?.takesRoles == true
            if !isFit || now - ask.since >= Self.timeout {
                asked[id] = nil
                queue.append(id)
            } else if now - ask.last >= Self.repetition {
                asked[id]?.last = now
                copies.append((id, ask.node))
            }
        }
        if let time = requeueAt, time <= now {
            queue += passed.sorted()
            (passed, requeueAt) = ([], nil)
        }
        let isAnyoneThere = view.others.contains { $0.takesRoles }
        while isAnyoneThere, asked.count < Self.atOnce, let id = queue.popFirst() {
            guard asked[id] == nil, let job = scarce[id] else { continue }
            guard job.due <= now, let node = candidate(for: id, job, view) else {
                passed.insert(id)
                if job.due > now { requeueAt = min(requeueAt ?? .never, job.due) }
                continue
            }
            asked[id] = Asked(node: node, since: now, last: now)
            copies.append((id, node))
        }
        if queue.isEmpty { queue = [] }
        nextDeadline = (asked.values.map { $0.last + Self.repetition } + [requeueAt].compactMap(\.self)).min()
        return copies
    }

    /// The first by the job's own order that was not asked in vain; when all were, they are asked again.
    private mutating func candidate(for id: JobID, _ job: Scarce, _ view: PeerView) -> NodeID? {
        let free = view.ranked(for: id).filter { $0.takesRoles && !job.holders.contains($0.id) }
        func rank(_ peer: Peer) -> Int {
            if peer.id == preferred[id] { return 0 }
            return peer.isLegacy ? 4 : !peer.supportsPartitions ? 3 : peer.freeBytes < Self.lowSpace ? 2 : 1
        }
        let able = free.filter { !$0.isLegacy || !job.needsCurrent }.sorted { rank($0) < rank($1) }.map(\.id)
        if let next = able.first(where: { vain[id]?.contains($0) != true }) { return next }
        vain[id] = nil
        return able.first
    }

    /// Our own stall is no delay of the others.
    mutating func stalled(_ length: Span) {
        asked = asked.mapValues { Asked(node: $0.node, since: $0.since + length, last: $0.last + length) }
        nextDeadline = nextDeadline.map { $0 + length }
    }
}

extension JobHeader {
    /// The header with `node` among those that have the outputs; nil when there is no place for it.
    ///
    /// As long as there is room the list only grows, which every node merges alike, also one of an earlier
    /// version. When it is full, a node that is gone or leaves makes room, and the list counts as a new one.
    func naming(_ node: NodeID, _ view: PeerView) -> JobHeader? {
        guard !outputHolders.contains(node) else { return nil }
        var new = self
        if outputHolders.count == Self.holderLimit {
            let spare =
                outputHolders.firstIndex { !view.mayAnswer($0) }
                ?? outputHolders.lastIndex {
                    view[$0]?.isTransient == true && view[node]?.isTransient != true
                }
            guard let gone = spare else { return nil }
            new.outputHolders.remove(at: gone)
            new.holderChanges += 1
        }
        new.outputHolders = (new.outputHolders + [node]).sorted()
        return new
    }

    /// The header without `node` among those that have the outputs: they are gone from its disk.
    func unnaming(_ node: NodeID) -> JobHeader {
        var new = self
        new.outputHolders.removeAll { $0 == node }
        new.holderChanges += 1
        return new
    }

    /// The header as users see it: of the nodes that have the outputs, those that may answer.
    public func seen(in view: PeerView) -> JobHeader {
        var new = self
        new.outputHolders = outputHolders.filter(view.mayAnswer)
        return new
    }
}
