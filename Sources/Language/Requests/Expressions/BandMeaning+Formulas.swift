// Derives the unit, the classes and the additivity of a result from those of its operands.

extension BandMeaning {
    /// A formula with more possible values does not count as a classification.
    private static let maxCodes = 64

    init(codes: Set<Float>) {
        self.init(isInferred: true)
        self.codes = codes
    }

    /// The classes, or else the codes as classes if they are whole numbers.
    var members: [OutputClass]? {
        let values = codes?.sorted().compactMap { Int(exactly: $0) }
        guard classes == nil, let values, values.count == codes?.count else { return classes }
        return OutputClass.validated(values.map { OutputClass(value: $0, name: nil) })
    }

    func reduced(by rule: SelectionRule) -> BandMeaning {
        var result = BandMeaning(kind: kind == .total ? .total : nil, unit: unit)
        switch rule.statistic.unit {
        case .count, .perYear, .probability: return BandMeaning()
        case .spread: return BandMeaning(unit: unit)
        case .sum: return result
        case .mean: result.isMean = true
        // A band of classes keeps them, because the planner objects to a median that mixes several dates.
        case .input where isInferred && (rule.statistic.percent != nil || rule == .geomedian): break
        case .input:
            result = self
            if rule.statistic.name == "mode", mayBeClasses, kind == nil {
                (result.kind, result.isInferred) = (.classes, true)
            }
        }
        return result
    }

    func reduced(over area: AreaStatistic.Kind) -> BandMeaning {
        var result = BandMeaning(unit: area == .count ? nil : unit)
        result.isScalar = true
        return result
    }

    static func result(of step: IndexOperation, _ operands: [BandMeaning]) -> BandMeaning {
        var result = BandMeaning()
        switch step {
        case .keep: return operands[0]
        case .constant(let value): result.codes = [value]
        case .less, .lessOrEqual, .greater, .greaterOrEqual, .equal, .notEqual, .and, .or, .not, .bit:
            result.codes = [0, 1]
        case .choose: result = either(operands[1], operands[2])
        case .add, .subtract, .minimum, .maximum, .negate, .absolute:
            // Adding a number may change the unit, as from kelvin to degrees Celsius.
            let isShift = step == .add || step == .subtract
            result = common(to: operands.filter { isShift || !$0.isNumber })
            result.takeCodes(of: step, operands, areClasses: operands.count > 1)
        case .multiply:
            if operands.count(where: { $0.kind == .total }) == 1 { result.kind = .total }
            result.takeCodes(of: step, operands, areClasses: false)
        // A total that is divided by another raster, such as an area, is a density.
        case .divide where operands[0].kind == .total && operands[1].isScalar: result.kind = .total
        case .band, .difference, .layer, .day, .year, .month, .seasonDay, .cover, .model, .area, .divide,
            .power, .squareRoot, .log, .log10, .exp:
            break
        }
        result.isInferred = result.codes != nil || result.kind == .classes
        result.isScalar = operands.isEmpty ? result.codes != nil : operands.allSatisfy(\.isScalar)
        return result
    }

    private var isNumber: Bool { isScalar && codes != nil }

    /// Returns the unit and the additivity that all operands have.
    private static func common(to operands: [BandMeaning]) -> BandMeaning {
        BandMeaning(
            kind: Set(operands.map(\.kind)) == [.total] ? .total : nil,
            unit: Set(operands.map(\.unit)).count == 1 ? operands[0].unit : nil)
    }

    /// Returns the meaning of a result whose pixels come from either of two branches.
    private static func either(_ a: BandMeaning, _ b: BandMeaning) -> BandMeaning {
        var result = common(to: [a, b].filter { !$0.isNumber })
        if let first = a.codes, let second = b.codes, first.count + second.count <= maxCodes {
            result.codes = first.union(second)
        }
        result.mayBeClasses = [a, b].allSatisfy { $0.mayBeClasses || $0.members != nil }
        guard [a, b].allSatisfy({ $0.kind == .classes || $0.members != nil }) else { return result }
        result.kind = .classes
        guard let first = a.members, let second = b.members else { return result }
        // A code that has two different names cannot have a legend, and `validated` rejects it.
        let all = (first + second).filter { $0.name != nil } + (first + second).filter { $0.name == nil }
        var merged: [OutputClass] = []
        for member in all
        where !merged.contains(where: { $0.value == member.value && [nil, $0.name].contains(member.name) }) {
            merged.append(member)
        }
        result.classes = OutputClass.validated(merged.sorted { $0.value < $1.value })
        return result
    }

    /// Computes all possible results, if the operands have few values.
    ///
    /// - Parameter areClasses: whether they are classes even if no operand has any. A sum of conditions gives
    ///   classes, whereas `100 * (ndwi > 0)` is still a share.
    private mutating func takeCodes(of step: IndexOperation, _ operands: [BandMeaning], areClasses: Bool) {
        // Arithmetic combines the codes of classes, as in `100 * before + after`.
        let areWhole = operands.allSatisfy { $0.kind == .classes || $0.members != nil }
        if areWhole, operands.contains(where: { $0.kind == .classes }) { kind = .classes }
        let lists = operands.compactMap(\.codes)
        guard lists.count == operands.count else { return }
        let all = Set(
            lists[0].flatMap { a in (lists.dropFirst().first ?? [0]).map { step.value(of: [a, $0]) } })
        guard all.count <= Self.maxCodes, all.allSatisfy(\.isFinite) else { return }
        codes = all
        if areClasses, all.count > 1, members != nil { kind = .classes }
    }
}
