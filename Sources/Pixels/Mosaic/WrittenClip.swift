/// A clip as requests write it: the path of a file, GeoJSON as text, or the GeoJSON itself.
struct WrittenClip: Decodable {
    /// The path or the text.
    let text: String

    init(from decoder: any Decoder) throws {
        do { text = try decoder.singleValueContainer().decode(String.self) } catch is DecodingError {
            let part = try Part(from: decoder)
            guard case .object = part else {
                throw RequestError(
                    "`clip` must be the path of a file, or GeoJSON such as {\"type\": \"Polygon\", …}")
            }
            text = part.text
        }
    }

    /// A value of JSON that is written again.
    private enum Part: Decodable {
        case none
        case flag(Bool)
        case number(Double)
        case string(String)
        case list([Part])
        case object([String: Part])

        init(from decoder: any Decoder) throws {
            let value = try decoder.singleValueContainer()
            // Each try that fails costs the path to the value: the usual kinds come first, and no try goes
            // deeper than one level.
            if value.decodeNil() {
                self = .none
            } else if var list = try? decoder.unkeyedContainer() {
                var parts: [Part] = []
                if let corner = list.count ?? 0 <= 4 ? (try? value.decode([Double].self)) : nil {
                    parts = corner.map(Part.number)
                } else {
                    while !list.isAtEnd { parts.append(try list.decode(Part.self)) }
                }
                self = .list(parts)
            } else if (try? decoder.container(keyedBy: WrittenKey.self)) != nil {
                self = .object(try value.decode([String: Part].self))
            } else if let number = try? value.decode(Double.self) {
                self = .number(number)
            } else if let flag = try? value.decode(Bool.self) {
                self = .flag(flag)
            } else {
                self = .string(try value.decode(String.self))
            }
        }

        /// Equal values give equal text.
        var text: String {
            switch self {
            case .none: "null"
            case .flag(let flag): "\(flag)"
            case .number(let number): "\(number)"
            case .string(let string): Self.quoted(string)
            case .list(let parts): "[" + parts.map(\.text).joined(separator: ",") + "]"
            case .object(let parts):
                "{"
                    + parts.sorted { $0.key < $1.key }.map { Self.quoted($0.key) + ":" + $0.value.text }
                    .joined(separator: ",") + "}"
            }
        }

        private static func quoted(_ string: String) -> String {
            let escaped = string.unicodeScalars.map { scalar -> String in
                switch scalar {
                case "\"", "\\": return "\\\(scalar)"
                case _ where scalar.value < 32:
                    let digits = String(scalar.value, radix: 16)
                    return "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
                default: return String(scalar)
                }
            }
            return "\"" + escaped.joined() + "\""
        }
    }
}
