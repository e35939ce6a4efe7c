import Basics

/// The method that fills gaps in a time series (Expressions.md, Filling).
public enum FillRule: Codable, Hashable, Sendable, CustomStringConvertible {
    /// Interpolates linearly between values that are at most this many days apart.
    case linear(Double)
    /// Smooths with a Gaussian kernel of this standard deviation in days.
    case gauss(Double)

    /// The upper limit of either parameter, which is ten years.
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
                "`fill` \(RequestError.quoted(text)) is invalid; use linear:DAYS to interpolate gaps of up "
                    + "to DAYS days (such as linear:60) or gauss:DAYS to smooth; the limit is "
                    + "\(Int(Self.maxDays)) days")
        }
        self = parts[0] == "linear" ? .linear(days) : .gauss(days)
    }

    public init(from decoder: any Decoder) throws { try self.init(String(from: decoder)) }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }

    /// The method as requests write it.
    public var description: String {
        switch self {
        case .linear(let days): "linear:\(Int(exactly: days).map(String.init) ?? String(days))"
        case .gauss(let days): "gauss:\(Int(exactly: days).map(String.init) ?? String(days))"
        }
    }

    /// The distance in days over which a value affects others.
    package var reach: Double {
        switch self {
        case .linear(let days): days
        case .gauss(let days): 4 * days
        }
    }
}
