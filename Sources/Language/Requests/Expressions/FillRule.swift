/// How the gaps of a series are closed (Time.md, Filling).
public enum FillRule: Codable, Hashable, Sendable, CustomStringConvertible {
    /// Along a straight line between two values that are at most so many days apart.
    case linear(Double)
    /// A weighted mean whose weights fall off with this deviation in days.
    case gauss(Double)

    /// The most days of a rule: ten years.
    public static let maxDays = 3660.0

    /// Reads `linear:60` or `gauss:16`.
    ///
    /// - Throws: `RequestError` that shows the right form.
    public init(_ text: String) throws {
        let parts = text.lowercased().filter { $0 != " " }.split(separator: ":")
        guard parts.count == 2, ["linear", "gauss"].contains(parts[0]), let days = Double(parts[1]), days > 0,
            days <= Self.maxDays
        else {
            throw RequestError(
                "`fill` \(RequestError.quoted(text)) is invalid; use linear:DAYS for gaps up to that length, "
                    + "or gauss:DAYS to smooth, such as linear:60, with up to \(Int(Self.maxDays)) days")
        }
        self = parts[0] == "linear" ? .linear(days) : .gauss(days)
    }

    public init(from decoder: any Decoder) throws { try self.init(String(from: decoder)) }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }

    /// As people write it.
    public var description: String {
        switch self {
        case .linear(let days): "linear:\(Int(exactly: days).map(String.init) ?? String(days))"
        case .gauss(let days): "gauss:\(Int(exactly: days).map(String.init) ?? String(days))"
        }
    }

    /// Days within which a value has a say.
    var reach: Double {
        switch self {
        case .linear(let days): days
        case .gauss(let days): 4 * days
        }
    }
}
