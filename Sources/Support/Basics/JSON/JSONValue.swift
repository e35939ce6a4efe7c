import Mosaic

/// JSON whose form is another program's.
enum JSONValue: Encodable, Equatable, Sendable {
    case none
    case flag(Bool)
    case number(Double)
    case text(String)
    case list([JSONValue])
    case object([String: JSONValue])

    /// - Throws: `JsonFault` when the bytes are no JSON.
    init(parsing bytes: some Sequence<UInt8>) throws { try self.init(try Json(Array(bytes))) }

    private init(_ json: Json) throws {
        if let list = json.array {
            self = .list(try list.map(JSONValue.init))
        } else if let fields = json.fields {
            self = .object(
                Dictionary(try fields.map { ($0.key, try JSONValue($0.value)) }) { first, _ in first })
        } else if json.isNull {
            self = .none
        } else if let value = json.number.map(Self.number) ?? json.string.map(Self.text)
            ?? json.bool.map(Self.flag)
        {
            self = value
        } else {
            throw JsonFault(reason: "a number out of range, or a broken escape", byte: json.start)
        }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .none: try container.encodeNil()
        case .flag(let value): try container.encode(value)
        case .number(let value):
            // A whole number stays one: 14 and not 14.0.
            if let whole = Int(exactly: value) {
                try container.encode(whole)
            } else {
                try container.encode(value)
            }
        case .text(let value): try container.encode(value)
        case .list(let value): try container.encode(value)
        case .object(let value): try container.encode(value)
        }
    }

    /// A field of an object.
    subscript(key: String) -> JSONValue? {
        guard case .object(let fields) = self else { return nil }
        return fields[key]
    }

    /// Those of an object.
    var fields: [String: JSONValue]? { if case .object(let fields) = self { fields } else { nil } }
    var text: String? { if case .text(let value) = self { value } else { nil } }
    var number: Double? { if case .number(let value) = self { value } else { nil } }
    var list: [JSONValue]? { if case .list(let value) = self { value } else { nil } }
    /// A list of numbers.
    var numbers: [Double]? { list.map { $0.compactMap(\.number) } }
}
