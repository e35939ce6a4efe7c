// What a plan knows of its dates, and the checks that need its scenes (Time.md).

/// A period that an expression names, and how many dates of the job it holds.
public struct BracketCount: Codable, Hashable, Sendable {
    public let period: String
    public let dates: Int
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
                    + "its STAC item beside it" + BandWords.pointer)
        }
        try checkTimeConflicts()
        if hasTimeFormulas, let empty = brackets.first(where: { $0.dates == 0 }), rules.time?.fill == nil {
            let hint = rules.time?.step == nil ? "" : " (a step lies at its middle)"
            throw PlanError(
                "the period [\(empty.period)] holds no date of the job\(hint); choose another, or widen "
                    + "`datetime` and `months`")
        }
        try checkCost()
    }

    /// - Throws: `PlanError` for formulas that would take absurd time or memory.
    func checkCost() throws {
        var timed = self
        timed.indices.removeAll { !$0.isOverTime }
        guard !timed.indices.isEmpty else { return }
        let graph = PlanGraph(timed)
        // Periods differ in what their statistics see; each has a deepest task.
        let deepest = Dictionary(tasks.map { ($0.period, $0) }) {
            $0.scenes.count < $1.scenes.count ? $1 : $0
        }
        for task in deepest.values.sorted(by: { $0.number < $1.number }) {
            let stages = graph.graph(of: task, []).stages
            for (statistic, dates, _) in stages.flatMap(\.statistics) where dates > statistic.maxValues {
                throw PlanError(
                    "\(statistic.name) compares all pairs of \(dates) dates, and takes at most "
                        + "\(statistic.maxValues); add `step=month` or `step=year`, or use slope")
            }
            let (bytes, cost) = (stages.map(\.bytes).max() ?? 0, stages.map(\.cost).reduce(0, +))
            guard bytes <= PlanGraph.maxBytes, cost <= PlanGraph.maxCost else {
                throw PlanError(
                    "the expressions would take \(cost) steps for each pixel and "
                        + "\(bytes >> 20) MiB for each thread, and the limits are "
                        + "\(PlanGraph.maxCost) and \(PlanGraph.maxBytes >> 20); simplify them, or add "
                        + "`step=month`")
            }
        }
    }

    /// What its user should know of a trend; nil where all is well.
    public var trendWarning: JobWarning? {
        let hasTrend = indices.contains { $0.formula.overTime?.hasTrend == true }
        let times = scenes.compactMap(\.acquired)
        guard hasTrend, rules.time?.step != .year, rules.time?.each?.joinsYears ?? true,
            (times.max() ?? 0) - (times.min() ?? 0) > 366 * 86_400
        else { return nil }
        return JobWarning(
            .time,
            "seasons enter a slope over several years, and can turn its sign; add `step=year` and the "
                + "`months` of one season")
    }

    /// The plan of what single scenes give its formulas over time: the first input of each index, or all.
    public func observed(allInputs: Bool = false) -> MosaicPlan {
        guard hasTimeFormulas else { return self }
        var plan = self
        (plan.rules.select, plan.rules.guide, plan.rules.time) = (.first, nil, nil)
        guard !allInputs else {
            var seen: Set<TimeInput> = []
            plan.indices = indices.flatMap { index in index.formula.overTime?.inputs.map(showing) ?? [index] }
                .filter { !$0.formula.isCover }
                .filter { seen.insert(TimeInput(formula: $0.formula, canMaskSnow: $0.canMaskSnow)).inserted }
            return plan
        }
        plan.indices = indices.map { index in
            guard let formula = index.formula.overTime else { return index }
            var shown = showing(formula.inputs[0])
            if index.isTrueColour, index.channels == nil {
                shown.formula = .reflectance(["red", "green", "blue"])
            }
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

    private func showing(_ input: TimeInput) -> SpectralIndex {
        let own = indices.first {
            $0.isOwnIndex == true
                && ($0.formula.overTime?.inputs.last?.formula ?? $0.formula) == input.formula
        }
        let name =
            BuiltInIndex.of(input.formula)?.name ?? own?.name ?? input.formula.bands.joined(separator: "/")
        return SpectralIndex(
            name: name, title: name, formula: input.formula, formulaText: name, range: indices[0].range,
            basicColormap: .grey, canMaskSnow: input.canMaskSnow)
    }
}
