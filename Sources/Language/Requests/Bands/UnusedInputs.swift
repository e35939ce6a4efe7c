import Basics

/// The files, bands or dates that a job was given, and does not use for one reason.
public struct UnusedInputs: Codable, Hashable, Sendable {
    /// The kind of the inputs. A folder that is skipped as a whole counts as one file.
    public enum Kind: String, Codable, Sendable { case file, band, date, scene }

    private static let maxNames = 100

    public let kind: Kind
    public let reason: String
    public let count: Int
    /// The first names in alphabetical order.
    public let names: [String]

    /// Returns nil without names.
    public init?(_ kind: Kind, _ names: some Collection<String>, _ reason: String) {
        guard !names.isEmpty else { return nil }
        self.kind = kind
        self.reason = reason
        count = names.count
        self.names = names.sorted().prefix(Self.maxNames).map(\.withoutSecrets.onOneLine)
    }

    /// The line of a summary, such as `2 bands (not in any formula): blue, green`.
    public var line: String {
        let shown = names.prefix(kind == .file || kind == .scene ? 1 : 3).map {
            $0.split(separator: "/").last ?? ""
        }
        return "\(count) \(kind.rawValue)\(count == 1 ? "" : "s") (\(reason)): "
            + shown.joined(separator: ", ") + (count > shown.count ? ", …" : "")
    }
}
