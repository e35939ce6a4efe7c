import Basics

/// The inputs, outputs and cost of a trained model (Models.md).
public struct ModelSignature: Codable, Hashable, Sendable {
    /// The maximum number of input features.
    public static let maxArguments = 1024
    /// The maximum number of arithmetic operations per pixel, for a model as for a whole plan.
    public static let maxCost = 5_000_000

    public let arguments: Int
    /// The argument names, if the file lists them.
    public let names: [String]?
    /// The number of results. A classifier gives the class, optionally followed by each class's probability.
    public var results: Int
    public let classes: [OutputClass]?
    /// The arithmetic operations per pixel, and the model's size in memory.
    public let cost, bytes: Int
    /// Is nil unless the file says how its training table was made.
    public var recipe: TrainingRecipe?

    public init(
        arguments: Int, names: [String]?, results: Int, classes: [OutputClass]?, cost: Int, bytes: Int
    ) {
        self.arguments = arguments
        self.names = names
        self.results = results
        self.classes = classes
        self.cost = cost
        self.bytes = bytes
    }

    /// Whether all counts and values are within their limits.
    package var isValid: Bool {
        (1...Self.maxArguments).contains(arguments) && names?.count ?? arguments == arguments
            && [results - 1, cost, bytes].allSatisfy((0...1 << 32).contains)
            && (1...OutputClass.maxCount).contains(classes?.count ?? 1)
            && (classes ?? []).allSatisfy { OutputClass.values.contains($0.value) }
    }

    /// A one-line summary for the job's report.
    public var sentence: String {
        let given = classes.map { "the classes " + Self.abbreviatedList($0.map(\.title)) }
        return
            "takes \(names.map(Self.abbreviatedList) ?? "\(arguments) value\(arguments == 1 ? "" : "s")"); "
            + "gives \(given ?? (results == 1 ? "a number" : "\(results) numbers"))"
    }

    static func abbreviatedList(_ words: [String]) -> String {
        words.prefix(12).map { String($0.prefix(40).filter(\.isPrintable)) }.joined(separator: ", ")
            + (words.count > 12 ? " and \(words.count - 12) more" : "")
    }
}

/// A model of a plan.
public struct PlannedModel: Codable, Hashable, Sendable {
    /// The prefix of a model that is embedded in the request.
    public static let inlinePrefix = "data:;base64,"

    /// The file's path or URL, or `inlinePrefix` followed by its bytes.
    public let source: String
    /// The hash of its bytes.
    public let digest: String
    public let signature: ModelSignature
    /// The memory that loading it takes. Is nil if that is negligible, and in the plans of releases up to
    /// 0.5.0.
    public var loadingBytes: Int?

    public init(source: String, digest: String, signature: ModelSignature) {
        self.source = source
        self.digest = digest
        self.signature = signature
    }

    /// Returns whether a source refers to a file, as opposed to an embedded model.
    public static func isAddress(_ source: String) -> Bool { !source.hasPrefix(inlinePrefix) }
}

/// A model that is ready to compute.
public protocol ModelEvaluator: Sendable {
    /// Writes the wanted results for `count` pixels, with NaN where an argument is nodata. A result may
    /// overwrite an argument's buffer.
    func evaluate(
        _ arguments: [UnsafePointer<Float>], into wanted: [(result: Int, plane: UnsafeMutablePointer<Float>)],
        count: Int)
}

/// The models of a plan by their names.
public typealias ModelEvaluators = [String: any ModelEvaluator]
