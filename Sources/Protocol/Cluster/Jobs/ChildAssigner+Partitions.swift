// These are the rules for partitions: which files count for a partition, which node assembles it once its
// tasks are done, and what follows from that node's reports (ChildJobs.md, Partitions).

extension ChildAssigner {
    /// The order for a partition is repeated this often, and the home node confirms each time that it is at
    /// work.
    static let repeatEvery = Span.seconds(2)
    /// A home node that has not confirmed for this long is replaced.
    static let silence = Span.seconds(10)

    /// Returns whether a job is assembled in partitions instead of in one piece.
    static func usesPartitions(_ plan: JobPlan, of job: JobID, _ jobTable: JobTable, _ view: PeerView) -> Bool
    {
        let homes = view.assemblers(with: plan.fingerprint, AssemblyNeed(memory: plan.assemblyMemory))
        let hasBegun = jobTable.children(.partition, of: job).contains { $0.termState.plan == plan.digest }
        return !plan.partitions.isEmpty && (hasBegun || view.localPeer.supportsPartitions && homes.count > 1)
    }

    /// Returns the partition with its files, or nil if it has to be assembled. Files with gaps count only if
    /// exactly these tasks are given up.
    func findPartition(_ index: Int, among variants: [JobHeader], givenUp: TaskSet, _ view: PeerView)
        -> Child?
    {
        for missing in [TaskSet(), plan.partitions[index].tasks.intersection(givenUp)] {
            let key = PartitionKey(
                plan: plan.digest, number: index + 1, count: children.count, missing: missing)
            let fitting = variants.filter { $0.origin?.key == .partition(key) && view.canReadOutputs(of: $0) }
            if let job = fitting.first(where: { $0.id == children[index].job?.id }) ?? fitting.first {
                return Child(job: job, missing: missing)
            }
        }
        return nil
    }

    /// Returns the tasks that only finished partitions need, without those that were given up.
    func tasksOfFinishedPartitions() -> TaskSet {
        zip(children, plan.partitions).reduce(into: plan.all) { tasks, pair in
            let (child, partition) = pair
            tasks.subtract(child.job == nil ? partition.tasks : child.missing)
        }
    }

    /// Returns why the order for a partition is withdrawn, or nil if its home node is at work on it.
    static func withdrawal(
        ofPartition assignment: Assignment, isOutdated: Bool, _ view: PeerView, _ now: Instant
    ) -> Withdrawal? {
        let home = assignment.home
        guard view.isAliveOrSuspect(home), now - assignment.heard < silence,
            view[home]?.start == assignment.start
        else { return view.hasStopped(home) ? .homeFailed : .homeDied }
        guard view[home]?.keepsData == true, view.isConnected(home) else { return .homeFailed }
        return isOutdated ? .outdated : nil
    }

    /// Returns the next orders to fetch results for a partition that still waits for tasks.
    mutating func fetchEarly(_ results: PlanResults, _ view: PeerView, now: Instant)
        -> [(order: JobMessage.Order, home: NodeID)]
    {
        guard let index = earlyFetches?.partition, children[index].job == nil,
            children[index].assignments.isEmpty
        else { return [] }
        return earlyFetches?.orders(results, view, now: now) ?? []
    }

    /// What the coordinator does about a home node's report.
    enum Outcome {
        case nothing
        case retry(PartitionOrder)
        case giveUp
    }

    /// Handles a home node's report that it is still assembling, or has failed.
    mutating func reported(_ key: PartitionKey, _ failure: PartitionFailure?, by node: NodeID, now: Instant)
        -> Outcome
    {
        let index = key.number - 1
        guard children.indices.contains(index),
            let position = children[index].assignments.firstIndex(where: { $0.home == node }),
            case .partition(let order) = children[index].assignments[position].order, order.key == key
        else { return .nothing }
        children[index].assignments[position].heard = now
        guard let failure else { return .nothing }
        if failure.isFatal { return .giveUp }
        children[index].assignments.remove(at: position)
        children[index].failures[node, default: 0] += 1
        if !failure.lost.isEmpty || !failure.unreachable.isEmpty {
            children[index].backOff = nil
        } else if children[index].backOff == nil {
            children[index].backOff = Backoff(failedAt: now)
        } else if children[index].backOff?.failedAgain(now: now) == false {
            return .giveUp
        }
        children[index].retryAt = children[index].backOff?.due ?? now + ActiveRun.reviewEvery
        return .retry(order)
    }

    /// Returns the nodes that can fetch all results from `sources`, or all nodes if none can.
    private static func connected(_ nodes: [NodeID], to sources: [NodeID: TaskSet], _ view: PeerView)
        -> [NodeID]
    {
        guard view.hasNetworkFaults else { return nodes }
        let all = sources.values.reduce(TaskSet()) { $0.union($1) }
        let connected = nodes.filter { node in
            sources.reduce(all) { view.areConnected(node, $1.key) ? $0.subtracting($1.value) : $0 }.isEmpty
        }
        return connected.isEmpty ? nodes : connected
    }

    /// Chooses the node with the fewest bytes to move: the partitions that it is assembling, the results that
    /// it would have to fetch, and the inputs that it still has to send. If there are two nodes for each
    /// partition, both replica nodes assemble it at the same time.
    mutating func placePartition(
        _ index: Int, givenUp: TaskSet, _ locations: BlobLocations, _ view: PeerView, _ now: Instant
    ) {
        let partition = plan.partitions[index]
        let missing = partition.tasks.intersection(givenUp)
        let tasks = partition.tasks.subtracting(missing)
        var sources: [NodeID: TaskSet] = [:]
        for peer in view.peers {
            let held = locations.held(by: peer.id).intersection(tasks)
            if !held.isEmpty { sources[peer.id] = held }
        }
        var busy: [NodeID: Int] = [:]
        for (child, other) in zip(children, plan.partitions) {
            for assignment in child.assignments { busy[assignment.home, default: 0] += other.bytes }
        }
        let open = plan.all.subtracting(locations.held)
        let workers = view.peers.filter { view.isAlive($0.id) }
        let serving = workers.reduce(into: [NodeID: Int]()) {
            $0.merge(
                WorkCost(of: open, on: $1.id, in: plan).sent.mapValues { $0 / workers.count },
                uniquingKeysWith: +)
        }
        func rank(_ peer: Peer) -> (Int, Int, Int, Int, NodeID) {
            let queued = busy[peer.id] ?? 0
            // Counting results would favour a node with many small ones over a node that has fetched early.
            let isChosen = earlyFetches?.partition == index && earlyFetches?.isHome(peer.id) == true
            let remote = isChosen ? 0 : tasks.count - (sources[peer.id]?.count ?? 0)
            return (
                children[index].failures[peer.id] ?? 0, queued + partition.bytes > peer.freeBytes ? 1 : 0,
                // The coordinator is the busiest node of a large cluster.
                view.isLarge && peer.id == view.me ? 1 : 0,
                queued + partition.bytes / max(1, tasks.count) * remote + (serving[peer.id] ?? 0), peer.id
            )
        }
        let need = AssemblyNeed(memory: plan.assemblyMemory, diskBytes: partition.bytes)
        let ranked = view.assemblers(with: plan.fingerprint, need).sorted { rank($0) < rank($1) }.map(\.id)
        let homes = view.withoutSlowNodes(Self.connected(ranked, to: sources, view), for: plan)
        guard let home = homes.first else {
            children[index].retryAt = now + ActiveRun.reviewEvery
            return
        }
        // With two or three nodes, each already has many of a whole mosaic's results, so a second assembly
        // transfers less than a replica would.
        let hasManyResults = (2...3).contains(homes.count) && partition.tasks == plan.all
        let secondHome =
            homes.count >= 2 * children.count || hasManyResults
            ? homes.dropFirst().first { view.areConnected(home, $0) } : nil
        let others = view.replicaNodes(besides: [home], bytes: partition.bytes).map(\.id).filter(view.isAlive)
        let replica =
            secondHome
            ?? view.withoutSlowNodes(others, for: plan).min {
                (replicaBytes[$0] ?? 0, $0) < (replicaBytes[$1] ?? 0, $1)
            }
        if let replica { replicaBytes[replica, default: 0] += partition.bytes }
        for case (let node?, let partner) in [(home, replica), (secondHome, home)] {
            let order = PartitionOrder(
                plan: plan.digest, number: index + 1, count: children.count, missing: missing,
                sources: sources, replica: partner)
            children[index].assignments.append(Assignment(.partition(order), to: node, view, now: now))
        }
    }
}
