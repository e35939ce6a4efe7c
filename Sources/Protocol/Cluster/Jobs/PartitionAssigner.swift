/// Assigns each partition (a group of output files) to a home node, which assembles it once its tasks are
/// done. The coordinator tracks only pending assignments here. Finished partitions are in the job table, so a
/// new coordinator or a resumed run reuses them (Jobs.md, Partitions).
struct PartitionAssigner: Sendable {
    /// An order is repeated this often, and the home node confirms each time that it is at work.
    static let repeatEvery = Span.seconds(2)
    /// A home node that has not confirmed for this long is replaced.
    static let silence = Span.seconds(10)

    private struct Assignment {
        let home: NodeID
        /// Identifies the process of the home node.
        let start: UInt64?
        let order: PartitionOrder
        var sent: Instant?
        var heard: Instant
    }

    private struct State {
        var assignments: [Assignment] = []
        var failures: [NodeID: Int] = [:]
        /// Limits the retries after failures that computing results again does not cure.
        var backOff: BackOff?
        var retryAt = Instant(nanoseconds: .min)
        var finished: (header: JobHeader, missing: TaskSet)?
    }

    private let plan: JobPlan
    private var states: [State]
    /// The bytes of replicas that each node was chosen to store in this run.
    private var placed: [NodeID: Int] = [:]
    /// The tasks that only finished partitions need, without those that were given up.
    private(set) var assembledTasks = TaskSet()

    /// Returns nil if the job is assembled in one piece.
    init?(_ plan: JobPlan, of parent: JobHeader, _ jobTable: JobTable, _ view: PeerView) {
        let homes = view.assemblers(with: plan.fingerprint, AssemblyNeed(memory: plan.assemblyMemory))
        let hasBegun = jobTable.partitions(of: parent.id).contains { $0.termState.plan == plan.digest }
        guard !plan.partitions.isEmpty, hasBegun || view.allowsPartitions && homes.count > 1 else {
            return nil
        }
        self.plan = plan
        states = Array(repeating: State(), count: plan.partitions.count)
    }

    /// The headers of all partitions in their order, or nil while one is unfinished.
    var finished: [JobHeader]? {
        let headers = states.compactMap(\.finished?.header)
        return headers.count == states.count ? headers : nil
    }

    /// The tasks that finished partitions lack.
    var missing: TaskSet { states.compactMap(\.finished?.missing).reduce(TaskSet()) { $0.union($1) } }

    /// Returns whether every partition is finished and has its replica.
    func isReplicated(_ view: PeerView) -> Bool {
        finished.map {
            zip($0, plan.partitions).allSatisfy { view.isReplicated(on: $0.outputReplicas, bytes: $1.bytes) }
        }
            ?? false
    }

    /// Returns whether a partition waits for nothing but its home node.
    func hasWork(available: TaskSet, now: Instant) -> Bool {
        zip(states, plan.partitions).contains {
            $0.finished == nil && $0.assignments.isEmpty && $0.retryAt <= now
                && $1.tasks.subtracting(available).isEmpty
        }
    }

    /// Finds the finished partitions. One with gaps counts only if exactly these tasks are given up.
    mutating func update(from headers: [JobHeader], givenUp: TaskSet, _ view: PeerView) {
        let served = Dictionary(grouping: headers.filter { $0.isServed(in: view) }) { $0.origin?.key }
        assembledTasks = plan.all
        for (index, partition) in plan.partitions.enumerated() {
            let former = states[index].finished?.header.id
            states[index].finished = nil
            for missing in [partition.tasks.intersection(givenUp), TaskSet()] {
                guard let fitting = served[key(index, missing)] else { continue }
                states[index].finished = (fitting.first { $0.id == former } ?? fitting[0], missing)
                (states[index].assignments, states[index].backOff) = ([], nil)
            }
            assembledTasks.subtract(states[index].finished?.missing ?? partition.tasks)
        }
    }

    /// Returns the orders to send now, and counts the home nodes that have died.
    mutating func assignReadyPartitions(
        _ results: PlanResults, givenUp: TaskSet, deaths: inout PhaseDeaths, _ view: PeerView, now: Instant
    ) -> [(
        order: PartitionOrder, home: NodeID
    )] {
        var orders: [(PartitionOrder, NodeID)] = []
        var dead: Set<NodeID> = []
        let available = results.available.union(givenUp)
        for (index, partition) in plan.partitions.enumerated() where states[index].finished == nil {
            let missing = partition.tasks.intersection(givenUp)
            for old in states[index].assignments {
                let isAlive =
                    view.isAliveOrSuspect(old.home) && now - old.heard < Self.silence
                    && view[old.home]?.start == old.start
                if !isAlive, !view.hasStopped(old.home), dead.insert(old.home).inserted {
                    deaths.add(in: .assembling)
                }
                let isAble = isAlive && view[old.home]?.keepsData == true
                if !isAble { states[index].failures[old.home, default: 0] += 1 }
                if !isAble || old.order.missing != missing {
                    states[index].assignments.removeAll { $0.home == old.home }
                }
            }
            if states[index].assignments.isEmpty, states[index].retryAt <= now,
                partition.tasks.subtracting(available).isEmpty
            {
                assign(index, missing: missing, results.blobLocations, view, now)
            }
            for (place, assignment) in states[index].assignments.enumerated()
            where assignment.sent.map({ now - $0 >= Self.repeatEvery }) ?? true {
                states[index].assignments[place].sent = now
                var order = assignment.order
                order.isIsolated = deaths.isolatesPartitions
                orders.append((order, assignment.home))
            }
        }
        return orders
    }

    /// What the coordinator does about a home node's report.
    enum Outcome {
        case nothing
        case retry(PartitionOrder)
        case giveUp
    }

    /// Handles a home node's report that it is still assembling, or has failed.
    mutating func reported(_ key: Digest, _ failure: PartitionFailure?, by node: NodeID, now: Instant)
        -> Outcome
    {
        for index in states.indices {
            guard
                let place = states[index].assignments.firstIndex(where: {
                    $0.home == node && $0.order.key == key
                })
            else { continue }
            states[index].assignments[place].heard = now
            guard let failure else { break }
            if failure.isFatal { return .giveUp }
            let order = states[index].assignments.remove(at: place).order
            states[index].failures[node, default: 0] += 1
            if !failure.lost.isEmpty || !failure.unreachable.isEmpty {
                states[index].backOff = nil
            } else if states[index].backOff == nil {
                states[index].backOff = BackOff(now: now)
            } else if states[index].backOff?.failedAgain(now: now) == false {
                return .giveUp
            }
            states[index].retryAt = states[index].backOff?.until ?? now + ActiveRun.reviewEvery
            return .retry(order)
        }
        return .nothing
    }

    /// Extends the deadlines by the time for which this process was paused.
    mutating func stalled(_ length: Span) {
        for index in states.indices {
            states[index].backOff?.stalled(length)
            for (place, assignment) in states[index].assignments.enumerated() {
                states[index].assignments[place].heard = assignment.heard + length
            }
        }
    }

    private func key(_ index: Int, _ missing: TaskSet) -> Digest {
        ChildOrigin.partitionKey(plan: plan.digest, number: index + 1, count: states.count, missing: missing)
    }

    /// Chooses the node with the fewest bytes to move: the partitions that it is assembling, the results that
    /// it would have to fetch, and the inputs that it still has to send. If there are two nodes for each
    /// partition, both replica nodes assemble it at the same time.
    private mutating func assign(
        _ index: Int, missing: TaskSet, _ locations: BlobLocations, _ view: PeerView, _ now: Instant
    ) {
        let partition = plan.partitions[index]
        let tasks = partition.tasks.subtracting(missing)
        var (sources, busy) = ([NodeID: TaskSet](), [NodeID: Int]())
        for peer in view.peers {
            let held = locations.held(by: peer.id).intersection(tasks)
            if !held.isEmpty { sources[peer.id] = held }
        }
        for (state, other) in zip(states, plan.partitions) {
            for assignment in state.assignments { busy[assignment.home, default: 0] += other.bytes }
        }
        let (open, workers) = (
            plan.all.subtracting(locations.held), view.peers.filter { view.isAlive($0.id) }
        )
        let serving = workers.reduce(into: [NodeID: Int]()) {
            $0.merge(
                WorkCost(of: open, on: $1.id, in: plan).sent.mapValues { $0 / workers.count },
                uniquingKeysWith: +)
        }
        func rank(_ peer: Peer) -> (Int, Int, Int, NodeID) {
            let (queued, remote) = (busy[peer.id] ?? 0, tasks.count - (sources[peer.id]?.count ?? 0))
            return (
                states[index].failures[peer.id] ?? 0, queued + partition.bytes > peer.freeBytes ? 1 : 0,
                queued + partition.bytes / max(1, tasks.count) * remote + (serving[peer.id] ?? 0), peer.id
            )
        }
        let need = AssemblyNeed(memory: plan.assemblyMemory, diskBytes: partition.bytes)
        let homes = view.assemblers(with: plan.fingerprint, need).sorted { rank($0) < rank($1) }.map(\.id)
        guard let home = homes.first else {
            states[index].retryAt = now + ActiveRun.reviewEvery
            return
        }
        // With two or three nodes, each already has many of a whole mosaic's results, so a second assembly
        // transfers less than a replica would.
        let hasManyResults = (2...3).contains(homes.count) && partition.tasks == plan.all
        let secondHome = homes.count >= 2 * states.count || hasManyResults ? homes[1] : nil
        let others = view.replicaNodes(besides: [home], bytes: partition.bytes).map(\.id).filter(view.isAlive)
        let replica = secondHome ?? others.min { (placed[$0] ?? 0, $0) < (placed[$1] ?? 0, $1) }
        if let replica { placed[replica, default: 0] += partition.bytes }
        for case (let node?, let partner) in [(home, replica), (secondHome, home)] {
            let order = PartitionOrder(
                plan: plan.digest, number: index + 1, count: states.count, missing: missing, sources: sources,
                replica: partner)
            states[index].assignments.append(
                Assignment(home: node, start: view[node]?.start, order: order, heard: now))
        }
    }
}
