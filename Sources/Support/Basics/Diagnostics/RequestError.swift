/// An invalid request. The message says what is wrong and how to correct it.
///
/// Messages name options by their JSON keys in backticks, as in `clip` or `offset=-1000`. The command line
/// rewrites these as flags (`OptionMarkup`).
public struct RequestError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }

    /// Quotes untrusted text for a message. It is cut after 60 characters, and control characters are
    /// replaced so that it cannot forge lines or move a terminal's cursor.
    public static func quoted(_ text: some StringProtocol) -> String {
        let shown = text.prefix(60).map { $0.isPrintable ? $0 : "?" }
        return "\"" + String(shown) + (shown.count < text.count ? "…" : "") + "\""
    }

    /// Formats a number without a trailing `.0`: `-1000`, `0.5`.
    public static func formatted(_ number: Double) -> String {
        number.magnitude < 1e15 && number == number.rounded() ? "\(Int(number))" : "\(number)"
    }
}

extension Character {
    package var isPrintable: Bool { unicodeScalars.allSatisfy(\.isPrintable) }
}

extension RequestError {
    /// Creates the error about a value that is not one of an option's words.
    public init(invalid word: String, for option: String, among words: [String]) {
        self.init(
            "invalid value \(Self.quoted(word)) for \(option): "
                + "\(NameSuggestions.use(insteadOf: word, among: words)) one of "
                + words.joined(separator: ", "))
    }
}
