import Basics
import Foundation
import Requests

/// Rewrites the request keys in messages and help as command-line flags. Messages mark a key with backticks,
/// as in `clip` or `offset=-1000`, which become --clip and --offset -1000 regardless of the surrounding text.
/// The markup is plain text, so it passes through HTTP and nodes of any version.
enum OptionMarkup {
    /// The flag name for each key, including flags such as --threads that are not request options.
    private static let flags =
        Dictionary(uniqueKeysWithValues: RequestOption.all.map { ($0.key, $0.flagName) })
        .merging(
            ["out", "store", "memory", "threads", "stac", "python"].map { ($0, $0) } + [("scenes", "scene")]
        ) {
            $1
        }

    /// The Python module sets this variable, because it writes the keys as its own keywords.
    private static let keepsMarkup = ProcessInfo.processInfo.environment["_ARBUTUS_KEEPS_MARKUP"] != nil

    /// Replaces each marked key in a text with its flag.
    static func withFlags(_ text: String) -> String {
        guard !keepsMarkup, text.utf8.contains(UInt8(ascii: "`")) else { return text }
        return text.replacing(compiled(/`([a-z_]+)(?:=([^`]*))?`/)) { match in
            // Some messages put other words in backticks, too.
            guard let flag = flags[String(match.1)] else { return String(match.0) }
            switch match.2 {
            case nil, "true": return "--\(flag)"
            case "false": return "--no-\(flag)"
            case let value?: return "--\(flag) \(value)"
            }
        }
    }
}
