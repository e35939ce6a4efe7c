import Basics

// Parses the statistics of the whole area, and the names that stand for composites beside them
// (Expressions.md, Statistics of the whole area).
extension ExpressionParser {
    /// Each level of nested area statistics reads the scenes once more.
    static let maxAreaStages = 8

    /// Parses the arguments of an area statistic.
    mutating func area(_ kind: AreaStatistic.Kind, at start: Int) throws {
        let outer = (depth: statisticDepth, showsSnow: parsed.showsSnow, terms: parsed.terms.count)
        statisticDepth = 0
        parsed.showsSnow = false
        _ = scanner.peek()
        let operandStart = scanner.position
        try nested { try $0.expression() }
        let operandText = scanner.text(from: operandStart)[...].withoutOuterSpaces
        let percent = try kind == .percentile ? percent(at: start) : nil
        if percent == nil, scanner.take(",") {
            throw scanner.failure("\(kind.functionName) takes one argument", at: start)
        }
        try scanner.expect(")")
        if namesAreComposites { try checkIsOneValuePerPixel() }
        let operand = takeOperand(from: outer.terms)
        guard operand.hasInput else {
            throw scanner.failure("\(kind.functionName) needs a band, an index or a layer", at: start)
        }
        let stage = 1 + (operand.areaStatistics.map(\.stage).max() ?? 0)
        guard stage <= Self.maxAreaStages else {
            throw scanner.failure(
                "area statistics can be nested at most \(Self.maxAreaStages) deep", at: start)
        }
        let statistic = AreaStatistic(
            kind: kind, percent: percent, text: scanner.text(from: start), operandText: operandText,
            stage: stage)
        let term = ExpressionTerm.area(statistic, operand, canMaskSnow: !parsed.showsSnow)
        statisticDepth = outer.depth
        parsed.showsSnow = outer.showsSnow
        if let percent, percent > 0, percent < 1 {
            let meant = RequestError.formatted((percent * 1e6).rounded() / 1e4)
            parsed.warnings.insert(
                "area_percentile takes a percentage, so \(percent) is near the minimum; for \(meant) %, "
                    + "write area_percentile(\(operandText), \(meant))")
        }
        try refuseInStatistic([term], at: start)
        try emit(term, at: start)
    }

    /// Refuses terms inside a statistic over time if they seem to ask for an area statistic of each scene.
    func refuseInStatistic(_ terms: [ExpressionTerm], at start: Int) throws {
        guard statisticDepth > 0, !terms.areaStatistics.isEmpty, terms.hasOutput else { return }
        throw scanner.failure(
            "an area statistic has one number for each period, not for each scene; use two jobs: write "
                + "the formula with `each=date`, then take the statistic over time with that result as "
                + "the scene",
            at: start)
    }

    private mutating func percent(at start: Int) throws -> Double {
        guard scanner.take(","), let number = try scanner.number(), (0...100).contains(number) else {
            throw scanner.failure(
                "area_percentile needs a number from 0 to 100, such as area_percentile(ndvi, 90)", at: start)
        }
        // The shortest text of a float32 is the decimal number that was written.
        return Double("\(number)") ?? Double(number)
    }
}
