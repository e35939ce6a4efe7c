/// One of the classes of an output.
public struct OutputClass: Codable, Hashable, Sendable {
    /// A palette has no more colours.
    public static let maxCount = 255
    /// The whole numbers that float32 holds.
    public static let values = -(1 << 24)...1 << 24

    public let value: Int
    /// nil where the model knows it by its value.
    public let name: String?

    public init(value: Int, name: String?) {
        (self.value, self.name) = (value, name.map { String($0.prefix(200).filter(\.isPrintable)) })
    }

    /// For legends: `2 maize`.
    public var title: String { "\(value)" + (name.map { " " + $0 } ?? "") }
}

/// What formulas know of a trained model (Models.md).
public struct ModelSignature: Codable, Hashable, Sendable {
    /// A model takes at most so many values.
    public static let maxArguments = 1024

    public let arguments: Int
    /// Those of its arguments, where the file lists them.
    public let names: [String]?
    /// A classifier gives the class, and then the probability of each, if it has these.
    public var results: Int
    public let classes: [OutputClass]?
    /// Steps of arithmetic for a pixel, and bytes in memory.
    public let cost, bytes: Int
    /// Is nil unless the file says how its training table was made.
    public var recipe: TrainingRecipe?

    public init(
        arguments: Int, names: [String]?, results: Int, classes: [OutputClass]?, cost: Int, bytes: Int
    ) {
        (self.arguments, self.names, self.results) = (arguments, names, results)
        (self.classes, self.cost, self.bytes) = (classes, cost, bytes)
    }

    /// Whether a file can have it.
    var isValid: Bool {
        (1...Self.maxArguments).contains(arguments) && names?.count ?? arguments == arguments
            && [results - 1, cost, bytes].allSatisfy((0...1 << 32).contains)
            && (1...OutputClass.maxCount).contains(classes?.count ?? 1)
            && (classes ?? []).allSatisfy { OutputClass.values.contains($0.value) }
    }

    /// What the run says of it.
    public var sentence: String {
        let given = classes.map { "the classes " + Self.some($0.map(\.title)) }
        return "takes \(names.map(Self.some) ?? "\(arguments) value\(arguments == 1 ? "" : "s")"); "
            + "gives \(given ?? (results == 1 ? "a number" : "\(results) numbers"))"
    }

    static func some(_ words: [String]) -> String {
        words.prefix(12).map { String($0.prefix(40).filter(\.isPrintable)) }.joined(separator: ", ")
            + (words.count > 12 ? " and \(words.count - 12) more" : "")
    }
}

/// A model of a plan.
public struct PlannedModel: Codable, Hashable, Sendable {
    /// Begins a model that a request carries itself.
    public static let inlinePrefix = "data:;base64,"

    /// The address of its file, or its bytes behind `inlinePrefix`.
    public let source: String
    /// The hash of its bytes.
    public let digest: String
    public let signature: ModelSignature
    /// The memory that loading it takes. Is nil if that is negligible, and in the plans of releases up to
    /// 0.5.0.
    public var loadingBytes: Int?

    public init(source: String, digest: String, signature: ModelSignature) {
        (self.source, self.digest, self.signature) = (source, digest, signature)
    }

    /// Whether a request's word for a model is the address of a file.
    public static func isAddress(_ source: String) -> Bool { !source.hasPrefix(inlinePrefix) }
}

/// A model that is ready to compute.
public protocol ModelEvaluator: Sendable {
    /// Writes some results of `count` pixels; NaN where an argument has no value. A result may take the place
    /// of an argument.
    func evaluate(
        _ arguments: [UnsafePointer<Float>], into wanted: [(result: Int, plane: UnsafeMutablePointer<Float>)],
        count: Int)
}

/// The models of a plan by their names.
public typealias ModelEvaluators = [String: any ModelEvaluator]
