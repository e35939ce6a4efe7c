import Basics
import Requests

/// Builds the execution plan (`TaskGraph`) of each task. It holds what all tasks of a plan share: the scene
/// selections, the satellite passes, and the dates that each output uses.
public final class PlanGraph: Sendable {
    /// The limits on working memory per thread, and on arithmetic operations per pixel.
    public static let maxBytes = 64 << 20
    public static let maxCost = ModelSignature.maxCost

    /// The effective time of a scene, which is the time of the earliest scene of its pass.
    private struct PassTime: Sendable {
        let time: Double
        let step: TimeStep?
        let period: String?
    }

    public let choices: SceneChoices
    /// The satellite passes, or nil if no output needs them.
    let passes: Overpasses?
    private let plan: MosaicPlan
    private let passTimes: [PassTime]
    /// A scope holds the dates and scenes that an output would use if it were the job's only output.
    private let scopes: [(timeline: Timeline, needsScene: [Bool])]
    /// The index in `scopes` of each output.
    private let scopeNumbers: [Int]
    /// The first scene of each pass in plan order.
    private let firstScenes: [Int: Int]

    public init(_ plan: MosaicPlan) {
        self.plan = plan
        choices = plan.choices
        passes = plan.overpasses
        let rules = plan.rules.time ?? TimeRules()
        let times = plan.scenes.map { $0.acquired ?? .nan }
        let numbers = passes?.numbers ?? Array(times.indices)
        firstScenes = Dictionary(zip(numbers, numbers.indices), uniquingKeysWith: min)
        let timesByPass = Dictionary(zip(numbers, times), uniquingKeysWith: min).mapValues { time in
            let step = rules.step(at: time)
            return PassTime(time: time, step: step, period: step?.period ?? rules.period(at: time))
        }
        passTimes = numbers.compactMap { timesByPass[$0] }
        var distinctViews = [Timeline.View]()
        var scopes = [(timeline: Timeline, needsScene: [Bool])]()
        scopeNumbers = plan.layers.map { layer in
            let timeline = Timeline(rules, formulas: [layer.formula])
            let number = distinctViews.index(adding: timeline.view)
            guard number == scopes.count else { return number }
            let needsScene = times.map { timeline.seesPeriod || timeline.needs($0) }
            let neededTimes = zip(times, needsScene).filter { $1 && !$0.isNaN }.map(\.0)
            scopes.append((Timeline(rules, formulas: [layer.formula], times: neededTimes), needsScene))
            return number
        }
        self.scopes = scopes
    }

    /// - Parameter isRead: whether a scene of the task touches the blocks that are being rendered.
    public func graph(
        of task: MosaicTask, _ shortcuts: Shortcuts = .all,
        reading isRead: (Int) -> Bool = { _ in true }
    ) -> TaskGraph {
        let stepsOfScopes = scopes.map { Set($0.timeline.steps(for: task.period)) }
        let scenes = scenes(of: task, stepsOfScopes)
        let isWarped = TaskDepth.isDeep(task.scenes) && plan.isWarped(task)
        let hasStepStrips = hasStepStrips(task)
        let views = zip(plan.layers, scopeNumbers).map { layer, scope in
            // Strip height affects only warped values. Otherwise outputs of different dates share their
            // inputs.
            let count = isWarped ? scenes.count { $0.row.scopes.contains(scope) } : task.scenes.count
            return (scope, TaskDepth.stripRows(scenes: plan.hasStrips(layer) && !hasStepStrips ? count : 0))
        }
        var graph = OutputGraph(plan.layers, plan.rules, choices, views: views)
        graph.bind(plan.rules.areaValues, in: task.period)
        guard plan.rules.time?.steps != nil else {
            return TaskGraph(graph, scenes: scenes.filter { isRead($0.number) }, shortcuts)
        }
        let scenesByStep = Dictionary(grouping: scenes) { passTimes[$0.number].step }
        let all = Set(stepsOfScopes.joined()).union(scenesByStep.keys.compactMap(\.self)).sorted {
            $0.start < $1.start
        }
        let steps = all.enumerated().map { index, step in
            let stepScenes = scenesByStep[step] ?? []
            let row = SeriesRow(
                time: step.middle, position: index + 1, isInPeriod: step.period == task.period,
                scopes: scopes.indices.filter {
                    stepsOfScopes[$0].contains(step) || stepScenes.first?.row.scopes.contains($0) == true
                }, step: step)
            let strips = TaskDepth.stripRows(scenes: plan.rules.select.hasStrips ? stepScenes.count : 0)
            return (row, stepScenes.filter { isRead($0.number) }, hasStepStrips ? strips : nil)
        }
        return TaskGraph(graph, steps: steps, shortcuts)
    }

    /// Returns whether each time step is read with the strip height that a mosaic of only its scenes would
    /// use. The step's values are then bit-identical in all periods.
    func hasStepStrips(_ task: MosaicTask) -> Bool {
        guard let time = plan.rules.time, time.each != nil, time.steps != nil else { return false }
        let isShared = time.fill != nil || task.scenes.contains { passTimes[$0].period != task.period }
        return time.step == nil || isShared && !plan.isWarped(task)
    }

    /// Returns whether some output uses only a subset of the task's scenes.
    func isSelective(_ task: MosaicTask) -> Bool {
        guard task.period != nil || scopes.contains(where: { !$0.timeline.seesPeriod }) else { return false }
        let steps = scopes.map { Set($0.timeline.steps(for: task.period)) }
        return task.scenes.contains { scene in
            scopes.indices.contains { !scopeUses($0, scene, in: task.period, steps[$0]) }
        }
    }

    /// Returns the indices of a task's scenes, ordered by precedence within their passes.
    func passOrder(of task: MosaicTask) -> [Int] {
        guard plan.rules.keepsOrder == true, let passes else { return Array(task.scenes.indices) }
        let crs = plan.grid(of: task).crs
        let passStarts = task.scenes.map { firstScenes[passes.numbers[$0]] ?? $0 }
        let keys = task.scenes.map { Overpasses.key(of: plan.scenes[$0], in: crs) }
        return task.scenes.indices.sorted {
            passStarts[$0] == passStarts[$1] ? keys[$0] < keys[$1] : passStarts[$0] < passStarts[$1]
        }
    }

    private func scenes(of task: MosaicTask, _ steps: [Set<TimeStep>]) -> [TaskScene] {
        passOrder(of: task).compactMap { index in
            let number = task.scenes[index]
            let row = SeriesRow(
                time: passTimes[number].time, position: index + 1,
                cloudCover: plan.scenes[number].cloudCover ?? 100,
                isInPeriod: task.period == nil || passTimes[number].period == task.period,
                scopes: scopes.indices.filter { scopeUses($0, number, in: task.period, steps[$0]) })
            return row.scopes.isEmpty
                ? nil : TaskScene(number: number, pass: passes?.numbers[number] ?? number, row: row)
        }
    }

    /// - Parameter steps: the scope's time steps that affect the period.
    private func scopeUses(_ scope: Int, _ scene: Int, in period: String?, _ steps: Set<TimeStep>) -> Bool {
        let (timeline, needsScene) = scopes[scope]
        guard period != nil, needsScene[scene] else { return needsScene[scene] }
        if let step = passTimes[scene].step { return steps.contains(step) }
        return timeline.view.hasWindows
            || timeline.view.selects(isInPeriod: passTimes[scene].period == period) {
                $0.contains(plan.scenes[scene].acquired ?? .nan)
            }
    }
}
