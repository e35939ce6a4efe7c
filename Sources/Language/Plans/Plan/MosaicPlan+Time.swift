public import Basics
public import Requests

// Counts the dates of a plan, and checks its formulas over time against its scenes (Expressions.md).

/// A date selector in square brackets, as in `ndvi[2024]`, and the number of acquisitions that it selects.
public struct BracketCount: Codable, Hashable, Sendable {
    public let period: String
    public let dates: Int
}

extension MosaicPlan {
    /// The dates that the outputs use.
    public var timeline: Timeline {
        Timeline(
            rules.time ?? TimeRules(), formulas: layers.map(\.formula), times: scenes.compactMap(\.acquired))
    }

    /// The date selectors in the plan's expressions.
    public var brackets: [BracketCount] {
        let timeline = timeline
        let passNumbers = Overpasses(scenes).numbers
        return timeline.brackets.map { bracket in
            let inside = scenes.indices.filter {
                scenes[$0].acquired.map { timeline.holds($0, in: bracket) } == true
            }
            return BracketCount(period: bracket.text, dates: Set(inside.map { passNumbers[$0] }).count)
        }
    }

    /// The most dates, or resampling periods (steps), that a pixel of one of its mosaics can have.
    public var maxDates: Int {
        let passNumbers = Overpasses(scenes).numbers
        let dates = tasks.map { Set($0.scenes.map { passNumbers[$0] }).count }.max() ?? 1
        guard rules.time?.step != nil, rules.select != .count else { return dates }
        let timeline = timeline
        return (0..<mosaicCount).map { timeline.steps(for: period(ofMosaic: $0)?.name).count }.max() ?? 1
    }

    /// - Throws: `PlanError` for a scene without the date that a formula needs, a period without scenes, and
    ///   formulas that would take absurd time or memory.
    public func checkTime() throws {
        if usesDates, let scene = scenes.first(where: { $0.acquired.flatMap(CivilDate.init) == nil }) {
            throw PlanError(
                "the job depends on dates, and scene \(scene.id) has no acquisition date; "
                    + "\(Scene.dateAdvice(after: scene.warnings)), or remove it" + FormulaNames.inspectHint)
        }
        try checkTimeConflicts()
        if hasTimeFormulas, let empty = brackets.first(where: { $0.dates == 0 }), rules.time?.fill == nil {
            let hint = rules.time?.step == nil ? "" : " (a time step is dated at its midpoint)"
            throw PlanError(
                "the period [\(empty.period)] contains none of the job's dates\(hint); choose another "
                    + "period, or widen `datetime` and `months`"
            )
        }
        try checkCost()
    }

    /// - Throws: `PlanError` for formulas that would take absurd time or memory.
    func checkCost() throws {
        var timed = self
        timed.layers.removeAll { !$0.isOverTime }
        guard !timed.layers.isEmpty else { return }
        let graph = PlanGraph(timed)
        // Statistics use different dates in each period, so check each period's task with the most scenes.
        let deepest = Dictionary(tasks.map { ($0.period, $0) }) {
            $0.scenes.count < $1.scenes.count ? $1 : $0
        }
        for task in deepest.values.sorted(by: { $0.number < $1.number }) {
            let subgraphs = graph.graph(of: task, []).subgraphs
            for (statistic, dates, _) in subgraphs.flatMap(\.statistics) where dates > statistic.maxValues {
                throw PlanError(
                    "\(statistic.name) compares all pairs of \(dates) dates, but supports at most "
                        + "\(statistic.maxValues); add `step=month` or `step=year`, or use slope"
                )
            }
            let bytes = subgraphs.map(\.bytes).max() ?? 0
            let cost = subgraphs.map(\.cost).reduce(0, +)
            guard bytes <= PlanGraph.maxBytes, cost <= PlanGraph.maxCost else {
                throw PlanError(
                    "the expressions would take \(cost) operations for each pixel and \(bytes >> 20) MiB for "
                        + "each thread, but the limits are \(PlanGraph.maxCost) operations and "
                        + "\(PlanGraph.maxBytes >> 20) MiB; simplify them, or add `step=month`"
                )
            }
        }
    }

    /// Warns if seasonality may distort a trend over several years.
    public var trendWarning: JobWarning? {
        let hasTrend = layers.contains { $0.formula.overTime?.hasTrend == true }
        let times = scenes.compactMap(\.acquired)
        guard hasTrend, rules.time?.step != .year, rules.time?.each?.poolsYears ?? true,
            (times.max() ?? 0) - (times.min() ?? 0) > 366 * 86_400,
            // Dates of a single calendar month, such as those of yearly results, have no seasonal cycle.
            Set(times.compactMap { CivilDate(secondsSince1970: $0)?.month }).count > 1
        else { return nil }
        return JobWarning(
            .time,
            "seasonal variation affects a slope over several years, and can reverse its sign; add "
                + "`step=year`, and select one season with `months`")
    }

    /// Returns a plan whose outputs are the per-scene inputs of the formulas over time: the first of each, or
    /// all.
    public func withSceneInputsAsOutputs(allInputs: Bool = false) -> MosaicPlan {
        guard hasTimeFormulas else { return self }
        var plan = self
        plan.rules.select = .first
        plan.rules.guide = nil
        plan.rules.time = nil
        guard !allInputs else {
            var seen: Set<TimeInput> = []
            plan.layers = layers.flatMap { layer in
                layer.formula.overTime?.inputs.map(outputLayer) ?? [layer]
            }
            .filter { !$0.formula.isCover }
            .filter { seen.insert(TimeInput(formula: $0.formula, canMaskSnow: $0.canMaskSnow)).inserted }
            return plan
        }
        plan.layers = layers.map { layer in
            guard let formula = layer.formula.overTime else { return layer }
            var shown = outputLayer(formula.inputs[0])
            if layer.isTrueColour, layer.channels == nil {
                shown.formula = .reflectance(["red", "green", "blue"])
            }
            return shown
        }
        return plan
    }

    /// A plan with one output for each distinct statistic in the expressions, or nil if they have none.
    public var statistics: MosaicPlan? {
        var plan = self
        var seen = Set<String>()
        plan.layers = layers.flatMap { layer -> [OutputLayer] in
            guard case .overTime(let whole) = layer.formula else { return [] }
            return whole.statistics.filter { seen.insert($0.text).inserted }.map { part in
                var output = layer
                var formula = whole
                formula.results = [part.node]
                output.name = part.text
                output.formula = .overTime(formula)
                return output
            }
        }
        return plan.layers.isEmpty ? nil : plan
    }

    private func outputLayer(_ input: TimeInput) -> OutputLayer {
        let customIndex = layers.first {
            $0.isOwnIndex == true
                && ($0.formula.overTime?.inputs.last?.formula ?? $0.formula) == input.formula
        }
        let name =
            BuiltInIndex.of(input.formula)?.name ?? customIndex?.name
            ?? input.formula.bands.joined(separator: "/")
        return OutputLayer(
            name: name, title: name, formula: input.formula, formulaText: name, range: layers[0].range,
            basicColormap: .grey, canMaskSnow: input.canMaskSnow)
    }
}
