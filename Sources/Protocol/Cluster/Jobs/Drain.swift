// Draining decommissions a node: it takes no new work, hands its roles over as if its disk were full, and
// exits once other nodes have promised to keep replicas of its files. Draining nodes make no promises, and
// only promises made after the drain began count. So if several nodes drain at once, the last one with the
// files waits (Members.md, Leaving).

/// An operator's command to begin or cancel a drain.
public enum DrainOrder: Hashable, Sendable {
    /// Hand everything over and leave. A forced drain leaves even if no node takes over.
    case begin(forced: Bool)
    /// Stay, and take work again.
    case cancel
}

/// The responsibilities that a node must hand over before it can leave.
public struct Duties: Equatable, Sendable {
    /// The number of running jobs that the node coordinates.
    public var coordinated = 0
    /// The number of running jobs whose record the node replicates.
    public var kept = 0
    /// The number of tasks that run on the node.
    public var tasks = 0
    /// Ended jobs whose files too few others have promised to keep, ascending.
    public var held: [JobID] = []
    /// The jobs in `held` that have no replica on any node that can promise to keep it.
    public var heldAlone: [JobID] = []
    /// Whether another node can coordinate jobs.
    public var hasSuccessor = false
    /// Whether another node can store replicas.
    public var hasReplicaTarget = false

    /// Whether nothing is left to hand over.
    public var isEmpty: Bool { coordinated + kept + tasks + held.count == 0 }

    /// Whether a guest (compute-only) node may exit: nothing runs here, and no files await replication.
    public var isIdle: Bool { coordinated + tasks == 0 && (heldAlone.isEmpty || !hasReplicaTarget) }

    /// Whether the node has a duty that no other node could take.
    public var isBlocked: Bool { coordinated > 0 && !hasSuccessor || !heldAlone.isEmpty && !hasReplicaTarget }
}

/// One attempt of this node to leave.
public struct Drain: Sendable {
    static let checkInterval = Span.milliseconds(250)
    /// The node must have no duties for this long, so that all peers have learnt to send it nothing more.
    static let quietPeriod = Span.seconds(2)
    /// After this time, one promise for each job is enough, and a forced drain ends regardless.
    static let timeout = Span.seconds(600)
    /// The maximum number of jobs for which one check requests promises. Ten thousand mosaics thus take under
    /// a minute.
    static let maxAsked = 200
    static let askAgain = Span.seconds(1)
    /// A check visits every record, so its interval and request limit grow by their base value per this many
    /// records.
    static let manyRecords = 4000

    /// A node's confirmation that it stores the files and is not leaving.
    struct Promise: Hashable, Sendable {
        let node: NodeID
        let start: UInt64
        let files: RunFiles
    }

    /// Distinguishes the answers to this drain from those to an earlier one.
    let number: UInt64
    var since: Instant
    var isForced: Bool
    var promises: [JobID: Set<Promise>] = [:]
    /// The replicas that nodes of release 0.7.0 have confirmed, because they promise without reading them.
    var confirmations: [JobID: Set<Promise>] = [:]
    var asked: [JobID: Instant] = [:]
    var quietSince: Instant?
    var hasTimedOut = false
    /// The time of the next check, or nil once the drain is over.
    var nextCheck: Instant?

    /// Whether the drain has finished and can no longer be cancelled.
    public var isOver: Bool { nextCheck == nil }
}

extension Peer {
    /// Whether the node can promise to keep files.
    var canPromiseReplicas: Bool {
        status == .alive && !isDraining && !isGuest && state(of: .mosaics).keepsData
    }
}

extension NodeJobs {
    /// Begins or cancels a drain. A drain that could never finish does not begin, unless it is forced.
    public mutating func order(_ order: DrainOrder, now: Instant) -> [JobAction] {
        guard drain?.isOver != true else { return [] }
        switch order {
        case .cancel:
            drain = nil
            return []
        case .begin(let forced) where drain != nil:
            if forced { drain?.isForced = true }
            return []
        case .begin(let forced):
            guard forced || !duties.isBlocked else { return [] }
            let number = scrambled(start ^ UInt64(bitPattern: now.nanoseconds))
            drain = Drain(number: number, since: now, isForced: forced, nextCheck: now)
            // This node may be the only one that knows of a deletion, so it compares job tables first.
            return view.others.filter(\.canPromiseReplicas).prefix(ReplicaSet.wanted).flatMap {
                compareJobTables(with: $0.id, now: now)
            }
        }
    }

    /// What this node has to hand over before it can leave.
    public var duties: Duties {
        var duties = Duties()
        let others = view.others
        duties.hasSuccessor = others.contains(where: \.canCoordinateAndStore)
        let replicaTargets = others.filter { $0.canPromiseReplicas && $0.hasRoom }.map(\.id)
        duties.hasReplicaTarget = !replicaTargets.isEmpty
        duties.tasks = worker.load.running
        duties.coordinated = coordinators.values.count { !$0.isOver }
        for header in takeoverMonitors.keys.compactMap({ jobTable[$0] }) {
            if header.term.node == me { duties.coordinated += 1 }
            if header.termState.recordReplicas.contains(me) { duties.kept += 1 }
        }
        for (id, record) in records {
            // The outputs of an earlier run are needed again if the present run fails.
            if record.published != nil, jobTable[id]?.isLive == true { duties.held.append(id) }
            guard let header = jobTable[id], let files = header.files else { continue }
            let otherReplicas = stayingReplicaNodes(of: header)
            let hasReplica = holds(files, of: id) || header.outputReplicas.contains(me)
            // A former record replica may have the plan that replica nodes of an earlier release never got.
            var wanted = record.stored == nil ? 0 : min(1, otherReplicas.count)
            if hasReplica {
                wanted =
                    drain?.hasTimedOut == true || Set(otherReplicas + replicaTargets.prefix(2)).count < 2
                    ? 1 : ReplicaSet.wanted
            }
            guard promised(header).count < wanted else { continue }
            duties.held.append(id)
            if otherReplicas.isEmpty { duties.heldAlone.append(id) }
        }
        duties.held.sort()
        duties.heldAlone.sort()
        return duties
    }

    /// Asks for promises, and leaves when nothing is left.
    mutating func advanceDrain(_ now: Instant) -> [JobAction] {
        guard let since = drain?.since, let due = drain?.nextCheck, due <= now else { return [] }
        drain?.hasTimedOut = now - since >= Drain.timeout
        let duties = duties
        var actions: [JobAction] = []
        var count = 0
        let scale = 1 + records.count / Drain.manyRecords
        for id in duties.held where count < Drain.maxAsked * scale {
            let asked = askForPromises(id, now)
            count += asked.isEmpty ? 0 : 1
            actions += asked
        }
        guard var updated = drain else { return actions }
        defer { drain = updated }
        updated.quietSince = duties.isEmpty ? updated.quietSince ?? now : nil
        let isDone = updated.quietSince.map { now - $0 >= Drain.quietPeriod } ?? false
        let isHopeless =
            !duties.hasSuccessor || duties.isBlocked && duties.coordinated + duties.tasks == 0
            || updated.hasTimedOut
        guard isDone || updated.isForced && isHopeless else {
            updated.nextCheck = now + Drain.checkInterval * scale
            return actions
        }
        invariant(updated.isForced || duties.isEmpty, "node \(me) leaves with \(duties)")
        updated.nextCheck = nil
        return actions + [.drained(isWhole: duties.isEmpty)]
    }

    /// Answers a draining node that asks whether this one will keep the files.
    ///
    /// - Parameter missing: the digests of the request or plan that the draining node lacks too.
    mutating func promise(
        _ name: Digest, missing: [Digest], drain number: UInt64, _ header: JobHeader, to peer: NodeID,
        now: Instant
    ) -> [JobAction] {
        guard drain == nil, !view.localPeer.isGuest, let files = header.files, files.name == name,
            holds(files, of: header.id)
        else { return [] }
        guard missingContents(files, of: header.id)?.allSatisfy(missing.contains) == true else {
            contentReplicator.want(header.id)
            return []
        }
        let question = ReplicaQuestion(asker: peer, name: name, purpose: .drain(number))
        return files.outputs == nil
            ? outputsChecked(header.id, question, now: now) : check(question, about: header.id, now: now)
    }

    /// Records another node's promise to keep the files, or the confirmation that precedes it.
    mutating func promised(
        _ name: Digest, drain number: UInt64, _ header: JobHeader, by peer: NodeID,
        isConfirmation: Bool = false
    ) {
        guard drain?.number == number, let files = header.files, files.name == name,
            let start = view[peer]?.start
        else { return }
        let promise = Drain.Promise(node: peer, start: start, files: files)
        if isConfirmation {
            drain?.confirmations[header.id, default: []].insert(promise)
        } else {
            drain?.promises[header.id, default: []].insert(promise)
        }
    }

    /// The other replica nodes that can promise.
    private func stayingReplicaNodes(of header: JobHeader) -> [NodeID] {
        header.outputReplicas.filter {
            $0 != me && view[$0]?.canPromiseReplicas == true && view.isConnected($0)
        }
    }

    /// Returns the nodes whose promise is still valid.
    private func promised(_ header: JobHeader) -> [NodeID] {
        if fault.isInjected.leaversCountOnLeavers, drain != nil {
            let isElsewhere = header.outputReplicas.contains { $0 != me && view.isAlive($0) }
            return isElsewhere ? header.outputReplicas : []
        }
        let promises = drain?.promises[header.id] ?? []
        return stayingReplicaNodes(of: header).filter { node in
            promises.contains { $0.node == node && $0.start == view[node]?.start && $0.files == header.files }
        }
    }

    private mutating func askForPromises(_ id: JobID, _ now: Instant) -> [JobAction] {
        guard let number = drain?.number, let header = jobTable[id], let files = header.files,
            drain?.asked[id].map({ now - $0 >= Drain.askAgain }) ?? true
        else { return [] }
        guard let missing = missingContents(files, of: id) else {
            contentReplicator.want(id)
            return []
        }
        // A listed node that drains asks for new replicas, so this node lists itself while some are lacking.
        if stayingReplicaNodes(of: header).count < ReplicaSet.wanted,
            case let listing = listAsReplicaNode(header, now), !listing.isEmpty
        {
            return listing
        }
        let promisedBy = promised(header)
        let requests = stayingReplicaNodes(of: header).filter { !promisedBy.contains($0) }.map { node in
            let isVerified =
                files.outputs == nil || view[node]?.protocolNumber ?? 0 >= 8
                || drain?.confirmations[id]?.contains { $0.node == node && $0.files == files } == true
            let question: JobMessage.PeerMessage =
                isVerified
                ? .leaving(files.name, missing: missing, drain: number)
                : .confirmReplica(files.name, round: number)
            return JobAction.send(message(header, .peer(question)), to: node)
        }
        if !requests.isEmpty { drain?.asked[id] = now }
        return requests
    }
}
