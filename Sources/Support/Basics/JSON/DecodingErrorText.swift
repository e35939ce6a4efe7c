/// Says what is wrong with JSON in terms of its fields: `inputs.resolution` must be a number.
public enum DecodingErrorText {
    /// Converts a decoding error to a message for the author of the JSON.
    public static func message(_ error: any Error) -> String {
        guard let decoding = error as? DecodingError else { return "\(error)" }
        return switch decoding {
        case .typeMismatch(let type, let context), .valueNotFound(let type, let context):
            "\(keyPath(context.codingPath)) must be \(noun(type))"
        case .keyNotFound(let key, let context):
            "\(keyPath(context.codingPath + [key])) is missing"
        case .dataCorrupted(let context) where context.codingPath.isEmpty: "it is not valid JSON"
        case .dataCorrupted(let context): "\(keyPath(context.codingPath)) is not a valid value"
        @unknown default: "it cannot be read"
        }
    }

    /// Formats a coding path, such as `expressions[0].name`. It is empty for the whole document.
    public static func path(_ keys: [any CodingKey]) -> String {
        keys.reduce(into: "") { text, key in
            if let index = key.intValue {
                text += "[\(index)]"
            } else {
                text += (text.isEmpty ? "" : ".") + key.stringValue
            }
        }
    }

    private static func keyPath(_ keys: [any CodingKey]) -> String {
        keys.isEmpty ? "the document" : "`\(path(keys))`"
    }

    private static func noun(_ type: any Any.Type) -> String {
        switch type {
        case is String.Type: "a string"
        case is Double.Type: "a number"
        case is Int.Type: "an integer"
        case is Bool.Type: "true or false"
        default: "\(type)".hasPrefix("Array") ? "an array" : "an object"
        }
    }
}
