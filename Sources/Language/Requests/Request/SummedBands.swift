/// Finds the bands and layers whose values a request adds up. A band that only enters a condition is not one
/// of them.
public struct SummedBands: Sendable {
    /// The names that are summed over the pixels of a field or of the area.
    public private(set) var overArea: Set<String> = []
    /// The names that are summed over dates, in formulas that take no differences with `lag`.
    public private(set) var overTime: Set<String> = []

    /// The names with which some output grows.
    public private(set) var inOutputs: Set<String> = []

    /// The compositing methods and statistics that combine the values of single scenes.
    private var methods: Set<SelectionRule> = []

    /// Whether some output adds up scenes.
    public var addsScenes: Bool { methods.contains { $0.statistic.unit == .sum } }
    /// Whether each pixel takes the value of the first scene that has one.
    public var picksScenes: Bool { methods.allSatisfy { $0.pick == .first } }
    /// The names that are summed over scenes, if the request combines scenes in no other way.
    public var onlyOverTime: Set<String> { methods.count == 1 && addsScenes ? overTime : [] }

    init() {}

    init(_ request: MosaicRequest, _ outputs: RequestedOutputs) {
        for output in outputs.all where output.planes.count == 1 {
            let names = amounts(
                in: output.isCustomIndex ? output.inputs[0].termsOfBands : output.planes[0].terms)
            inOutputs.formUnion(names)
            if request.columns?.contains(where: { $0.lowercased() == "sum" }) == true {
                overArea.formUnion(names)
            }
            if request.select.rules.contains(where: { $0.statistic.unit == .sum }),
                !output.hasStatistic || request.step != nil
            {
                overTime.formUnion(names)
            }
        }
        // The statistics of a request with steps see only what `select` has made of the scenes.
        if request.step != nil { methods = [] }
        if methods.isEmpty
            || outputs.all.contains(where: { !$0.hasStatistic || $0.planes[0].terms.hasOutput })
        {
            methods.formUnion(request.select.rules)
        }
    }

    /// Returns the names with which the result grows, and records the sums on the way.
    private mutating func amounts(in terms: [ExpressionTerm]) -> Set<String> {
        var stack: [Set<String>] = []
        var hasLag = false
        for term in terms {
            let operands = Array(stack.suffix(term.operands))
            stack.removeLast(term.operands)
            var names = Set(operands.joined())
            switch term {
            case .input(let formula): names = formula.isReflectance ? Set(formula.bands) : []
            case .operation(.layer(let name)): names = [name]
            case .operation(.keep), .operation(.divide): names = operands[0]
            case .operation(.choose): names = operands[1].union(operands[2])
            case .operation(let step):
                if ![.add, .subtract, .multiply, .minimum, .maximum].contains(step) { names = [] }
            case .during: break
            case .along(let window): hasLag = hasLag || window.lag != 0
            case .output(let inner, _): names = amounts(in: inner)
            case .area(let statistic, let inner, _):
                let summed = amounts(in: inner)
                if statistic.kind == .sum { overArea.formUnion(summed) }
            case .statistic(let rule, _):
                methods.insert(rule)
                if rule.statistic.unit == .sum, !hasLag { overTime.formUnion(names) }
                if rule.statistic.unit == .count { names = [] }
            }
            stack.append(names)
        }
        return stack[0]
    }
}
