import Mosaic

/// Messages and help mark the options that they name, with the key and the value of a written request:
/// `clip`, `offset=-1000`. The marks travel in the text, through HTTP and through nodes of any version. Here
/// they become flags: --clip, --offset -1000. The words around them play no part.
enum OptionWords {
    /// By key. Those of the machine are no options of a request.
    private static let flags =
        Dictionary(uniqueKeysWithValues: RequestOption.all.map { ($0.key, $0.flagName) })
        .merging(["out", "store", "memory", "threads", "stac"].map { ($0, $0) } + [("scenes", "scene")]) {
            $1
        }

    /// A text with flags in the place of its marks.
    static func worded(_ text: String) -> String {
        guard text.utf8.contains(UInt8(ascii: "`")) else { return text }
        return text.replacing(compiled(/`([a-z_]+)(?:=([^`]*))?`/)) { match in
            // Some messages quote other words so.
            guard let flag = flags[String(match.1)] else { return String(match.0) }
            switch match.2 {
            case nil, "true": return "--\(flag)"
            case "false": return "--no-\(flag)"
            case let value?: return "--\(flag) \(value)"
            }
        }
    }
}
