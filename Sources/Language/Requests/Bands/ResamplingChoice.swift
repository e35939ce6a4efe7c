import Basics

/// The value of the option `resampling`: a general method, and others for single bands or layers, as in
/// `cubic,people=sum`.
public struct ResamplingChoice: Codable, Hashable, Sendable {
    public var general = Resampling.bilinear
    public var named: [String: Resampling] = [:]

    /// Creates the default choice.
    public init() {}

    /// - Throws: `RequestError` for an unknown method.
    init(_ text: String) throws {
        for entry in text.lowercased().split(separator: ",", omittingEmptySubsequences: false) {
            let words = entry.split(separator: "=", maxSplits: 1).map { String($0.withoutOuterSpaces) }
            guard let method = Resampling(rawValue: words.last ?? "") else {
                throw RequestError(
                    unknown: words.last ?? "", for: "`resampling`", among: Resampling.allCases.map(\.rawValue)
                )
            }
            if words.count > 1 { named[words[0]] = method } else { general = method }
        }
    }

    public init(from decoder: any Decoder) throws { try self.init(String(from: decoder)) }

    public func encode(to encoder: any Encoder) throws {
        let pairs = named.map { "\($0)=\($1.rawValue)" }.sorted()
        try ([general.rawValue] + pairs).joined(separator: ",").encode(to: encoder)
    }

    /// The method of the bands that have none of their own.
    public var kernel: Resampling { general.isByArea ? .bilinear : general }

    /// Returns the `Band.method` of a band or layer. Classes are summed only if they are named.
    ///
    /// - Parameter isCount: whether the metadata say that the values are counts per cell.
    public func method(of name: String, mayBeClasses: Bool, isCount: Bool) -> Resampling? {
        if let method = named[name] { return method }
        if isCount, general == .bilinear || general == .sum { return .sum }
        return general == .mode || general == .sum && !mayBeClasses ? general : nil
    }

    /// - Throws: `RequestError` if a name is not one of the job's bands and layers.
    public func checkNames(among known: Set<String>) throws {
        guard let name = named.keys.filter({ !known.contains($0) }).min() else { return }
        throw RequestError(invalid: name, for: "a band or layer in `resampling`", among: known.sorted())
    }
}
