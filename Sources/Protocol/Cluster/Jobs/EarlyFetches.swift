/// Lets the future home nodes of one large file fetch results while the other tasks run, so that their links
/// are not idle until the last task has ended (ChildJobs.md, Fetching while tasks run).
///
/// Each result is ordered once. If an order or a transfer is lost, the assembly reads that result itself.
struct EarlyFetches: Sendable {
    /// The second transfer keeps a link busy while the next order is on its way. More would only compete
    /// with the assembly once that begins.
    static let maxPending = 2

    private struct Home {
        let node: NodeID
        let start: UInt64
        var ordered = TaskSet()
        var pending: [(task: TaskID, source: NodeID, since: Instant)] = []
    }

    /// The index of the partition.
    let partition: Int
    private var homes: [Home] = []

    /// Returns nil unless one partition needs most bytes of all results, because results are fetched whole.
    init?(_ plan: JobPlan) {
        let total = plan.partitions.reduce(0) { $0 + $1.bytes }
        guard
            let index = plan.partitions.firstIndex(where: { $0.tasks == plan.all && $0.bytes > total / 3 * 2 }
            )
        else { return nil }
        partition = index
    }

    func isHome(_ node: NodeID) -> Bool { homes.contains { $0.node == node } }

    /// Chooses two home nodes, and replaces those that can no longer assemble the partition.
    mutating func chooseHomes(of job: JobID, _ results: PlanResults, _ view: PeerView) {
        guard !view.hasNetworkFaults else {
            homes = []
            return
        }
        guard !homes.isEmpty || view.linkRates.limitTransfers else { return }
        let plan = results.plan
        let able = view.assemblers(with: plan.fingerprint, AssemblyNeed(memory: plan.assemblyMemory)).filter {
            let lacking = plan.resultBytes(plan.all.subtracting(results.blobLocations.held(by: $0.id)))
            return !view.isSlow($0.id) && plan.partitions[partition].bytes + lacking <= $0.freeBytes
        }
        homes.removeAll { home in !able.contains { $0.id == home.node && $0.start == home.start } }
        for peer in view.ranked(for: job) where homes.count < ReplicaSet.wanted && !isHome(peer.id) {
            // A node that has a result also has the plan, which it needs to store others.
            guard able.contains(peer), !results.blobLocations.held(by: peer.id).isEmpty else { continue }
            homes.append(Home(node: peer.id, start: peer.start))
        }
    }

    /// Returns the orders for the home nodes that have room for further transfers.
    mutating func orders(_ results: PlanResults, _ view: PeerView, now: Instant)
        -> [(order: JobMessage.Order, home: NodeID)]
    {
        guard !homes.isEmpty else { return [] }
        // Transfers would slow down the last tasks, and those that the assembly overtakes would be wasted.
        let slots = view.peers.reduce(0) { $0 + (view.isAlive($1.id) ? $1.slots : 0) }
        guard results.plan.count - results.available.count > slots else { return [] }
        let locations = results.blobLocations
        var orders: [(order: JobMessage.Order, home: NodeID)] = []
        for index in homes.indices {
            let home = homes[index].node
            let held = locations.held(by: home)
            homes[index].pending.removeAll {
                held.contains($0.task) || now - $0.since >= PlanResults.pullTime || !view.isAlive($0.source)
            }
            guard homes[index].pending.count < Self.maxPending else { continue }
            // A slow link is needed for the tasks behind it.
            var wanted = view.linkRates.slow.keys.reduce(results.available) {
                $0.subtracting(locations.held(by: $1))
            }.subtracting(held).subtracting(homes[index].ordered)
            // The two nodes begin at opposite ends, so that they do not share the link of one source.
            while homes[index].pending.count < Self.maxPending,
                let task = index == 0 ? wanted.first : wanted.isEmpty ? nil : TaskID(wanted.upper - 1)
            {
                wanted.remove(task)
                let sources = locations.nodesWithBlob(of: task).filter(view.isAlive)
                guard let digest = results.done[task],
                    let source = sources.first(where: { !isHome($0) }) ?? sources.first
                else { continue }
                homes[index].ordered.insert(task)
                homes[index].pending.append((task, source, now))
                let result = TaskResult(task: task, digest: digest)
                orders.append((.fetch(plan: results.plan.digest, result, from: source), home))
            }
        }
        return orders
    }
}
