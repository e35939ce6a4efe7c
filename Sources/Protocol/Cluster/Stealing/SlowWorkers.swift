/// Decides at the coordinator which tasks go to nodes behind slow links (Networks.md, Slow links).
///
/// Such a node gets no range and steals none. It gets one task for each idle slot, and only while the link
/// carries a task's data in half of the time that the task takes. All slow links are assumed to be one, as
/// between two sites. A backlog of results thus never builds up.
struct SlowWorkers: Sendable {
    private let plan: JobPlan
    /// The measured and the predicted sizes of the results that this node has computed.
    private var measuredBytes = 0
    private var predictedBytes = 0
    /// When the last result arrived, or else when the first slow node asked for work.
    private var lastResult: Instant?

    init(of plan: JobPlan) { self.plan = plan }

    /// Corrects the predicted sizes of results, which do not know how well the pixels compress.
    mutating func noteResult(of task: TaskID, bytes: Int) {
        guard plan.all.contains(task) else { return }
        measuredBytes += bytes
        predictedBytes += plan.resultBytes(TaskSet([task]))
    }

    /// Records that some task has just been finished.
    mutating func noteProgress() { lastResult = nil }

    /// Returns the tasks for a slow node: free ones, or else the last of the longest queue. The node starts
    /// them at once, so their present owner drops them.
    ///
    /// - Parameter slowNodes: all slow nodes that can work on the job, sorted.
    mutating func tasks(
        for node: NodeID, _ ask: AskForWork, among allowed: TaskSet, slowNodes: [NodeID], _ claims: Claims,
        _ model: CostModel, _ view: PeerView, now: Instant
    ) -> TaskSet {
        let since = lastResult ?? now
        lastResult = since
        guard let link = view.linkRates.slow[node], link.bytesPerSecond > 0 else { return TaskSet() }
        let free = claims.free.intersection(allowed)
        let pool = free.isEmpty ? longestQueue(claims, among: allowed, without: slowNodes) : free
        let tasks = TaskSet(
            pool.ranges.reversed().lazy.flatMap { ($0.lower..<$0.upper).reversed() }
                .prefix(ask.idleSlots).map { TaskID($0) })
        guard !tasks.isEmpty else { return tasks }
        // Tasks that wait for a server take far longer than predicted, which shows before the first one ends.
        let predicted = model.time(for: plan.cost(tasks) / Double(tasks.count))
        let duration = max(predicted, now - since)
        let share = predictedBytes > 0 ? Double(measuredBytes) / Double(predictedBytes) : 1
        let inputs = WorkCost(of: tasks, on: node, in: plan, readsAll: ask.holdsInputs).received
        let bytes = (Double(plan.resultBytes(tasks)) * share + Double(inputs)) / Double(tasks.count)
        let slots = slowNodes.filter { $0 <= node }.reduce(0) { $0 + (view[$1]?.slots ?? 1) }
        let transfer = link.roundTrip + link.time(for: Int(min(bytes * Double(slots), 1e15)))
        return transfer * Victim.gainFactor < duration ? tasks : TaskSet()
    }

    /// Returns the tasks that wait on the busiest node, unless another node is about to take them.
    private func longestQueue(_ claims: Claims, among allowed: TaskSet, without slowNodes: [NodeID])
        -> TaskSet
    {
        let queues = claims.nodes.filter { !slowNodes.contains($0.key) }.sorted { $0.key < $1.key }.map {
            let queued = $0.value.claimedTasks.subtracting(TaskSet($0.value.running.keys))
            return TaskSet(
                queued.intersection(claims.open).intersection(allowed).tasks.filter {
                    claims.claimants(of: $0).count == 1
                })
        }
        return queues.max { $0.count < $1.count } ?? TaskSet()
    }
}
