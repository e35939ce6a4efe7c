// What a plan knows of its dates, and the checks that need its scenes (Time.md).

/// A period that an expression names, and how many dates of the job it holds.
public struct BracketCount: Codable, Hashable, Sendable {
    public let period: String
    public let dates: Int
}

/// A plan's formulas over time with its dates.
public struct PlanOverTime: Sendable {
    /// Working memory of a thread, and steps of arithmetic for a pixel, at most.
    public static let maxBytes = 64 << 20
    public static let maxCost = 5_000_000

    public let graph: TimeGraph
    private let timeline: Timeline
    /// For each scene its pass, at the time of the earliest scene of that.
    private let passes: [(number: Int, pass: TimeEvaluator.Pass)]

    /// nil for a plan whose formulas are those of single scenes.
    public init?(_ plan: MosaicPlan) {
        let formulas = plan.indices.map(\.formula)
        guard let graph = TimeGraph(formulas, counting: plan.rules.provenance) else { return nil }
        let (numbers, scenes) = (Overpasses(plan.scenes).numbers, plan.scenes)
        let times = Dictionary(grouping: scenes.indices) { numbers[$0] }.mapValues { members in
            members.compactMap { scenes[$0].acquired }.min()
        }
        self.graph = graph
        timeline = plan.timeline
        passes = zip(numbers, scenes).map { number, scene in
            (number, TimeEvaluator.Pass(time: times[number] ?? nil, cloudCover: scene.cloudCover))
        }
    }

    /// - Parameter scenes: one of each pass, in plan order.
    public func evaluator(for scenes: [Int], period: String?) -> TimeEvaluator {
        TimeEvaluator(graph, on: timeline, passes: scenes.map { passes[$0].pass }, period: period)
    }

    /// That of the plan's task with the most scenes; nil without tasks.
    public func largest(of plan: MosaicPlan) -> TimeEvaluator? {
        guard let task = plan.tasks.max(by: { $0.scenes.count < $1.scenes.count }) else { return nil }
        return evaluator(of: task)
    }

    fileprivate func evaluator(of task: MosaicTask) -> TimeEvaluator {
        var seen: Set<Int> = []
        return evaluator(
            for: task.scenes.filter { seen.insert(passes[$0].number).inserted }, period: task.period)
    }
}

extension MosaicPlan {
    /// Which dates its outputs look at.
    public var timeline: Timeline {
        Timeline(
            rules.time ?? TimeRules(), formulas: indices.map(\.formula), times: scenes.compactMap(\.acquired))
    }

    /// The periods that its expressions name.
    public var brackets: [BracketCount] {
        let (timeline, numbers) = (timeline, Overpasses(scenes).numbers)
        return timeline.brackets.map { bracket in
            let inside = scenes.indices.filter {
                scenes[$0].acquired.map { timeline.holds($0, in: bracket) } == true
            }
            return BracketCount(period: bracket.text, dates: Set(inside.map { numbers[$0] }).count)
        }
    }

    /// The most dates, or steps, that a pixel of one of its mosaics can have.
    public var maxDates: Int {
        let numbers = Overpasses(scenes).numbers
        let dates = tasks.map { Set($0.scenes.map { numbers[$0] }).count }.max() ?? 1
        guard rules.time?.step != nil, rules.select != .count else { return dates }
        let timeline = timeline
        return (periods?.map(\.name) ?? [nil]).map { timeline.steps(for: $0).count }.max() ?? 1
    }

    /// - Throws: `PlanError` for a scene without the date that a formula needs, a period without scenes, and
    ///   formulas that would take absurd time or memory.
    public func checkTime() throws {
        if usesDates, let scene = scenes.first(where: { $0.acquired.flatMap(CivilDate.init) == nil }) {
            throw PlanError(
                "the job depends on dates, and scene \(scene.id) has no acquisition date; remove it, or put "
                    + "its STAC item beside it")
        }
        if isOverTime, let empty = brackets.first(where: { $0.dates == 0 }), rules.time?.fill == nil {
            let hint = rules.time?.step == nil ? "" : " (a step lies at its middle)"
            throw PlanError(
                "the period [\(empty.period)] holds no date of the job\(hint); choose another, or widen "
                    + "`datetime` and `months`")
        }
        try checkCost()
    }

    /// - Throws: `PlanError` for formulas that would take absurd time or memory.
    func checkCost() throws {
        guard let formulas = PlanOverTime(self) else { return }
        // Periods differ in what their statistics see; each has a deepest task.
        let deepest = Dictionary(tasks.map { ($0.period, $0) }) {
            $0.scenes.count < $1.scenes.count ? $1 : $0
        }
        for evaluator in deepest.values.sorted(by: { $0.number < $1.number }).lazy.map(formulas.evaluator) {
            guard evaluator.senValues <= TimeGraph.maxSenValues else {
                throw PlanError(
                    "sen compares all pairs of \(evaluator.senValues) dates, and takes at most "
                        + "\(TimeGraph.maxSenValues); add `step=month` or `step=year`, or use slope")
            }
            guard evaluator.bytes <= PlanOverTime.maxBytes, evaluator.cost <= PlanOverTime.maxCost else {
                throw PlanError(
                    "the expressions would take \(evaluator.cost) steps for each pixel and "
                        + "\(evaluator.bytes >> 20) MiB for each thread, and the limits are "
                        + "\(PlanOverTime.maxCost) and \(PlanOverTime.maxBytes >> 20); simplify them, or add "
                        + "`step=month`")
            }
        }
    }

    /// What its user should know of a trend; nil where all is well.
    public var trendWarning: JobWarning? {
        let hasTrend = indices.contains {
            if case .overTime(let own) = $0.formula { own.uses([.slope, .sen]) } else { false }
        }
        let times = scenes.compactMap(\.acquired)
        guard hasTrend, rules.time?.step != .year, [nil, .monthOfYear].contains(rules.time?.each),
            (times.max() ?? 0) - (times.min() ?? 0) > 366 * 86_400
        else { return nil }
        return JobWarning(
            .time,
            "seasons enter a slope over several years, and can turn its sign; add `step=year` and the "
                + "`months` of one season")
    }

    /// The plan of what single scenes give its formulas over time: the first input of each index, or all.
    public func observed(allInputs: Bool = false) -> MosaicPlan {
        guard let graph = TimeGraph(indices.map(\.formula)) else { return self }
        var plan = self
        (plan.rules.select, plan.rules.guide, plan.rules.time) = (.first, nil, nil)
        guard !allInputs else {
            plan.indices = graph.inputs.map { indices[0].showing($0) }
            return plan
        }
        plan.indices = zip(indices, graph.outputs).map { index, output in
            var shown = index.showing(graph.inputs[output.inputs[0]])
            if index.isTrueColour { shown.formula = .reflectance(["red", "green", "blue"]) }
            return shown
        }
        return plan
    }

    /// The plan whose outputs are the statistics that its expressions name, each once; nil without any.
    public var statistics: MosaicPlan? {
        var (plan, seen) = (self, Set<String>())
        plan.indices = indices.flatMap { index -> [SpectralIndex] in
            guard case .overTime(let whole) = index.formula else { return [] }
            return whole.statistics.filter { seen.insert($0.text).inserted }.map { part in
                var (own, formula) = (index, whole)
                formula.results = [part.node]
                (own.name, own.formula) = (part.text, .overTime(formula))
                return own
            }
        }
        return plan.indices.isEmpty ? nil : plan
    }
}

extension SpectralIndex {
    fileprivate func showing(_ input: TimeInput) -> SpectralIndex {
        let name = BuiltInIndex.of(input.formula)?.name ?? input.formula.bands.joined(separator: "/")
        return SpectralIndex(
            name: name, title: name, formula: input.formula, formulaText: name, range: range,
            basicColormap: .grey, canMaskSnow: input.canMaskSnow)
    }
}
