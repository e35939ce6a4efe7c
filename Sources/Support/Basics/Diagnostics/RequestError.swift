/// A request that cannot be carried out, as a sentence: what is wrong, which part, what to do.
///
/// Sentences name a field as a written request has it, between backticks and perhaps with a value: `clip`,
/// `offset=-1000`. How a reader sets it, the command line alone knows (`OptionWords`).
public struct RequestError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }

    /// Text from a user or a file, fit for a sentence: quoted, cut after 60 characters, and with
    /// every control character replaced, so that it can neither forge lines nor move a terminal's cursor.
    public static func quoted(_ text: some StringProtocol) -> String {
        let shown = text.prefix(60).map { $0.isPrintable ? $0 : "?" }
        return "\"" + String(shown) + (shown.count < text.count ? "…" : "") + "\""
    }

    /// A number as a person writes it: `-1000`, `0.5`.
    public static func shown(_ number: Double) -> String {
        number.magnitude < 1e15 && number == number.rounded() ? "\(Int(number))" : "\(number)"
    }
}

extension Character {
    /// Whether all of it only shows itself.
    var isPrintable: Bool { unicodeScalars.allSatisfy(\.isPrintable) }
}
