import Basics

/// Decodes a request's `clip` option, which is a file path, a GeoJSON string or a GeoJSON object.
struct ClipOptionValue: Decodable {
    /// The path or the GeoJSON text.
    let text: String

    init(from decoder: any Decoder) throws {
        do { text = try decoder.singleValueContainer().decode(String.self) } catch is DecodingError {
            let part = try JSONValue(from: decoder)
            guard case .object = part else {
                throw RequestError(
                    "`clip` must be the path of a file, or GeoJSON such as {\"type\": \"Polygon\", …}")
            }
            text = part.canonical
        }
    }
}

extension JSONValue {
    /// The value as compact JSON with sorted keys, so that equal values give equal text.
    fileprivate var canonical: String {
        switch self {
        case .none: "null"
        case .flag(let flag): "\(flag)"
        case .number(let number): "\(number)"
        case .longNumber(let digits): digits
        case .text(let string): Self.quoted(string)
        case .list(let parts): "[" + parts.map(\.canonical).joined(separator: ",") + "]"
        case .object(let parts):
            "{"
                + parts.sorted { $0.key < $1.key }.map { Self.quoted($0.key) + ":" + $0.value.canonical }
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
