// These rules say which nodes may try which tasks of a run.

extension Scheduler {
    /// The live nodes that have the job's engine and its Python environment.
    func workers(_ record: ReplicatedRecord, _ view: PeerView) -> [NodeID] {
        record.nodesWithEngine(view).filter { plan.canRun(on: view[$0]) }
    }

    /// Tasks that `node` may try.
    func allowed(
        for node: NodeID, memory: Int, _ record: ReplicatedRecord, _ view: PeerView
    ) -> TaskSet {
        guard plan.canRun(on: view[node]) else { return TaskSet() }
        let tried = avoidedTasks(of: node, view)
        let avoided = tried.isEmpty ? tried : tried.subtracting(tasksAvoidedByAll(record, view))
        return plan.all.subtracting(avoided).fitting(memory: memory, in: plan)
    }

    /// Returns the tasks that have failed on a node, and those whose inputs it cannot get.
    private func avoidedTasks(of node: NodeID, _ view: PeerView) -> TaskSet {
        failures.avoided(by: node).union(view.tasksOutOfReach(of: node, in: plan))
    }

    /// Returns the live nodes that could run every task, whether or not they are connected to this one.
    func ableNodes(_ record: ReplicatedRecord, _ view: PeerView) -> [NodeID] {
        view.peers.filter { peer in
            view.isAlive(peer.id) && peer.hasRoom && peer.slots > 0
                && peer.fingerprint == record.header.termState.fingerprint
                && plan.largestMemory <= peer.memory && plan.canRun(on: peer)
        }.map(\.id)
    }

    /// Returns the nodes behind slow links, if other nodes can do the job.
    func slowNodes(_ record: ReplicatedRecord, _ view: PeerView) -> [NodeID] {
        guard !view.linkRates.slow.isEmpty else { return [] }
        let near = view.withoutSlowNodes(ableNodes(record, view).filter(view.isConnected), for: plan)
        return near.isEmpty ? [] : workers(record, view).filter { view.isSlow($0) && !near.contains($0) }
    }

    func findMissingLink(_ record: ReplicatedRecord, _ view: PeerView) -> JobReason {
        guard view.hasNetworkFaults, !claims.open.isEmpty || lacksInputs else { return .none }
        let able = ableNodes(record, view)
        guard let node = able.first, !able.contains(where: view.isConnected) else {
            let provider = plan.inputProviders.first { view.isAlive($0) && !view.isConnected($0) }
            guard let provider, lacksInputs else { return .none }
            return .noLink(between: view.me, and: provider)
        }
        return .noLink(between: view.me, and: node)
    }

    /// Returns the tasks that all eligible nodes should avoid. One of them has to try again regardless.
    private func tasksAvoidedByAll(_ record: ReplicatedRecord, _ view: PeerView) -> TaskSet {
        eligibleNodes(record, view).map { avoidedTasks(of: $0, view) }
            .reduce(nil as TaskSet?) { $0?.intersection($1) ?? $1 } ?? TaskSet()
    }

    /// Returns the nodes that could try a task. A node without enough disk space or memory claims nothing, so
    /// no task waits for its attempt.
    func eligibleNodes(_ record: ReplicatedRecord, _ view: PeerView) -> [NodeID] {
        let eligibleNodes = workers(record, view).filter { view[$0]?.hasRoom == true }
        let large = eligibleNodes.filter { plan.largestMemory <= view[$0]?.memory ?? 0 }
        return large.isEmpty ? eligibleNodes : large
    }

    /// Returns the nodes among `willing` that provide inputs.
    func providersAmong(_ eligibleNodes: [NodeID]) -> [NodeID] {
        eligibleNodes.filter(plan.inputProviders.contains)
    }
}
