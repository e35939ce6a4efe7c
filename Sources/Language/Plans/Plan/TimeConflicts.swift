// Refuses combinations of the options of time whose result would not be what they say (Expressions.md,
// Order). Stored plans are not checked again.

extension MosaicPlan {
    /// - Throws: `PlanError` with a remedy.
    func checkTimeConflicts() throws {
        guard let time = rules.time, hasTimeFormulas else { return }
        let times = Set(scenes.compactMap(\.acquired))
        for bracket in timeline.brackets { try check(bracket, against: time, times) }
        for index in indices {
            guard let formula = index.formula.overTime else { continue }
            try checkColumns(of: formula, time, times)
            if mosaicCount > 1 { try checkPeriods(of: formula, called: index.name, time, times) }
        }
        guard let each = time.each, mosaicCount > 1, indices.allSatisfy(\.ignoresPeriod) else { return }
        let other = each.overYears.map {
            ", or use `each=\($0.rawValue)` to compare the same part of each year"
        }
        throw PlanError(
            "every statistic has a bracket, so `each=\(each.rawValue)` would repeat one result "
                + "under the name "
                + "of each period; leave out `each`\(other ?? "")")
    }

    /// A short step belongs to a bracket by its centre. That is too coarse for a year, and for a step that
    /// is longer than the bracket.
    private func check(_ bracket: DateRange, against time: TimeRules, _ times: Set<Double>) throws {
        guard let rule = time.steps, rule != .date, !bracket.isWhole(rule) else { return }
        let steps = time.steps(from: times.min() ?? .nan, to: times.max() ?? .nan)
        let isCut = steps.contains { step in
            let whole = DateRange(from: step.covered.lowerBound, to: step.covered.upperBound - 1)
            let isInside =
                bracket.contains(step.covered.lowerBound) && bracket.contains(step.covered.upperBound - 1)
            return bracket.overlaps(whole) && !isInside
        }
        let days = ((bracket.end ?? .infinity) - (bracket.start ?? -.infinity)) / 86_400
        guard isCut, rule == .year || days + 3 < Double(rule.days) else { return }
        throw PlanError(
            "the bracket [\(bracket.text)] cuts a step, which has one value for the whole \(rule.title); use "
                + "`step=\(bracket.isWhole(.month) ? "month" : "date")`, or select the season with `months`")
    }

    private func checkColumns(of formula: TimeFormula, _ time: TimeRules, _ times: Set<Double>) throws {
        let periods = Set(formula.columnPeriods).sorted { $0.name < $1.name }
        guard let first = periods.first else { return }
        guard time.each == nil else {
            throw PlanError(
                "the model takes columns of fixed periods, such as \(first.name), "
                    + "and gives one result; leave out `each`"
            )
        }
        let dates =
            time.steps == nil
            ? Array(times) : time.steps(from: times.min() ?? .nan, to: times.max() ?? .nan).map(\.centre)
        guard let empty = periods.first(where: { !dates.contains(where: $0.contains) }) else { return }
        throw PlanError(
            "the model takes a column of \(empty.name), and the job has no date then; add such scenes, or "
                + "write the arguments for other dates between the model's parentheses")
    }

    private func checkPeriods(
        of formula: TimeFormula, called name: String, _ time: TimeRules, _ times: Set<Double>
    ) throws {
        guard let each = time.each else { return }
        var hasWindow = false
        for case .along(let window, let dates) in formula.nodes.map(\.operation) {
            hasWindow = true
            guard dates == [nil], window.lag != 0 || window.length > 1, maxDates <= max(1, abs(window.lag))
            else { continue }
            throw PlanError(
                "in \(name), lag and moving stay within the `months` of one \(each.title), which has too few "
                    + "dates for them; use `step=\(each.rawValue)` to count whole periods, "
                    + "or leave out `each`"
            )
        }
        guard time.step == nil, time.fill != nil, !hasWindow,
            Set(times.map(time.period(at:))).count < Set(Overpasses(scenes).numbers).count
        else { return }
        for part in formula.statistics
        where formula.nodes[part.node].statisticOfPeriod(in: formula).map({ $0 != rules.select.statistic })
            == true
        {
            throw PlanError(
                "\(part.text) would see a single value, because `fill` first reduces each \(each.title) by "
                    + "`select=\(rules.select)`; use `step=\(each.days > 20 ? "10-days" : "date")`, "
                    + "or leave out `fill`"
            )
        }
    }

    /// Warns of a reference that has all seasons, where each result has only one.
    public var referenceWarning: JobWarning? {
        guard let time = rules.time, let each = time.each, !each.joinsYears, mosaicCount > 1 else {
            return nil
        }
        let names = Set(indices.flatMap { BandWords.all(in: $0.formulaText) })
        if let constant = indices.first(where: { $0.ignoresPeriod && !names.contains($0.name) }) {
            return JobWarning(
                .time,
                "\(constant.name) is the same for all periods of `each`, "
                    + "because each of its statistics has a bracket"
            )
        }
        guard let rule = each.overYears, time.months?.months.count != 1,
            let bracket = timeline.brackets.first(where: time.coversYear)
        else { return nil }
        return JobWarning(
            .time,
            "the bracket [\(bracket.text)] has all seasons, whichever period of `each` is computed; "
                + "to compare "
                + "with the same part of those years, use `each=\(rule.rawValue)` and a bracket on both sides"
        )
    }
}

extension SpectralIndex {
    fileprivate var ignoresPeriod: Bool {
        formula.overTime.map { !$0.seesPeriod && $0.recurringBrackets == nil } ?? false
    }
}

extension TimeNode {
    /// Returns the statistic that it computes over the mosaic's period, if it does so.
    fileprivate func statisticOfPeriod(in formula: TimeFormula) -> Statistic? {
        if case .reduce(let rule, .period) = operation { return rule.statistic }
        guard case .percentile(let percent) = operation,
            formula.nodes[operands[0]].operation == .sort(.period)
        else { return nil }
        return percent == 50 ? .median : .percentile(percent)
    }
}

extension PeriodRule {
    /// The rule that joins the same period of all years, where there is one.
    fileprivate var overYears: PeriodRule? {
        switch self {
        case .month: .monthOfYear
        case .tenDays, .span: .spanOfYear(days)
        case .date, .season, .year, .monthOfYear, .spanOfYear: nil
        }
    }
}
