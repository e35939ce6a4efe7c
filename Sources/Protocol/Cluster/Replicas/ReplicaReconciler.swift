/// Brings the files that this node stores to exactly two replicas (Replicas.md, Keeping two replicas). A job
/// that completes, a death, a drain and a bad disk all arrive here as a changed `ReplicaSet` or a changed
/// view.
///
/// Call `update` whenever a job's set may have changed, and for all of `jobs` when `viewChanged` says so.
/// Then call `advance`, and again at `nextDeadline`.
struct ReplicaReconciler: Sendable {
    enum Action: Equatable, Sendable {
        /// Ask this node to store a replica.
        case copy(JobID, name: Digest, to: NodeID)
        /// No node has managed to copy the files for half a minute, so they may be damaged here.
        case uncopyable(JobID)
        /// Ask this node to confirm its replica.
        case confirm(JobID, name: Digest, by: NodeID, round: UInt64)
        /// Delete the local replica.
        case trim(JobID, name: Digest)
    }

    /// The jobs whose files this node stores.
    private(set) var jobs: Set<JobID> = []
    private var copies = CopyQueue()
    private var trims: TrimQueue
    /// The membership at the last review of all jobs.
    private var reviewedFor: [Peer] = []

    /// - Parameter start: the id of this process, which makes its rounds differ from those of earlier ones.
    init(start: UInt64) { trims = TrimQueue(start: start) }

    /// The time at which `advance` must next be called.
    var nextDeadline: Instant? { [copies.nextDeadline, trims.nextDeadline].compactMap(\.self).min() }

    /// Decides about a job's files. `set` is nil if this node does not store any.
    mutating func update(_ job: JobID, to set: ReplicaSet?, _ view: PeerView, now: Instant) {
        guard let set else {
            guard jobs.remove(job) != nil else { return }
            copies.remove(job, now: now)
            return trims.remove(job, now: now)
        }
        invariant(set.job == job, "job \(job) got the replicas of job \(set.job)")
        jobs.insert(job)
        switch set.verdict(view) {
        case .keep, .forget:
            copies.remove(job, now: now)
            trims.remove(job, now: now)
        case .copy:
            trims.remove(job, now: now)
            copies.add(set, view, now: now)
        case .trim(let confirmers):
            copies.remove(job, now: now)
            trims.add(set, confirmers: confirmers, now: now)
        }
    }

    /// Handles a change of membership, and returns whether it may change any verdict.
    mutating func viewChanged(_ view: PeerView, now: Instant) -> Bool {
        copies.viewChanged(now: now)
        // Most changes concern free space or a restart, and a review of all jobs is slow.
        let present = view.peers.filter { view.isAliveOrSuspect($0.id) }.map { peer in
            var plain = Peer(id: peer.id, start: 0, status: peer.status)
            plain.isDraining = peer.isDraining
            plain.isRenderOnlyGuest = peer.isRenderOnlyGuest
            plain.disks = peer.disks
            plain.reachability = peer.reachability
            return plain
        }
        defer { reviewedFor = present }
        return present != reviewedFor
    }

    /// A node reports that it could not store a replica.
    mutating func copyFailed(_ job: JobID, name: Digest, on node: NodeID, now: Instant) {
        copies.failed(job, name: name, on: node, now: now)
    }

    /// A node has confirmed its replica from its disk.
    mutating func confirmed(_ job: JobID, name: Digest, by peer: Peer, round: UInt64) -> [Action] {
        trims.confirmed(job, name: name, by: peer, round: round)
    }

    /// This node has told another one that it keeps its replica, so the confirmations that it has gathered
    /// are void. Two nodes thus never both give way to each other.
    mutating func vouched(for job: JobID) { trims.voidConfirmations(of: job) }

    /// Returns the requests that are due.
    mutating func advance(_ view: PeerView, now: Instant) -> [Action] {
        copies.advance(view, now: now) + trims.advance(now: now)
    }

    /// Voids all confirmations, which have aged while this process was paused.
    mutating func voidConfirmations() { for job in trims.asking { trims.voidConfirmations(of: job) } }
}
