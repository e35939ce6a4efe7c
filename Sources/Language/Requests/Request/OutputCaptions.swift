import Basics

/// Generates readable captions for outputs that show a change, a trend or a frequency.
extension MosaicRequest {
    /// Returns captions by output name, such as `NDVI, summer 2020 minus summer 2016`.
    ///
    /// - Parameter latitude: the area's latitude, which decides the names of seasons.
    public func captions(latitude: Double) -> [String: String] {
        // A stored job must still be displayed if this version cannot parse its request.
        guard let outputs = try? RequestedOutputs(self) else { return [:] }
        return outputs.all.filter(\.isExpression).reduce(into: [:]) {
            $0[$1.name] = caption(of: $1.planes[0].terms, latitude: latitude)
        }
    }

    /// The outputs that subtract a later period from an earlier one, so that a positive value is a loss.
    public var reversedChanges: Set<String> {
        let outputs = (try? RequestedOutputs(self).all) ?? []
        return Set(outputs.filter { $0.planes[0].terms.isEarlierMinusLater }.map(\.name))
    }

    /// The caption of its only output, where that compares two periods.
    public func changeCaption(latitude: Double) -> String? {
        guard let outputs = try? RequestedOutputs(self).all, outputs.count == 1, outputs[0].isExpression,
            outputs[0].planes[0].terms.last == .operation(.subtract)
        else { return nil }
        return caption(of: outputs[0].planes[0].terms, latitude: latitude)
    }

    /// Names the periods in the outputs' date selectors, such as `summer 2017 and summer 2020`. Returns nil
    /// if an output also reads other dates.
    public func selectedPeriodsCaption(latitude: Double) -> String? {
        // A request that cannot be parsed is reported by its validation.
        guard let outputs = try? RequestedOutputs(self).all else { return nil }
        let formulas: [[ExpressionTerm]] = outputs.flatMap(\.planes).map(\.terms)
        let innerFormulas: [[ExpressionTerm]] = formulas.flatMap(\.withInnerTerms).map(\.innerTerms)
        let all = formulas + innerFormulas
        guard !all.contains(where: \.hasUnbracketedSeries) else { return nil }
        let periods: [DateRange] = Set(all.flatMap(\.brackets)).sorted { $0.sentence < $1.sentence }
        guard periods.count <= 3 else { return "\(periods.count) periods" }
        let names = periods.map { periodCaption(for: $0, latitude: latitude) }
        return names.isEmpty ? nil : names.joined(separator: " and ")
    }

    private func caption(of terms: [ExpressionTerm], latitude: Double) -> String? {
        guard case .input(let input) = terms[0],
            let name = input.isReflectance ? input.bands[0] : BuiltInIndex.of(input)?.name.uppercased()
        else { return nil }
        let season = months.map { ", " + Self.season($0.months, latitude: latitude) } ?? ""
        // The terms are in postfix order. Match a formula such as `mean(ndvi[2020]) - mean(ndvi[2016])`.
        if terms.count == 7, terms[3] == terms[0], terms[6] == .operation(.subtract),
            case (.during(let after), .during(let before)) = (terms[1], terms[4]),
            case (.statistic(let rule, _), .statistic(let other, _)) = (terms[2], terms[5]), rule == other
        {
            let what = rule == .median || rule == .mean ? name : "\(rule.rawValue) of \(name)"
            return "\(what), "
                + [after, before].map { periodCaption(for: $0, latitude: latitude) }.joined(
                    separator: " minus ")
        }
        guard case .statistic(let rule, let text) = terms[terms.count - 1] else { return nil }
        if terms.count == 2, rule.statistic.unit == .perYear { return "Trend of \(name)\(season)" }
        let comparisons: [IndexOperation] = [.less, .lessOrEqual, .greater, .greaterOrEqual]
        guard terms.count == 4, rule == .mean, comparisons.map(ExpressionTerm.operation).contains(terms[2])
        else { return nil }
        return "How often \(text.drop { $0 != "(" }.dropFirst().dropLast())\(season)"
    }

    private func periodCaption(for dates: DateRange, latitude: Double) -> String {
        guard let start = dates.start, let end = dates.end, let first = CivilDate(secondsSince1970: start),
            let last = CivilDate(secondsSince1970: end), first.day == 1,
            CivilDate(secondsSince1970: end + 1)?.day == 1
        else { return dates.sentence }
        let all = (first.month - 1..<12 * (last.year - first.year) + last.month).map { $0 % 12 + 1 }
        let kept = all.filter { months?.months.contains($0) ?? true }
        let years = first.year == last.year ? "\(first.year)" : "\(first.year)–\(last.year)"
        guard first.month == 1, last.month == 12 else {
            return all.count < 12 ? "\(Self.season(kept, latitude: latitude)) \(years)" : dates.sentence
        }
        return (months.map { Self.season($0.months, latitude: latitude) + " " } ?? "") + years
    }

    /// Names some months: `summer`, `May to September`, `January, July`. The tropics have no summer.
    private static func season(_ months: [Int], latitude: Double) -> String {
        let names = months.map { MonthSet.names[$0 - 1] }
        guard months.count > 1, zip(months, months.dropFirst()).allSatisfy({ $0 % 12 + 1 == $1 }) else {
            return names.joined(separator: ", ")
        }
        guard months.count == 3, months[0] % 3 == 0, abs(latitude) > 23.5 else {
            return "\(names[0]) to \(names[names.count - 1])"
        }
        return ["winter", "spring", "summer", "autumn"][(months[0] / 3 + (latitude < 0 ? 2 : 0)) % 4]
    }
}

extension [ExpressionTerm] {
    /// Whether the formula's final subtraction is an earlier period minus a later one. A term without a date
    /// selector counts as the present.
    fileprivate var isEarlierMinusLater: Bool {
        let present = 1e11
        var stack: [(time: Double?, isReversed: Bool)] = []
        for term in self {
            let operands = stack.suffix(term.operands).map(\.self)
            stack.removeLast(term.operands)
            var value = (
                time: operands.compactMap(\.time).first, isReversed: operands.first?.isReversed ?? false
            )
            switch term {
            case .during(let dates): value.time = ((dates.start ?? 0) + (dates.end ?? present)) / 2
            case .along(let window): value.time = (value.time ?? present) - Double(window.lag)
            case .statistic(let rule, _) where rule.statistic == .earliest:
                value.time = (value.time ?? present) - 1
            case .operation(.subtract):
                value.isReversed = (operands[0].time ?? present) < (operands[1].time ?? present)
            default: break
            }
            stack.append(value)
        }
        return stack[0].isReversed
    }
}
