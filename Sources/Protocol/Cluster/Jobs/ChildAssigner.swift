/// Places the child jobs of one run on their home nodes, at the parent job's coordinator (ChildJobs.md).
///
/// The plan fixes the children, and the job table tells how far each has come, so a new coordinator or a
/// resumed run continues with them. Only the orders that have not led to a header yet are tracked here. Each
/// review calls `update` and then `assign`. What differs by kind, such as the choice of a node, is in an
/// extension for that kind.
struct ChildAssigner: Sendable {
    /// What a home node is told to do.
    enum Order {
        case sheet(JobID, PlannedSheet)
        case partition(PartitionOrder)
    }

    /// An order whose child is not in the job table yet.
    struct Assignment {
        let home: NodeID
        /// Identifies the process of the home node.
        let start: UInt64?
        let order: Order
        var sent: Instant?
        /// When the home node last confirmed that it is at work.
        var heard: Instant

        init(_ order: Order, to home: NodeID, _ view: PeerView, now: Instant) {
            self.home = home
            self.order = order
            start = view[home]?.start
            heard = now
        }
    }

    /// Why an order is withdrawn.
    enum Withdrawal {
        /// The child needs another order, which the same node may get.
        case outdated
        case homeFailed
        /// The home node is gone without notice, perhaps because of this job.
        case homeDied
    }

    /// The state of one child of the plan.
    struct Child {
        /// The job in the job table that makes or has the child's files.
        var job: JobHeader?
        /// The parent's tasks that the files lack, because they were given up.
        var missing = TaskSet()
        var assignments: [Assignment] = []
        var failures: [NodeID: Int] = [:]
        /// Limits the retries after failures that computing results again does not cure.
        var backOff: Backoff?
        var retryAt = Instant(nanoseconds: .min)
    }

    /// The kinds of children that a plan lists. Stages precede the plan.
    enum Kind {
        case sheet, partition

        var childKind: ChildKind { self == .sheet ? .sheet : .partition }
    }

    let kind: Kind
    @Indirect private(set) var plan: JobPlan
    /// The children in the order of the plan.
    var children: [Child]
    /// The bytes of replicas that each node was chosen to store in this run.
    var replicaBytes: [NodeID: Int] = [:]
    /// The home nodes that are chosen before their partition is ready.
    var earlyFetches: EarlyFetches?
    /// The parent's tasks that only finished children need, without those that were given up.
    private(set) var assembledTasks = TaskSet()
    private let fault: DeliberateFault?

    /// Returns nil if the job has no children.
    init?(_ plan: JobPlan, of record: ReplicatedRecord, _ jobTable: JobTable, _ view: PeerView) {
        if !plan.sheets.isEmpty {
            self.init(.sheet, of: plan, fault: record.fault)
        } else if !record.hasObjectStore, Self.usesPartitions(plan, of: record.header.id, jobTable, view) {
            self.init(.partition, of: plan, fault: record.fault)
        } else {
            return nil
        }
    }

    init(_ kind: Kind, of plan: JobPlan, fault: DeliberateFault? = nil) {
        self.kind = kind
        self.plan = plan
        self.fault = fault
        let count =
            switch kind {
            case .sheet: plan.sheets.count
            case .partition: plan.partitions.count
            }
        children = Array(repeating: Child(), count: count)
        if kind == .partition { earlyFetches = EarlyFetches(plan) }
    }

    // MARK: Progress

    /// The jobs of the children that have ended, successfully or not, in the order of the plan.
    var ended: [JobHeader] { children.compactMap(\.job).filter { !$0.isLive } }

    /// The jobs that have outputs, or nil while a child has not ended.
    var finished: [JobHeader]? {
        guard children.allSatisfy({ $0.job?.isLive == false }) else { return nil }
        return ended.filter { $0.state.outcome.outputs != nil }
    }

    /// The parent's tasks that finished children lack.
    var missing: TaskSet { children.reduce(TaskSet()) { $0.union($1.missing) } }

    /// Describes the children that ended with gaps or without outputs, or is nil if there are none.
    var note: JobReason? {
        let faulty = ended.filter { !$0.isComplete }
        guard let first = faulty.first, !fault.isInjected.sheetGapsIgnored else { return nil }
        let failed = faulty.allSatisfy { $0.state.outcome.outputs == nil }
        return JobReason(
            "\(faulty.count) of \(children.count) \(kind)s \(failed ? "failed" : "have gaps"); the first: "
                + first.reason.text, code: .sheetsFailed,
            tally: JobReason.Tally(faulty.count, of: children.count))
    }

    /// Returns whether a child waits for nothing but a home node.
    func hasWork(available: TaskSet, now: Instant) -> Bool {
        children.indices.contains { isReady($0, available, now) }
    }

    /// Returns whether every child has ended, and its files have their replica or cannot be copied any more.
    func isReplicated(_ view: PeerView) -> Bool {
        children.indices.allSatisfy { index in
            guard let job = children[index].job, !job.isLive else { return false }
            return job.state.outcome.outputs == nil
                || !job.outputReplicas.contains(where: view.hasSoundReplicas)
                || view.isReplicated(on: job.outputReplicas, bytes: bytes(of: index))
        }
    }

    /// Returns the children of earlier runs that may be deleted, once all children of this run have ended.
    /// Files stay until this run has files that are no worse, since an earlier result may have to be
    /// published again.
    func obsoleteJobs(of parent: JobHeader, hasPublished: Bool, _ jobTable: JobTable) -> [JobID] {
        guard finished != nil else { return [] }
        let current = Dictionary(children.indices.map { (number(of: $0), $0) }) { first, _ in first }
        return jobTable.children(of: parent.id).filter { job in
            guard let origin = job.origin, origin.run < parent.state.run else { return false }
            let replacement =
                origin.kind == kind.childKind ? current[origin.number].flatMap { children[$0].job } : nil
            guard job.id != replacement?.id else { return false }
            guard job.state.outcome.outputs != nil else { return true }
            guard hasPublished else { return false }
            return job.isComplete
                ? parent.isComplete && replacement?.isComplete != false
                : replacement == nil || replacement?.state.outcome.outputs != nil
        }.map(\.id)
    }

    // MARK: Events

    /// Looks up the children in the job table.
    mutating func update(from jobTable: JobTable, of parent: JobHeader, givenUp: TaskSet, _ view: PeerView) {
        let jobs = Dictionary(grouping: jobTable.children(kind.childKind, of: parent.id)) {
            $0.origin?.number ?? 0
        }
        for index in children.indices {
            let variants = jobs[number(of: index)] ?? []
            let found =
                switch kind {
                case .sheet: findSheet(index, among: variants, parent.state.run, view)
                case .partition: findPartition(index, among: variants, givenUp: givenUp, view)
                }
            if let found {
                children[index] = found
            } else {
                children[index].job = nil
                children[index].missing = TaskSet()
            }
        }
        switch kind {
        case .sheet: break
        case .partition: assembledTasks = tasksOfFinishedPartitions()
        }
    }

    /// Replaces the home nodes that have failed, places the children that are ready, and returns the orders
    /// to send now.
    ///
    /// - Parameter deaths: counts the home nodes that have died.
    mutating func assign(
        of parent: JobHeader, _ jobTable: JobTable, _ results: PlanResults, givenUp: TaskSet,
        deaths: inout PhaseDeaths, _ view: PeerView, now: Instant
    ) -> [(order: JobMessage.Order, home: NodeID)] {
        for _ in withdrawOrders(givenUp: givenUp, view, now) { deaths.add(in: .assembling) }
        let available = results.available.union(givenUp)
        let ready = children.indices.filter { isReady($0, available, now) }
        switch kind {
        case .sheet: placeSheets(ready, of: parent, jobTable, view, now)
        case .partition:
            earlyFetches?.chooseHomes(of: parent.id, results, view)
            for index in ready { placePartition(index, givenUp: givenUp, results.blobLocations, view, now) }
        }
        return dueOrders(isIsolated: deaths.isolatesPartitions, now) + fetchEarly(results, view, now: now)
    }

    // MARK: Orders

    private func isReady(_ index: Int, _ available: TaskSet, _ now: Instant) -> Bool {
        let child = children[index]
        return child.job == nil && child.assignments.isEmpty && child.retryAt <= now
            && inputs(of: index).subtracting(available).isEmpty
    }

    /// Forgets the orders that will not lead to a child, and returns the home nodes that have died.
    private mutating func withdrawOrders(givenUp: TaskSet, _ view: PeerView, _ now: Instant) -> Set<NodeID> {
        var dead: Set<NodeID> = []
        for index in children.indices {
            for assignment in children[index].assignments {
                let withdrawal =
                    switch assignment.order {
                    case .sheet: Self.withdrawal(ofSheet: assignment, view, now)
                    case .partition(let order):
                        Self.withdrawal(
                            ofPartition: assignment,
                            isOutdated: order.missing != inputs(of: index).intersection(givenUp), view, now)
                    }
                guard let withdrawal else { continue }
                children[index].assignments.removeAll { $0.home == assignment.home }
                if withdrawal != .outdated { children[index].failures[assignment.home, default: 0] += 1 }
                if withdrawal == .homeDied { dead.insert(assignment.home) }
            }
        }
        return dead
    }

    /// Returns the new orders, and those that are due to be repeated.
    private mutating func dueOrders(isIsolated: Bool, _ now: Instant) -> [(JobMessage.Order, NodeID)] {
        var orders: [(JobMessage.Order, NodeID)] = []
        for index in children.indices {
            for (position, assignment) in children[index].assignments.enumerated() {
                switch assignment.order {
                case .sheet(let id, let sheet):
                    guard assignment.sent == nil else { continue }
                    orders.append((.takeSheet(id, sheet, plan: plan.digest), assignment.home))
                case .partition(var order):
                    if let sent = assignment.sent, now - sent < Self.repeatEvery { continue }
                    order.isIsolated = isIsolated
                    orders.append((.assemble(order), assignment.home))
                }
                children[index].assignments[position].sent = now
            }
        }
        return orders
    }

    // MARK: The plan

    private func number(of index: Int) -> Int {
        switch kind {
        case .sheet: plan.sheets[index].number
        case .partition: index + 1
        }
    }

    /// Returns the parent's tasks that must have results before a child can begin.
    private func inputs(of index: Int) -> TaskSet {
        switch kind {
        case .sheet: TaskSet()
        case .partition: plan.partitions[index].tasks
        }
    }

    /// Returns an upper estimate of the size of a child's files.
    private func bytes(of index: Int) -> Int {
        switch kind {
        // The need of a sheet covers its task results and its files.
        case .sheet: plan.sheetNeed.diskBytes / 2
        case .partition: plan.partitions[index].bytes
        }
    }
}
