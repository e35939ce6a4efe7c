// In work stealing, a busy node (victim) gives an idle one (thief) the last half of its queue, so that both
// keep contiguous ranges. If only one has the inputs, tasks are chosen to minimise transfers. A steal must
// save twice the time that it costs (Stealing.md, What a victim gives).

/// The victim's side of a steal.
public enum Victim {
    /// A steal must save this many times its price, because the predictions are rough.
    static let gainFactor = 2.0

    /// The victim's current work.
    public struct Load: Sendable {
        /// The tasks that have not started.
        public var queue: TaskSet
        /// The predicted cost that is left of the running ones.
        public var runningCost: Double
        /// The number of tasks that the victim runs at a time.
        public var slots: Int
        /// The victim's measured speed.
        public var model: CostModel
        /// Whether the victim's link is saturated by providing scenes or fetching results.
        public var isSaturated: Bool
        let node: NodeID
        /// The victim assembles the outputs, so a thief has to send its results back.
        public var assemblesHere = false
        /// The tasks whose blocks the victim has downloaded or is downloading.
        var started = TaskSet()

        public init(
            of node: NodeID, queue: TaskSet, runningCost: Double, slots: Int, model: CostModel,
            isSaturated: Bool
        ) {
            self.node = node
            self.queue = queue
            self.runningCost = runningCost
            self.slots = slots
            self.model = model
            self.isSaturated = isSaturated
        }
    }

    /// Returns the predicted remaining cost of a task that has run for `span` at `rate` seconds per unit. It
    /// is at least a tenth of `cost`, since the true remainder is unknown.
    static func left(of cost: Double, after span: Span, _ rate: Double) -> Double {
        max(cost - span.seconds / max(1e-12, rate), cost * 0.1)
    }

    /// Returns the tasks for the thief, or none if the steal does not pay. `link` is the victim's
    /// measurement, and the thief's own bandwidth takes precedence.
    public static func give(
        _ ask: AskForWork, to thief: NodeID, from load: Load, of plan: JobPlan, over link: LinkMeasure
    )
        -> TaskSet
    {
        guard !load.isSaturated, !load.queue.isEmpty else { return TaskSet() }
        // Each rate is the seconds that a unit of cost takes on all available slots of a node together.
        let victimRate = load.model.secondsPerCost / Double(max(1, load.slots))
        let thiefRate =
            (ask.secondsPerCost > 0 ? ask.secondsPerCost : load.model.secondsPerCost)
            / Double(max(1, ask.idleSlots))
        let secondsWithoutSteal = (plan.cost(load.queue) + load.runningCost) * victimRate
        var fitting = load.queue.fitting(memory: ask.memory, in: plan)
        // A slow thief gets only tasks that it finishes in under half of the victim's remaining time.
        if thiefRate > victimRate * SpeedProbe.slowFactor {
            fitting = TaskSet(fitting.tasks.filter { plan.cost($0) * thiefRate * 2 < secondsWithoutSteal })
        }
        guard !fitting.isEmpty else { return TaskSet() }
        // Half when both are equally fast; a slower thief gets less, so that both end together.
        let share = min(0.5, victimRate / (victimRate + thiefRate))
        let goal = (plan.cost(fitting) + load.runningCost) * share
        let stolen =
            plan.sharedBlocks?.wholeGroups(of: fitting, cost: goal, started: load.started) { plan.cost($0) }
            ?? choose(
                from: fitting, cost: goal, of: plan, remoteHere: plan.remoteTasks(of: load.node),
                remoteThere: ask.holdsInputs ? TaskSet() : plan.remoteTasks(of: thief))
        let there = WorkCost(of: stolen, on: thief, in: plan, readsAll: ask.holdsInputs)
        // Transfers that the victim would also need do not count as a cost of the steal.
        let moved = max(0, there.received - WorkCost(of: stolen, on: load.node, in: plan).received)
        // A speed that the thief has measured already includes the time to receive inputs.
        let work = ask.secondsPerCost > 0 || moved == 0 ? there.computing : there.working
        // If the victim alone would finish sooner than the thief, the steal only delays the job.
        let secondsWithSteal = max(
            secondsWithoutSteal - (there.computing - there.serving(by: load.node)) * victimRate,
            work * thiefRate)
        let bytes = moved + (moved > 0 || load.assemblesHere ? plan.resultBytes(stolen) : 0)
        var linkToThief = link
        if ask.bytesPerSecond > 0 { linkToThief.bytesPerSecond = ask.bytesPerSecond }
        let requiredGain = linkToThief.time(for: bytes) * gainFactor
        return Span.seconds(min(secondsWithoutSteal - secondsWithSteal, 1e9)) > requiredGain
            ? stolen : TaskSet()
    }

    /// Prefers the tasks whose inputs only the thief has, and avoids those whose inputs only the victim has.
    private static func choose(
        from queue: TaskSet, cost goal: Double, of plan: JobPlan, remoteHere: TaskSet, remoteThere: TaskSet
    ) -> TaskSet {
        let localToThief = queue.intersection(remoteHere).subtracting(remoteThere)
        guard localToThief.isEmpty else { return plan.lightest(of: localToThief, cost: goal) }
        let equal = queue.subtracting(remoteThere.subtracting(remoteHere))
        return equal.isEmpty ? plan.heaviest(of: queue, cost: goal) : plan.tail(of: equal, cost: goal)
    }
}

extension TaskSet {
    /// Returns the tasks that need no more than `memory` bytes.
    func fitting(memory: Int, in plan: JobPlan) -> TaskSet {
        guard memory < plan.largestMemory else { return self }
        return TaskSet(tasks.filter { plan.tasks[$0.index].memory <= memory })
    }
}
