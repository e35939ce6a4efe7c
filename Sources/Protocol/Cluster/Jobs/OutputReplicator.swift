/// Keeps the outputs of each ended job, or its request if it has none, on two live nodes. When a replica node
/// dies or leaves, the first remaining one asks another node to store a replica. That node then lists itself
/// in the job's header, so no reply is needed.
struct OutputReplicator: Sendable {
    /// The replication factor.
    static let replicationFactor = 2
    /// The delay before a lost replica is replaced, since a restarting node is often back by then.
    static let repairDelay = Span.seconds(1)
    /// Limits concurrent transfers, since one node failure may leave thousands of jobs under-replicated.
    static let atOnce = 4
    /// Requests are repeated at this interval, which restarts a broken transfer and leaves a running one
    /// alone.
    static let repetition = Span.seconds(10)
    /// If a node has no replica after this time, the next node is asked.
    static let timeout = Span.seconds(600)
    /// A node with fewer free bytes is asked after the others.
    private static let lowSpace = 1 << 30

    /// A pending request to store a replica.
    private struct Asked {
        let node: NodeID
        let since: Instant
        var last: Instant
    }

    /// A job with too few replicas.
    private struct UnderReplicatedJob {
        /// When the first node is asked.
        var due: Instant
        var replicas: [NodeID]
        /// Whether to exclude older releases, which replicate only outputs and do not support draining.
        var excludesLegacy: Bool
    }

    /// Ended jobs whose header names this node among the replica nodes.
    private var storedJobs: Set<JobID> = []
    /// The under-replicated jobs for which this node is responsible.
    private var underReplicated: [JobID: UnderReplicatedJob] = [:]
    private var asked: [JobID: Asked] = [:]
    /// The under-replicated jobs without a pending request, in order. Some may have a replica by now.
    private var queue: ArraySlice<JobID> = []
    /// The jobs that were not yet due or found no node. They are queued again at `requeueAt`.
    private var deferred: Set<JobID> = []
    private var requeueAt: Instant?
    /// The membership at the last review of all jobs.
    private var reviewedFor: [Peer] = []
    /// The node that the coordinator chose for the replica of a partition.
    private var preferred: [JobID: NodeID] = [:]
    /// The nodes whose requests timed out.
    private var timedOut: [JobID: Set<NodeID>] = [:]

    /// The time at which `advance` must next be called.
    private(set) var nextDeadline: Instant?

    /// A header is new or changed.
    mutating func changed(_ header: JobHeader, _ view: PeerView, now: Instant) {
        if header.files != nil, header.outputReplicas.contains(view.me) {
            storedJobs.insert(header.id)
            review(header, view, now)
        } else if storedJobs.remove(header.id) != nil {
            forget(header.id)
        }
    }

    /// Makes `node` the first candidate for the next replica of a job's files.
    mutating func prefer(_ node: NodeID, for id: JobID) { preferred[id] = node }

    /// The job is deleted.
    mutating func deleted(_ id: JobID) {
        storedJobs.remove(id)
        forget(id)
    }

    /// Handles a change of membership.
    mutating func viewChanged(_ jobTable: JobTable, _ view: PeerView, now: Instant) {
        // Most membership changes do not affect replication, and a review is slow.
        let present = view.peers.filter { view.isAliveOrSuspect($0.id) }.map { peer in
            var plain = Peer(id: peer.id, start: 0)
            (plain.isDraining, plain.isLegacy) = (peer.isDraining, peer.isLegacy)
            plain.isRenderOnlyGuest = peer.isRenderOnlyGuest
            return plain
        }
        if present != reviewedFor {
            reviewedFor = present
            for id in storedJobs.sorted() { if let header = jobTable[id] { review(header, view, now) } }
        }
        guard !underReplicated.isEmpty else { return }
        requeueAt = now
        nextDeadline = min(nextDeadline ?? now, now)
    }

    private mutating func review(_ header: JobHeader, _ view: PeerView, _ now: Instant) {
        let live = header.outputReplicas.filter(view.isAliveOrSuspect)
        let leaving = live.filter { view[$0]?.isTransient == true }
        let isDraining = view.localPeer.isDraining
        let lasting = live.count { !leaving.contains($0) && !(isDraining && view[$0]?.isLegacy == true) }
        // Older releases count a leaving node as a replica, so the leaving node takes responsibility.
        guard lasting < Self.replicationFactor, (leaving.first ?? live.first) == view.me else {
            return forget(header.id)
        }
        // A replica that never existed cannot come back, so there is no reason to wait.
        let isNew = header.outputReplicas.count < Self.replicationFactor || view.localPeer.isTransient
        let due = underReplicated[header.id]?.due ?? (isNew ? now : now + Self.repairDelay)
        let hasCopy = asked[header.id].map { header.outputReplicas.contains($0.node) } ?? false
        if hasCopy { asked[header.id] = nil }
        if hasCopy || underReplicated[header.id]?.replicas != header.outputReplicas {
            queue.append(header.id)
            nextDeadline = min(nextDeadline ?? .never, max(due, now))
        }
        underReplicated[header.id] = UnderReplicatedJob(
            due: due, replicas: header.outputReplicas,
            excludesLegacy: isDraining || header.files?.outputs == nil
        )
    }

    private mutating func forget(_ id: JobID) {
        // The next job may start at once.
        if let ask = asked[id], underReplicated.count > 1 {
            nextDeadline = min(nextDeadline ?? .never, ask.last)
        }
        (underReplicated[id], asked[id], timedOut[id], preferred[id]) = (nil, nil, nil, nil)
        deferred.remove(id)
    }

    /// Returns the replication requests to send now.
    mutating func advance(_ view: PeerView, now: Instant) -> [(job: JobID, node: NodeID)] {
        guard let due = nextDeadline, due <= now else { return [] }
        var copies: [(job: JobID, node: NodeID)] = []
        for (id, ask) in asked.sorted(by: { $0.key < $1.key }) {
            if now - ask.since >= Self.timeout { timedOut[id, default: []].insert(ask.node) }
            let isFit = view.isAlive(ask.node) && view[ask.node]?.canCoordinateAndStore == true
            if !isFit || now - ask.since >= Self.timeout {
                asked[id] = nil
                queue.append(id)
            } else if now - ask.last >= Self.repetition {
                asked[id]?.last = now
                copies.append((id, ask.node))
            }
        }
        if let time = requeueAt, time <= now {
            queue += deferred.sorted()
            (deferred, requeueAt) = ([], nil)
        }
        let hasCandidates = view.others.contains { $0.canCoordinateAndStore }
        while hasCandidates, asked.count < Self.atOnce, let id = queue.popFirst() {
            guard asked[id] == nil, let job = underReplicated[id] else { continue }
            guard job.due <= now, let node = candidate(for: id, job, view) else {
                deferred.insert(id)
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

    /// Returns the best node that has not timed out. If all have, they are tried again.
    private mutating func candidate(for id: JobID, _ job: UnderReplicatedJob, _ view: PeerView) -> NodeID? {
        let free = view.ranked(for: id).filter { $0.canCoordinateAndStore && !job.replicas.contains($0.id) }
        func rank(_ peer: Peer) -> Int {
            if peer.id == preferred[id] { return 0 }
            return peer.isLegacy ? 4 : !peer.supportsPartitions ? 3 : peer.freeBytes < Self.lowSpace ? 2 : 1
        }
        let able = free.filter { !$0.isLegacy || !job.excludesLegacy }.sorted { rank($0) < rank($1) }.map(
            \.id)
        if let next = able.first(where: { timedOut[id]?.contains($0) != true }) { return next }
        timedOut[id] = nil
        return able.first
    }

    /// Extends the deadlines by the time for which this process was paused.
    mutating func stalled(_ length: Span) {
        asked = asked.mapValues { Asked(node: $0.node, since: $0.since + length, last: $0.last + length) }
        nextDeadline = nextDeadline.map { $0 + length }
    }
}

extension JobHeader {
    /// Returns the header with `node` added to the replica nodes, or nil if it is listed or does not fit.
    ///
    /// Until it is full the list only grows, which all releases merge alike. After that, a dead or leaving
    /// node is removed, and the list supersedes earlier ones.
    func addingReplicaNode(_ node: NodeID, _ view: PeerView) -> JobHeader? {
        guard !outputReplicas.contains(node) else { return nil }
        var new = self
        if outputReplicas.count == Self.maxOutputReplicas {
            let removableIndex =
                outputReplicas.firstIndex { !view.isAliveOrSuspect($0) }
                ?? outputReplicas.lastIndex {
                    view[$0]?.isTransient == true && view[node]?.isTransient != true
                }
            guard let gone = removableIndex else { return nil }
            new.outputReplicas.remove(at: gone)
            new.replicaRemovals += 1
        }
        new.outputReplicas = (new.outputReplicas + [node]).sorted()
        return new
    }

    /// Returns the header with `node` removed from the replica nodes.
    func removingReplicaNode(_ node: NodeID) -> JobHeader {
        var new = self
        new.outputReplicas.removeAll { $0 == node }
        new.replicaRemovals += 1
        return new
    }

    /// Returns the header as users see it, with only the live or suspect replica nodes.
    public func seen(in view: PeerView) -> JobHeader {
        var new = self
        new.outputReplicas = outputReplicas.filter(view.isAliveOrSuspect)
        return new
    }
}
