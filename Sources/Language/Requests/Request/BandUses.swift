/// Analyses how a request's formulas use bands and layers, for example as class codes or against thresholds.
/// Planning derives units and warnings from this.
public struct BandUses: Sendable {
    /// A comparison with a number.
    public struct Threshold: Hashable, Sendable {
        /// A band, a layer or a built-in index.
        public let name: String
        public let value: Double
    }

    /// The band from which an output takes its values.
    public struct Source: Sendable {
        public let name: String
        /// Whether each value is an unchanged sample, and not a mean or sum.
        public var isExact = true
        /// Whether the values stay within the band's range.
        package var isWithin = true
    }

    /// A computation that averages or interpolates the values of a band or a model.
    public struct Blend: Hashable, Sendable {
        /// A band's name, or a model's name followed by `()`.
        public let name: String
        /// The responsible function or option, such as `median` or `moving`.
        public let cause: String
        /// Whether it is a mean, which is legitimate for zeros and ones because it gives a frequency.
        public let isMean: Bool
    }

    private enum Operand {
        case number(Float)
        case values(Source)
        case other

        var source: Source? { if case .values(let source) = self { source } else { nil } }
    }

    /// The bands and layers that are tested for bits or for equality with a class code.
    public private(set) var classes: Set<String> = []
    public private(set) var bits: Set<String> = []
    public private(set) var blends: [Blend] = []
    /// The bands and layers that are compared with a code that float32 cannot hold.
    public private(set) var longCodes: Set<String> = []
    public private(set) var summed = SummedBands()
    private var select = SelectionRule.first
    private var fillsGaps = false
    public private(set) var thresholds: [Threshold] = []
    /// The source band of each output that keeps a band's unit, by output name.
    public private(set) var sources: [String: Source] = [:]
    /// The statistic of each output that needs the most values, if it needs more than one.
    public private(set) var needs: [String: (statistic: String, values: Int)] = [:]

    /// Creates the result for a request without formulas.
    public init() {}

    /// - Throws: `RequestError` for a formula that cannot be read.
    public init(_ request: MosaicRequest) throws {
        let outputs = try RequestedOutputs(request)
        summed = SummedBands(request, outputs)
        let rules = request.select.rules
        for named in outputs.all where named.planes.count == 1 {
            for rule in rules {
                select = rule
                fillsGaps = request.fill != nil
                let name = outputs.name(of: named, by: rule)
                let reduces = request.step != nil || !named.hasStatistic
                let outputTerms = named.isCustomIndex ? named.inputs[0].termsOfBands : named.planes[0].terms
                let terms = outputTerms + (reduces ? [.statistic(rule, text: "")] : [])
                // A custom index is computed per scene, before temporal resampling.
                let steps = request.timeRules.steps == nil || named.isCustomIndex ? nil : rule
                var result = analyse(outputTerms, steps: steps)
                if !named.hasStatistic { noteBlend(of: result, by: rule, isOption: true) }
                if reduces { result = Self.reduced(result, by: rule) }
                sources[name] = result.source
                if request.fill != nil { sources[name]?.isExact = false }
                for case .statistic(let rule, _) in terms
                where rule.statistic.minValues > needs[name]?.values ?? 1 {
                    needs[name] = (rule.statistic.name, rule.statistic.minValues)
                }
            }
        }
        if let by = request.by, let source = request.layers?[by] == nil ? sources[by] : Source(name: by),
            source.isExact
        {
            classes.insert(source.name)
        }
        if let condition = request.condition {
            _ = analyse(try ExpressionParser.parse(condition, in: outputs.scope).terms, steps: nil)
        }
    }

    /// Follows the terms on a stack, records the uses of bands that it meets, and returns what the result is.
    /// `steps` is the compositing method of temporal resampling, if the job has any.
    private mutating func analyse(_ terms: [ExpressionTerm], steps: SelectionRule?) -> Operand {
        var stack: [Operand] = []
        for term in terms {
            let operands = Array(stack.suffix(term.operands))
            stack.removeLast(term.operands)
            switch term {
            case .input(let formula):
                let name = formula.isReflectance ? formula.bands.first : BuiltInIndex.of(formula)?.name
                let input = name.map { Operand.values(Source(name: $0)) } ?? .other
                if let steps { noteBlend(of: input, by: steps, isOption: true) }
                if steps != nil, fillsGaps { noteBlend(of: input, "`fill`", isMean: true) }
                stack.append(steps.map { Self.reduced(input, by: $0) } ?? input)
            case .during: stack.append(operands[0])
            case .along(let window):
                if window.length > 1 { noteBlend(of: operands[0], "moving", isMean: true) }
                stack.append(window.length == 1 ? operands[0] : Self.reduced(operands[0], by: .mean))
            case .output(let outputTerms, let column):
                let value = analyse(outputTerms, steps: steps)
                if !outputTerms.hasStatistic {
                    noteBlend(of: value, by: column.rule ?? select, isOption: true)
                }
                stack.append(
                    outputTerms.hasStatistic ? value : Self.reduced(value, by: column.rule ?? select))
            case .area(let statistic, let operandTerms, _):
                var source = analyse(operandTerms, steps: steps).source
                source?.isExact = false
                source?.isWithin = false
                stack.append(statistic.kind == .count ? .other : source.map(Operand.values) ?? .other)
            case .statistic(let rule, _):
                noteBlend(of: operands[0], by: rule, isOption: false)
                stack.append(Self.reduced(operands[0], by: rule))
            case .operation(let step): stack.append(result(of: step, operands))
            }
        }
        return stack[0]
    }

    private mutating func noteBlend(of operand: Operand, by rule: SelectionRule, isOption: Bool) {
        guard rule == .mean || rule == .geomedian || rule.statistic.percent != nil else { return }
        noteBlend(of: operand, isOption ? "`select=\(rule)`" : "\(rule)", isMean: rule == .mean)
    }

    private mutating func noteBlend(of operand: Operand, _ cause: String, isMean: Bool) {
        guard let source = operand.source, source.isExact else { return }
        _ = blends.index(adding: Blend(name: source.name, cause: cause, isMean: isMean))
    }

    private static func reduced(_ operand: Operand, by rule: SelectionRule) -> Operand {
        guard var source = operand.source else { return .other }
        switch rule.statistic.unit {
        case .count, .perYear, .probability: return .other
        case .sum, .spread:
            source.isExact = false
            source.isWithin = false
        case .mean: source.isExact = false
        case .input: break
        }
        return .values(source)
    }

    private mutating func result(of step: IndexOperation, _ operands: [Operand]) -> Operand {
        let sources = operands.compactMap(\.source).filter(\.isWithin)
        var number: Float?
        for case .number(let value) in operands { number = value }
        switch step {
        case .constant(let value): return .number(value)
        case .layer(let name): return .values(Source(name: name))
        case .keep: return operands[0]
        case .model(let name, _, 0): return .values(Source(name: name + "()", isWithin: false))
        case .choose: return operands.dropFirst().first { $0.source?.name.hasSuffix("()") == true } ?? .other
        case .bit:
            bits.formUnion(sources.prefix(1).map(\.name))
            classes.formUnion(bits)
        case .equal, .notEqual:
            // A comparison with 0 does not imply class codes: `rain == 0` just finds dry days.
            guard let number, number != 0, number == number.rounded() else { break }
            classes.formUnion(sources.filter(\.isExact).map(\.name))
            if abs(number) >= 0x1p24 { longCodes.formUnion(sources.map(\.name)) }
        case .less, .lessOrEqual, .greater, .greaterOrEqual:
            guard let number, let source = sources.first else { break }
            let threshold = Threshold(name: source.name, value: Double(number))
            if !thresholds.contains(threshold) { thresholds.append(threshold) }
        default: break
        }
        return .other
    }
}
