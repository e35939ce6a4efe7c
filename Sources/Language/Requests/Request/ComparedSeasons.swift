/// Where in the year some dates lie: the mean of their places on a circle. Its length is 1 for one day of
/// the year, and 0 for dates that are spread evenly.
private struct TimeOfYear {
    let mean: SIMD2<Double>
    let months: Set<Int>

    init(_ dates: [CivilDate]) {
        // The sines of twelfths of a circle; a day lies between two of them.
        let sines = [0, 0.5, 0.866, 1, 0.866, 0.5, 0, -0.5, -0.866, -1, -0.866, -0.5]
        func place(_ month: Int) -> SIMD2<Double> { SIMD2(sines[month % 12], sines[(month + 3) % 12]) }
        var sum = SIMD2<Double>.zero
        for date in dates {
            let way: SIMD2<Double> = place(date.month + 1) - place(date.month)
            sum += place(date.month)
            sum += way * (Double(date.day) / 31)
        }
        months = Set(dates.map(\.month))
        mean = sum / Double(dates.count)
    }

    /// Whether short periods lie some 45 days apart, or long ones lean to different seasons.
    func differs(from other: TimeOfYear) -> Bool {
        func length(_ vector: SIMD2<Double>) -> Double { (vector * vector).sum().squareRoot() }
        // The median of a year jumps when a few more of its dates are leafless.
        if months.union(other.months).count > 6, months.symmetricDifference(other.months).count > 1 {
            return true
        }
        return length(mean - other.mean) > 0.3 + 0.45 * min(length(mean), length(other.mean))
    }
}

extension [ExpressionTerm] {
    /// The periods whose statistics are subtracted from, or divided by, each other.
    fileprivate var comparedPeriods: [[DateRange]] {
        var (stack, pairs) = ([Set<DateRange>](), [[DateRange]]())
        for term in self {
            // Seasons are what a model tells classes by.
            if case .operation(.model) = term { return [] }
            let operands = stack.suffix(term.operands)
            var own = Set(operands.joined())
            if term == .operation(.subtract) || term == .operation(.divide), own.count == 2,
                operands.allSatisfy({ $0.count == 1 })
            {
                pairs.append(operands.compactMap(\.first))
            }
            if case .during(let dates) = term { own = [dates] }
            stack.removeLast(term.operands)
            stack.append(own)
        }
        return pairs
    }
}

extension MosaicRequest {
    /// Names the first expression that compares scenes of different seasons; nil where none does.
    ///
    /// - Throws: `RequestError` for a formula that cannot be read.
    public func changeWarning(for scenes: [Scene]) throws -> JobWarning? {
        let times = Set(scenes.compactMap(\.acquired)).sorted()
        for named in try RequestedOutputs(self).all where named.isExpression {
            for pair in named.planes[0].terms.comparedPeriods {
                let dates = pair.map {
                    times.filter($0.contains).compactMap(CivilDate.init(secondsSince1970:))
                }
                // December to February is one season, and so on.
                guard !dates.contains(where: \.isEmpty),
                    Set(dates.joined().map { $0.month / 3 % 4 }).count > 1,
                    TimeOfYear(dates[0]).differs(from: TimeOfYear(dates[1]))
                else { continue }
                let seen = try dates.map {
                    try MonthSet(Set($0.map { "\($0.month)" }).joined(separator: ","))
                }
                return JobWarning(
                    .time,
                    "expression \(named.name) compares different seasons: [\(pair[0].text)] has scenes of "
                        + "the months \(seen[0]), and [\(pair[1].text)] of \(seen[1]); for a change of the "
                        + "land, compare the same months of two years, such as with `months=6-8`")
            }
        }
        return nil
    }
}
