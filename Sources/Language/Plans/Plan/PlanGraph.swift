/// What the graphs of a plan's tasks have in common: its choices, its passes, and which dates each output
/// looks at.
public struct PlanGraph: Sendable {
    /// Working memory of a thread, and steps of arithmetic for a pixel, at most.
    public static let maxBytes = 64 << 20
    public static let maxCost = 5_000_000

    /// When a scene counts: at the time of the earliest scene of its pass.
    private struct Moment: Sendable {
        let time: Double
        let step: TimeStep?
        let period: String?
    }

    public let choices: SceneChoices
    /// nil where no output counts passes.
    let passes: Overpasses?
    private let plan: MosaicPlan
    private let moments: [Moment]
    /// The dates that outputs look at, as if each were alone in its job; and the scenes that it would have.
    private let scopes: [(timeline: Timeline, needs: [Bool])]
    /// For each index its place in `scopes`.
    private let scopeNumbers: [Int]
    /// The first scene of each pass in plan order.
    private let firstScenes: [Int: Int]

    public init(_ plan: MosaicPlan) {
        self.plan = plan
        (choices, passes) = (plan.choices, plan.overpasses)
        let (rules, times) = (plan.rules.time ?? TimeRules(), plan.scenes.map { $0.acquired ?? .nan })
        let numbers = passes?.numbers ?? Array(times.indices)
        firstScenes = Dictionary(zip(numbers, numbers.indices), uniquingKeysWith: min)
        let ofPass = Dictionary(zip(numbers, times), uniquingKeysWith: min).mapValues { time in
            let step = rules.step(at: time)
            return Moment(time: time, step: step, period: step?.period ?? rules.period(at: time))
        }
        moments = numbers.compactMap { ofPass[$0] }
        var (known, scopes) = ([Timeline.View](), [(timeline: Timeline, needs: [Bool])]())
        scopeNumbers = plan.indices.map { index in
            let own = Timeline(rules, formulas: [index.formula])
            let number = known.place(adding: own.view)
            guard number == scopes.count else { return number }
            let needs = times.map { own.seesPeriod || own.needs($0) }
            let seen = zip(times, needs).filter { $1 && !$0.isNaN }.map(\.0)
            scopes.append((Timeline(rules, formulas: [index.formula], times: seen), needs))
            return number
        }
        self.scopes = scopes
    }

    /// - Parameter isRead: whether a scene of the task touches the blocks at hand.
    public func graph(
        of task: MosaicTask, _ shortcuts: Shortcuts = .all, isRead: (Int) -> Bool = { _ in true }
    ) -> TaskGraph {
        let stepsOfScopes = scopes.map { Set($0.timeline.steps(for: task.period)) }
        let scenes = scenes(of: task, stepsOfScopes)
        let isWarped = TaskDepth.isDeep(task.scenes) && plan.isWarped(task)
        let hasStepStrips = hasStepStrips(task)
        let views = zip(plan.indices, scopeNumbers).map { index, scope in
            // Strips show only in warped values. Elsewhere outputs of different dates share their inputs.
            let count = isWarped ? scenes.count { $0.row.scopes.contains(scope) } : task.scenes.count
            return (scope, TaskDepth.stripRows(scenes: plan.hasStrips(index) && !hasStepStrips ? count : 0))
        }
        let graph = OutputGraph(plan.indices, plan.rules, choices, views: views)
        guard plan.rules.time?.steps != nil else {
            return TaskGraph(graph, scenes: scenes.filter { isRead($0.number) }, shortcuts)
        }
        let members = Dictionary(grouping: scenes) { moments[$0.number].step }
        let all = Set(stepsOfScopes.joined()).union(members.keys.compactMap(\.self)).sorted {
            $0.start < $1.start
        }
        let steps = all.enumerated().map { place, step in
            let own = members[step] ?? []
            let row = SeriesRow(
                time: step.middle, place: place + 1, isInPeriod: step.period == task.period,
                scopes: scopes.indices.filter {
                    stepsOfScopes[$0].contains(step) || own.first?.row.scopes.contains($0) == true
                }, step: step)
            let strips = TaskDepth.stripRows(scenes: plan.rules.select.hasStrips ? own.count : 0)
            return (row, own.filter { isRead($0.number) }, hasStepStrips ? strips : nil)
        }
        return TaskGraph(graph, steps: steps, shortcuts)
    }

    /// Whether each step has the strips that a mosaic of its scenes alone would have, so that it has the same
    /// bits in all periods.
    func hasStepStrips(_ task: MosaicTask) -> Bool {
        guard let time = plan.rules.time, time.each != nil, time.steps != nil else { return false }
        let isShared = time.fill != nil || task.scenes.contains { moments[$0].period != task.period }
        return time.step == nil || isShared && !plan.isWarped(task)
    }

    /// Whether some output does not look at all scenes of a task.
    func isSelective(_ task: MosaicTask) -> Bool {
        guard task.period != nil || scopes.contains(where: { !$0.timeline.seesPeriod }) else { return false }
        let steps = scopes.map { Set($0.timeline.steps(for: task.period)) }
        return task.scenes.contains { scene in
            scopes.indices.contains { !sees($0, scene, in: task.period, steps[$0]) }
        }
    }

    /// The places of a task's scenes, in the order in which they count within their passes.
    func passOrder(of task: MosaicTask) -> [Int] {
        guard plan.rules.keepsOrder == true, let passes else { return Array(task.scenes.indices) }
        let crs = plan.grid(of: task).crs
        let firsts = task.scenes.map { firstScenes[passes.numbers[$0]] ?? $0 }
        let keys = task.scenes.map { Overpasses.key(of: plan.scenes[$0], in: crs) }
        return task.scenes.indices.sorted {
            firsts[$0] == firsts[$1] ? keys[$0] < keys[$1] : firsts[$0] < firsts[$1]
        }
    }

    private func scenes(of task: MosaicTask, _ steps: [Set<TimeStep>]) -> [TaskScene] {
        passOrder(of: task).compactMap { place in
            let number = task.scenes[place]
            let row = SeriesRow(
                time: moments[number].time, place: place + 1,
                cloudCover: plan.scenes[number].cloudCover ?? 100,
                isInPeriod: task.period == nil || moments[number].period == task.period,
                scopes: scopes.indices.filter { sees($0, number, in: task.period, steps[$0]) })
            return row.scopes.isEmpty
                ? nil : TaskScene(number: number, pass: passes?.numbers[number] ?? number, row: row)
        }
    }

    /// - Parameter steps: those of the scope that decide the period.
    private func sees(_ scope: Int, _ scene: Int, in period: String?, _ steps: Set<TimeStep>) -> Bool {
        let (timeline, needs) = scopes[scope]
        guard period != nil, needs[scene] else { return needs[scene] }
        if let step = moments[scene].step { return steps.contains(step) }
        return timeline.view.hasWindows
            || timeline.view.selects(isInPeriod: moments[scene].period == period) {
                $0.contains(plan.scenes[scene].acquired ?? .nan)
            }
    }
}
