public import Basics
import Requests

// Rejects combinations of time options that would give misleading results (Expressions.md, Order). A bracket
// is a date selector, as in `ndvi[2024]`, and a step is a resampling period. Stored plans are not checked
// again.

extension MosaicPlan {
    /// - Throws: `PlanError` with a remedy.
    func checkTimeConflicts() throws {
        guard let time = rules.time, hasTimeFormulas else { return }
        let times = Set(scenes.compactMap(\.acquired))
        for bracket in timeline.brackets { try check(bracket, against: time, times) }
        for layer in layers {
            guard let formula = layer.formula.overTime else { continue }
            try checkColumns(of: formula, time, times)
            if mosaicCount > 1 { try checkPeriods(of: formula, called: layer.name, time, times) }
        }
        guard let each = time.each, mosaicCount > 1, layers.allSatisfy(\.ignoresPeriod) else { return }
        let other = each.overYears.map {
            ", or use `each=\($0.rawValue)` to compare the same part of each year"
        }
        throw PlanError(
            "every statistic has its own period in brackets, so `each=\(each.rawValue)` would give the "
                + "same result for every period; leave out `each`\(other ?? "")"
        )
    }

    /// Checks a date selector (bracket) that cuts through time steps. A step is selected if its centre is in
    /// the bracket, which is too coarse for yearly steps and for steps longer than the bracket.
    private func check(_ bracket: DateRange, against time: TimeRules, _ times: Set<Double>) throws {
        guard let rule = time.steps, rule != .date, !bracket.isWhole(rule) else { return }
        let steps = time.steps(from: times.min() ?? .nan, to: times.max() ?? .nan)
        let cutsAStep = steps.contains { step in
            let whole = DateRange(from: step.covered.lowerBound, to: step.covered.upperBound - 1)
            let isInside =
                bracket.contains(step.covered.lowerBound) && bracket.contains(step.covered.upperBound - 1)
            return bracket.overlaps(whole) && !isInside
        }
        let days = ((bracket.end ?? .infinity) - (bracket.start ?? -.infinity)) / 86_400
        // The 3 days of tolerance keep a short month such as February from counting as less than a step.
        guard cutsAStep, rule == .year || days + 3 < Double(rule.days) else { return }
        throw PlanError(
            "the period [\(bracket.text)] covers only part of a \(rule.title), but the series is resampled "
                + "to one value per \(rule.title); use "
                + "`step=\(bracket.isWhole(.month) ? "month" : "date")`, or select the season with `months`"
        )
    }

    private func checkColumns(of formula: TimeFormula, _ time: TimeRules, _ times: Set<Double>) throws {
        let periods = Set(formula.columnPeriods).sorted { $0.name < $1.name }
        guard let first = periods.first else { return }
        guard time.each == nil else {
            throw PlanError(
                "the model takes inputs from fixed periods, such as \(first.name), and gives one result; "
                    + "leave out `each`"
            )
        }
        let dates =
            time.steps == nil
            ? Array(times) : time.steps(from: times.min() ?? .nan, to: times.max() ?? .nan).map(\.centre)
        guard let empty = periods.first(where: { !dates.contains(where: $0.contains) }) else { return }
        throw PlanError(
            "the model needs an input from \(empty.name), but the job has no scene in that period; add "
                + "scenes of that period, or call the model with explicit arguments for other dates"
        )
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
                "in \(name), the functions lag() and moving() have too few dates, because they use only the "
                    + "selected `months` of one \(each.title); use `step=\(each.rawValue)` to count whole "
                    + "periods, or leave out `each`"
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
                "\(part.text) would be computed from a single value, because `fill` first composites each "
                    + "\(each.title) with "
                    + "`select=\(rules.select)`; use `step=\(each.days > 20 ? "10-days" : "date")`, "
                    + "or leave out `fill`"
            )
        }
    }

    /// Warns if a formula compares statistics of one series, although each period has a single date.
    public var singleDateWarning: JobWarning? {
        guard rules.time?.each != nil, mosaicCount > 1 else { return nil }
        for layer in layers {
            guard let formula = layer.formula.overTime, formula.inputs.count == 1, formula.brackets.isEmpty,
                Set(formula.nodes.compactMap { $0.statisticOfPeriod(in: formula)?.name }).subtracting([
                    "count"
                ]).count > 1,
                let last = formula.statistics.last?.text, last.hasSuffix(")"), maxDates == 1
            else { continue }
            let years = scenes.compactMap(\.acquired).map { Timestamp.day($0).prefix(4) }
            return JobWarning(
                .time,
                "the statistics in \(layer.name) see a single date in each period of `each`; for a statistic "
                    + "of all dates, write \(last.dropLast())[\(years.min() ?? "")/\(years.max() ?? "")])")
        }
        return nil
    }

    /// Warns if an output is the same for all periods, or if each period is compared with a reference that
    /// spans all seasons.
    public var referenceWarning: JobWarning? {
        guard let time = rules.time, let each = time.each, !each.poolsYears, mosaicCount > 1 else {
            return nil
        }
        let names = Set(layers.flatMap { FormulaNames.all(in: $0.formulaText) })
        if let constant = layers.first(where: { $0.ignoresPeriod && !names.contains($0.name) }) {
            return JobWarning(
                .time,
                "\(constant.name) is the same for all periods of `each`, "
                    + "because each of its statistics has a fixed period in brackets"
            )
        }
        guard let rule = each.overYears, time.months?.months.count != 1,
            let bracket = timeline.brackets.first(where: time.coversYear)
        else { return nil }
        return JobWarning(
            .time,
            "the period [\(bracket.text)] includes all seasons, so every period of `each` is compared with "
                + "whole years; to compare each period with the same part of those years, use "
                + "`each=\(rule.rawValue)` and put a period in brackets on both sides of the comparison"
        )
    }
}

extension OutputLayer {
    fileprivate var ignoresPeriod: Bool {
        formula.overTime.map { !$0.seesPeriod && $0.recurringBrackets == nil } ?? false
    }
}

extension GraphNode {
    /// Returns the statistic that the node computes over the mosaic's period, if any.
    fileprivate func statisticOfPeriod(in formula: TimeFormula) -> Statistic? {
        if case .reduce(let rule, .period) = operation { return rule.statistic }
        guard case .percentile(let percent) = operation,
            formula.nodes[operands[0]].operation == .sort(.period)
        else { return nil }
        return percent == 50 ? .median : .percentile(percent)
    }
}

extension PeriodRule {
    /// The rule that groups the same period across all years, such as all Marches, if there is one.
    fileprivate var overYears: PeriodRule? {
        switch self {
        case .month: .monthOfYear
        case .tenDays, .span: .spanOfYear(days)
        case .date, .season, .year, .monthOfYear, .spanOfYear: nil
        }
    }
}
