/// The part of `ReplicaReconciler` that asks other nodes for missing replicas, a few at a time. A node that
/// has stored one lists itself in the job's header, which removes the job from this queue.
struct CopyQueue: Sendable {
    /// The delay before a lost replica is replaced, since a restarting node is often back by then.
    static let repairDelay = Span.seconds(1)
    /// Limits concurrent transfers, since one node failure may leave thousands of jobs under-replicated. The
    /// outputs that a running job waits for are exempt.
    static let atOnce = 4
    /// A node gets this time, plus a second for each megabyte, before the next one is asked.
    static let baseTimeout = Span.seconds(30)
    /// The timeout for files of unknown size.
    static let timeout = Span.seconds(600)
    /// A node that failed to store a replica is asked last for this long, until it has announced its bad
    /// disk.
    static let penalty = Span.seconds(60)
    /// When all nodes have failed, the pause before the next attempt doubles up to this length.
    static let longestPause = Span.seconds(256)
    /// The files count as uncopyable once the pause has reached this length.
    private static let uncopyablePause = Span.seconds(16)

    /// A job with too few replicas.
    private struct Entry {
        var set: ReplicaSet
        /// No node is asked before this time.
        var due: Instant
        /// The nodes that have failed since the last pause.
        var failed: Set<NodeID> = []
        var backoff = Backoff(longest: CopyQueue.longestPause)
    }

    /// A pending request. Repeating it resumes a broken transfer, and leaves a running one alone.
    private struct Request {
        let node: NodeID
        var deadline: Instant
        var retry: Backoff
    }

    private var entries: [JobID: Entry] = [:]
    private var requests: [JobID: Request] = [:]
    /// The jobs to look at next. Some may have a request or a replica by now.
    private var queue: ArraySlice<JobID> = []
    private var urgentQueue: [JobID] = []
    /// The jobs that were not yet due or found no node. They are queued again at `requeueAt`.
    private var deferred: Set<JobID> = []
    private var requeueAt: Instant?
    /// When each node last failed to store a replica of any job.
    private var lastFailures: [NodeID: Instant] = [:]
    /// The time at which `advance` must next be called.
    private(set) var nextDeadline: Instant?

    mutating func add(_ set: ReplicaSet, _ view: PeerView, now: Instant) {
        let old = entries[set.job].flatMap { $0.set.name == set.name ? $0 : nil }
        guard old?.set != set else { return }
        if old == nil || requests[set.job].map({ set.nodes.contains($0.node) }) == true {
            requests[set.job] = nil
        }
        // A replica that never existed cannot come back, so there is no reason to wait.
        let isNew = set.nodes.count < ReplicaSet.wanted || set.isUrgent || view.localPeer.isTransient
        var entry = old ?? Entry(set: set, due: isNew ? now : now + Self.repairDelay)
        entry.set = set
        entries[set.job] = entry
        enqueue(set.job)
        wake(at: max(entry.due, now))
    }

    mutating func remove(_ job: JobID, now: Instant) {
        guard entries.removeValue(forKey: job) != nil else { return }
        deferred.remove(job)
        // The next job may start at once.
        if requests.removeValue(forKey: job) != nil, !entries.isEmpty { wake(at: now) }
    }

    /// Looks at the waiting jobs again, because a node may have come or recovered.
    mutating func viewChanged(now: Instant) {
        guard !entries.isEmpty else { return }
        for job in deferred {
            if let due = entries[job]?.due { entries[job]?.due = min(due, now + Self.repairDelay) }
        }
        requeueAt = now
        wake(at: now)
    }

    /// Gives up on the node that was asked, so that the next one is asked at once.
    mutating func failed(_ job: JobID, name: Digest, on node: NodeID, now: Instant) {
        guard requests[job]?.node == node, entries[job]?.set.name == name else { return }
        requests[job] = nil
        entries[job]?.failed.insert(node)
        lastFailures[node] = now
        enqueue(job)
        wake(at: now)
    }

    mutating func advance(_ view: PeerView, now: Instant) -> [ReplicaReconciler.Action] {
        guard let due = nextDeadline, due <= now else { return [] }
        lastFailures = lastFailures.filter { now - $0.value < Self.penalty }
        var actions = reviewRequests(view, now: now)
        if let time = requeueAt, time <= now {
            for job in deferred.sorted() { enqueue(job) }
            deferred = []
            requeueAt = nil
        }
        if view.others.contains(where: \.canCoordinateAndStore) {
            while let job = urgentQueue.popLast() { actions += request(job, view, now: now) }
            while requests.keys.count(where: { entries[$0]?.set.isUrgent == false }) < Self.atOnce,
                let job = queue.popFirst()
            {
                actions += request(job, view, now: now)
            }
        }
        if entries.isEmpty || queue.isEmpty { queue = [] }
        if entries.isEmpty { urgentQueue = [] }
        invariant(
            requests.keys.allSatisfy { entries[$0] != nil },
            "of the jobs \(requests.keys), one lacks no replica")
        nextDeadline =
            (requests.values.map { min($0.deadline, $0.retry.due) } + [requeueAt].compactMap(\.self)).min()
        return actions
    }

    private mutating func reviewRequests(_ view: PeerView, now: Instant) -> [ReplicaReconciler.Action] {
        var actions: [ReplicaReconciler.Action] = []
        for (job, request) in requests.sorted(by: { $0.key < $1.key }) {
            guard let name = entries[job]?.set.name else { continue }
            if !view.isAlive(request.node) || view[request.node]?.canCoordinateAndStore != true
                || !view.isConnected(request.node)
            {
                requests[job] = nil
                enqueue(job)
            } else if request.deadline <= now {
                failed(job, name: name, on: request.node, now: now)
            } else if requests[job]?.retry.fireIfDue(now) == true {
                actions.append(.copy(job, name: name, to: request.node))
            }
        }
        return actions
    }

    /// Asks the best node that has not failed yet. If all have, they are tried again after a pause.
    private mutating func request(_ job: JobID, _ view: PeerView, now: Instant) -> [ReplicaReconciler.Action]
    {
        guard requests[job] == nil, let entry = entries[job] else { return [] }
        guard entry.due <= now else {
            postpone(job, until: entry.due)
            return []
        }
        let candidates = entry.set.candidates(view)
        let untried = candidates.filter { !entry.failed.contains($0) }
        if let node = untried.first(where: { lastFailures[$0] == nil }) ?? untried.first {
            let timeout = entry.set.bytes.map { Self.baseTimeout + .seconds($0 >> 20) } ?? Self.timeout
            requests[job] = Request(node: node, deadline: now + timeout, retry: Backoff(after: now))
            return [.copy(job, name: entry.set.name, to: node)]
        }
        guard !candidates.isEmpty else {
            deferred.insert(job)
            return []
        }
        var backoff = entry.backoff
        backoff.postpone(from: now)
        entries[job] = Entry(set: entry.set, due: backoff.due, backoff: backoff)
        postpone(job, until: backoff.due)
        return backoff.due - now >= Self.uncopyablePause ? [.uncopyable(job)] : []
    }

    private mutating func enqueue(_ job: JobID) {
        if entries[job]?.set.isUrgent == true { urgentQueue.append(job) } else { queue.append(job) }
    }

    private mutating func postpone(_ job: JobID, until time: Instant) {
        deferred.insert(job)
        requeueAt = min(requeueAt ?? .never, time)
    }

    private mutating func wake(at time: Instant) { nextDeadline = min(nextDeadline ?? .never, time) }
}
