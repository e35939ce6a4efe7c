import Basics
import Requests

/// Compiles the operators of an ONNX graph into a `ModelProgram`. The first axis of each tensor that depends
/// on the input is the pixel, and operators that would mix pixels are rejected.
struct OnnxCompiler {
    struct Value {
        var rows: [Int]
        /// The values that a label can have.
        var classes: [OutputClass]?
    }

    private(set) var program = ModelProgram()
    private(set) var values: [String: Value] = [:]
    private var constants: [String: OnnxTensor] = [:]
    /// The tensor widths that `Shape` operators have returned, by output name.
    private var widths: [String: Int] = [:]
    /// The names of the inputs, whose rows come first.
    private(set) var inputs: [String] = []
    private(set) var arguments = 0

    /// - Parameter graph: a `GraphProto` of onnx.proto, with the fields 1 node, 5 initializer and 11 input.
    init(_ graph: OnnxMessage) throws {
        for tensor in try graph.messages(5) { constants[try tensor.text(8)] = try OnnxTensor(tensor) }
        for input in try graph.messages(11) where constants[try input.text(1)] == nil {
            let name = try input.text(1)
            let type = try input.first(2)?.first(1)
            let shape = try type?.first(2)?.messages(1).map { try $0.integers(1).first ?? 0 } ?? []
            let width = shape.count == 1 ? max(1, shape[0]) : shape.count == 2 ? shape[1] : 0
            guard width > 0, width <= ModelSignature.maxArguments - arguments, try type?.integers(1) != [8]
            else {
                let operators = Set(try graph.messages(1).map { try $0.text(4) }).sorted().joined(
                    separator: ", ")
                throw ModelError(
                    "its input \(RequestError.quoted(name)) is not a row of 1 to "
                        + "\(ModelSignature.maxArguments) numbers "
                        + "for each pixel (operators: \(RequestError.quoted(operators))); "
                        + "export it with the shape [None, N]")
            }
            values[name] = Value(rows: try program.reserve(width))
            inputs = inputs + [name]
            arguments += width
        }
        for message in try graph.messages(1) {
            let node = try OnnxNode(message)
            for (name, value) in zip(node.outputs, try results(of: node)) { values[name] = value }
        }
    }

    private mutating func value(_ node: OnnxNode, _ index: Int = 0) throws -> Value {
        guard index < node.inputs.count else { throw node.mismatchError }
        if let value = values[node.inputs[index]] { return value }
        guard let tensor = constant(node, index) else {
            throw ModelError.damaged("an input of \(node.name) is missing, or part of a cycle")
        }
        guard tensor.shape.count <= 2, tensor.numbers.count == tensor.shape.last ?? 1 else {
            throw node.mismatchError
        }
        return Value(rows: try program.constant(tensor.numbers))
    }

    private mutating func rows(_ node: OnnxNode, _ index: Int = 0) throws -> [Int] {
        try value(node, index).rows
    }

    private func constant(_ node: OnnxNode, _ index: Int) -> OnnxTensor? {
        index < node.inputs.count ? constants[node.inputs[index]] : nil
    }

    /// Returns the rows of an operator's first input, after checking that its axis does not mix pixels.
    private mutating func rowsAlongFeatures(_ node: OnnxNode, defaultAxis: Int = 0) throws -> [Int] {
        let listed = try constant(node, 1)?.numbers ?? node.indices("axes").map { Double($0) }
        let axes =
            try node.integer("axis").map { [Double($0)] } ?? (listed.isEmpty ? [Double(defaultAxis)] : listed)
        guard axes == [1] || axes == [-1] else { throw node.unsupported("across pixels") }
        return try rows(node)
    }

    // MARK: Operators

    private mutating func results(of node: OnnxNode) throws -> [Value] {
        switch node.name {
        case "Identity", "ZipMap", "Flatten", "Squeeze": return [try value(node)]
        case "Reshape":
            guard constant(node, 1)?.numbers.count ?? 3 <= 2 else {
                throw node.unsupported("with a third axis")
            }
            return [try value(node)]
        case "Cast":
            let operand = try value(node)
            // ONNX numbers its types: 1 float32, 6 int32, 7 int64, 9 bool, 11 float64.
            let type = try node.integer("to") ?? 0
            guard operand.classes == nil, type != 11 else { return [operand] }
            guard [1, 6, 7, 9].contains(type) else { throw node.unsupported("to the type \(type)") }
            return [
                Value(
                    rows: try program.map(operand.rows) {
                        type == 1
                            ? Double(Float($0)) : type == 9 ? ($0 == 0 ? 0 : 1) : $0.rounded(.towardZero)
                    })
            ]
        case "Constant": constants[node.outputs.first ?? ""] = try node.tensor("value")
        case "Shape": widths[node.outputs.first ?? ""] = try rows(node).count
        case "ConstantOfShape":
            guard let width = widths[node.inputs.first ?? ""] else { throw node.mismatchError }
            let row = try program.constant([node.tensor("value")?.numbers.first ?? 0])
            return [Value(rows: Array(repeating: row[0], count: width))]
        case "ArgMax", "ArgMin":
            guard try node.integer("select_last_index") ?? 0 == 0 else {
                throw node.unsupported("with select_last_index")
            }
            let operand = try rowsAlongFeatures(node)
            let sign = node.name == "ArgMax" ? 1.0 : -1
            let index = try program.highest(program.map(operand) { sign * $0 }).index
            return [try label(at: index, among: operand.indices.map { "\($0)" }, areTexts: false)]
        case "ArrayFeatureExtractor": return [try extracted(node)]
        case "LinearClassifier", "TreeEnsembleClassifier": return try classified(node)
        default:
            return [Value(rows: try trainedOperator(node) ?? featureAxisOperator(node) ?? elementwise(node))]
        }
        return []
    }

    private mutating func elementwise(_ node: OnnxNode) throws -> [Int] {
        switch node.name {
        case "Add", "Sum":
            return try node.inputs.indices.dropFirst().reduce(rows(node)) {
                try program.combine($0, rows(node, $1)) { $0 + $1 }
            }
        case "Sub": return try program.combine(rows(node), rows(node, 1)) { $0 - $1 }
        case "Mul": return try program.combine(rows(node), rows(node, 1)) { $0 * $1 }
        case "Div": return try program.combine(rows(node), rows(node, 1)) { $0 / $1 }
        case "Equal": return try program.combine(rows(node), rows(node, 1)) { $0 == $1 ? 1 : 0 }
        case "Neg": return try program.map(rows(node)) { -$0 }
        case "Abs": return try program.map(rows(node)) { abs($0) }
        case "Sqrt": return try program.map(rows(node)) { $0.squareRoot() }
        case "Exp": return try program.map(rows(node)) { Power.exp($0) }
        case "Log": return try program.map(rows(node)) { Power.log($0) }
        case "Relu": return try program.map(rows(node)) { $0 < 0 ? 0 : $0 }
        case "Tanh": return try program.map(rows(node)) { 1 - 2 / (1 + Power.exp(2 * $0)) }
        case "Sigmoid": return try program.logistic(rows(node))
        case "Where":
            let yes = try program.combine(rows(node), rows(node, 1)) { $0 != 0 ? $1 : 0 }
            let no = try program.combine(rows(node), rows(node, 2)) { $0 != 0 ? 0 : $1 }
            return try program.combine(yes, no) { $0 + $1 }
        case "Clip":
            guard node.inputs.dropFirst().allSatisfy({ values[$0] == nil }) else { throw node.mismatchError }
            let low = try constant(node, 1)?.numbers.first ?? node.number("min") ?? -.infinity
            let high = try constant(node, 2)?.numbers.first ?? node.number("max") ?? .infinity
            return try program.map(rows(node)) { $0 < low ? low : $0 > high ? high : $0 }
        default:
            throw ModelError(
                "it uses the operator \(RequestError.quoted(node.name)), which is not supported; "
                    + "use forests, "
                    + "boosted trees, linear models, scalers, PCA or dense networks")
        }
    }

    private mutating func featureAxisOperator(_ node: OnnxNode) throws -> [Int]? {
        switch node.name {
        case "Concat":
            return try node.inputs.indices.dropFirst().reduce(rowsAlongFeatures(node)) {
                guard $0.count <= ModelProgram.maxRows else { throw node.mismatchError }
                return try $0 + rows(node, $1)
            }
        case "Softmax": return try program.softmax(rowsAlongFeatures(node, defaultAxis: 1))
        case "ReduceSum": return try program.sum(rowsAlongFeatures(node))
        case "ReduceSumSquare": return try program.sum(program.map(rowsAlongFeatures(node)) { $0 * $0 })
        case "ReduceMean":
            let operand = try rowsAlongFeatures(node)
            return try program.map(program.sum(operand)) { $0 / Double(operand.count) }
        case "Normalizer":
            let operand = try rows(node)
            let norm = try node.text("norm") ?? "MAX"
            let isSquared = norm == "L2"
            let sizes = try program.map(operand) { isSquared ? $0 * $0 : abs($0) }
            let size = try norm == "MAX" ? program.highest(sizes).value : program.sum(sizes)
            return try program.combine(operand, size) {
                $1 == 0 ? $0 : $0 / (isSquared ? $1.squareRoot() : $1)
            }
        default: return nil
        }
    }

    private mutating func trainedOperator(_ node: OnnxNode) throws -> [Int]? {
        switch node.name {
        case "Scaler":
            let centred = try program.combine(rows(node), numbers: node.numbers("offset")) { $0 - $1 }
            return try program.combine(centred, numbers: node.numbers("scale")) { $0 * $1 }
        case "Imputer":
            let gap = try node.number("replaced_value_float") ?? 0
            return try program.combine(rows(node), numbers: node.numbers("imputed_value_floats")) {
                $0 == gap || $0.isNaN ? $1 : $0
            }
        case "MatMul", "Gemm":
            let operand = try rows(node)
            let isTransposed = try node.integer("transB") == 1
            guard let matrix = constant(node, 1), matrix.shape.count <= 2,
                try node.integer("transA") ?? 0 == 0,
                (isTransposed ? matrix.shape.last : matrix.shape.first) == operand.count
            else { throw node.mismatchError }
            let elements = matrix.numbers
            let count = operand.count
            let (alpha, beta) = (try node.number("alpha") ?? 1, try node.number("beta") ?? 1)
            let weights = elements.indices.map { (index: Int) -> Double in
                alpha
                    * elements[
                        isTransposed ? index : index % count * (elements.count / count) + index / count]
            }
            let product = try program.dense(operand, weights)
            return node.inputs.count < 3
                ? product : try program.combine(product, rows(node, 2)) { $0 + beta * $1 }
        case "LinearRegressor":
            let sums = try linear(node)
            guard sums.count == (try node.integer("targets") ?? 1) else { throw node.mismatchError }
            return try transformed(sums, by: node)
        case "TreeEnsembleRegressor":
            let operand = try rows(node)
            let rule = try node.text("aggregate_function") ?? "SUM"
            guard rule == "SUM" || rule == "AVERAGE" else {
                throw node.unsupported("with \(RequestError.quoted(rule))")
            }
            let forest = try Forest(
                node, leaves: "target", features: operand.count, targets: node.integer("n_targets") ?? 1)
            let count = rule == "SUM" ? 1 : Double(forest.trees.count)
            let sums = try program.map(program.trees(operand, forest)) { $0 / count }
            return try transformed(
                program.combine(sums, numbers: node.numbers("base_values")) { $0 + $1 }, by: node)
        default: return nil
        }
    }

    private mutating func linear(_ node: OnnxNode) throws -> [Int] {
        let product = try program.dense(rows(node), node.numbers("coefficients"))
        return try program.combine(product, numbers: node.numbers("intercepts")) { $0 + $1 }
    }

    private mutating func transformed(_ scores: [Int], by node: OnnxNode) throws -> [Int] {
        switch try node.text("post_transform") ?? "NONE" {
        case "NONE": scores
        case "LOGISTIC": try program.logistic(scores)
        case "SOFTMAX": try program.softmax(scores)
        case let other: throw node.unsupported("with \(RequestError.quoted(other))")
        }
    }

    // MARK: Classes

    private mutating func classified(_ node: OnnxNode) throws -> [Value] {
        let labels = try node.labels()
        var scores = [Int]()
        var areProbabilities = false
        if node.name == "LinearClassifier" {
            scores = try linear(node)
        } else {
            let operand = try rows(node)
            let forest = try Forest(node, leaves: "class", features: operand.count, targets: labels.count)
            var base = try node.numbers("base_values")
            scores = try program.trees(operand, forest)
            if labels.count == 2, forest.used.count == 1 {
                scores = Array(scores[forest.used])
                base = base.suffix(1)
                areProbabilities =
                    try node.text("post_transform") ?? "NONE" == "NONE"
                    && forest.weights.allSatisfy { $0 >= 0 }
            }
            scores = try program.combine(scores, numbers: base) { $0 + $1 }
        }
        // For two classes, converters write only the score of the second.
        if labels.count == 2, scores.count == 1 {
            scores =
                try program.map(scores) { [areProbabilities] in areProbabilities ? 1 - $0 : -$0 } + scores
        }
        guard scores.count == labels.count else { throw node.mismatchError }
        let areTexts = node.attributes["classlabels_strings"] != nil
        return [
            try label(at: program.highest(scores).index, among: labels, areTexts: areTexts),
            Value(rows: try transformed(scores, by: node)),
        ]
    }

    /// Compiles `ArrayFeatureExtractor`, which selects labels by computed indices or columns by constant
    /// ones.
    private mutating func extracted(_ node: OnnxNode) throws -> Value {
        if let list = constant(node, 0) {
            let labels =
                list.texts
                + list.numbers.map { number in Int(exactly: number).map { "\($0)" } ?? "\(number)" }
            return try label(at: rows(node, 1), among: labels, areTexts: list.numbers.isEmpty)
        }
        let operand = try rows(node)
        let indices = constant(node, 1)?.numbers.map { Int(exactly: $0) ?? -1 } ?? []
        guard !indices.isEmpty, indices.allSatisfy(operand.indices.contains) else { throw node.mismatchError }
        return Value(rows: indices.map { operand[$0] })
    }

    /// Maps class indices to values. String labels, and codes that float32 cannot hold, become 1, 2, … in the
    /// model's order.
    private mutating func label(at indexRows: [Int], among labels: [String], areTexts: Bool) throws -> Value {
        guard labels.count <= OutputClass.maxCount else {
            throw ModelError(
                "it has \(labels.count) classes, and the limit is \(OutputClass.maxCount); merge some classes"
            )
        }
        guard Set(labels).count == labels.count, indexRows.count == 1 else {
            throw ModelError.damaged("it has a duplicate class")
        }
        let codes = areTexts ? [] : labels.compactMap { Int($0) }.filter(OutputClass.values.contains)
        let classes =
            codes.count == labels.count
            ? codes.map { OutputClass(value: $0, name: nil) }
            : labels.enumerated().map { OutputClass(value: $0 + 1, name: $1) }
        let numbers = classes.map { Double($0.value) }
        return Value(
            rows: try program.map(indexRows) {
                $0 >= 0 && $0 < Double(numbers.count) ? numbers[Int($0)] : .nan
            },
            classes: classes)
    }
}
