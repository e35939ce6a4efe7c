public import Basics

// Warns when a change detection compares different seasons, and so may show phenology and not real change.

/// The circular mean of some dates within the year. The vector's length is 1 if all fall on the same day of
/// the year, and 0 if they are spread evenly.
private struct TimeOfYear {
    /// Two periods that together have more calendar months than this are also compared month by month.
    private static let maxSeasonMonths = 6
    /// The number of calendar months that may occur in only one of two such periods.
    private static let maxUnsharedMonths = 1
    /// The distance allowed between two means if either period is spread evenly over the year.
    private static let baseTolerance = 0.3
    /// The extra distance allowed per unit length of the shorter mean. For single days the total is 0.75,
    /// the chord of the unit circle that spans about 45 days.
    private static let concentrationTolerance = 0.45

    let mean: SIMD2<Double>
    let months: Set<Int>

    init(_ dates: [CivilDate]) {
        // The table has one sine per month, and days are interpolated linearly.
        let sines = [0, 0.5, 0.866, 1, 0.866, 0.5, 0, -0.5, -0.866, -1, -0.866, -0.5]
        func unitVector(_ month: Int) -> SIMD2<Double> { SIMD2(sines[month % 12], sines[(month + 3) % 12]) }
        var sum = SIMD2<Double>.zero
        for date in dates {
            let monthStep: SIMD2<Double> = unitVector(date.month + 1) - unitVector(date.month)
            sum += unitVector(date.month)
            sum += monthStep * (Double(date.day) / 31)
        }
        months = Set(dates.map(\.month))
        mean = sum / Double(dates.count)
    }

    /// Returns whether short periods are about 45 days or more apart in the year, or long periods are
    /// weighted towards different seasons.
    func differs(from other: TimeOfYear) -> Bool {
        func length(_ vector: SIMD2<Double>) -> Double { (vector * vector).sum().squareRoot() }
        // A yearly median can change sharply if a few more of its dates are in the leaf-off season.
        if months.union(other.months).count > Self.maxSeasonMonths,
            months.symmetricDifference(other.months).count > Self.maxUnsharedMonths
        {
            return true
        }
        let concentration = min(length(mean), length(other.mean))
        return length(mean - other.mean) > Self.baseTolerance + Self.concentrationTolerance * concentration
    }
}

extension [ExpressionTerm] {
    /// The periods whose statistics are subtracted from, or divided by, each other.
    fileprivate var comparedPeriods: [[DateRange]] {
        var stack = [Set<DateRange>]()
        var pairs = [[DateRange]]()
        for term in self {
            // Models use seasonal differences on purpose.
            if case .operation(.model) = term { return [] }
            let operands = stack.suffix(term.operands)
            var periods = Set(operands.joined())
            if term == .operation(.subtract) || term == .operation(.divide), periods.count == 2,
                operands.allSatisfy({ $0.count == 1 })
            {
                pairs.append(operands.compactMap(\.first))
            }
            if case .during(let dates) = term { periods = [dates] }
            stack.removeLast(term.operands)
            stack.append(periods)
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
                // Dates within one meteorological season, such as December to February, need no warning.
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
                        + "the months \(seen[0]), but [\(pair[1].text)] has scenes of the months "
                        + "\(seen[1]); to detect land change, compare the same months of two years, for "
                        + "example with `months=6-8`")
            }
        }
        return nil
    }
}
