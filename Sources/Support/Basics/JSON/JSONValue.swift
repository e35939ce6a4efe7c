import Foundation

/// A JSON value that can be built, changed and encoded. To read a few members of a large document, use
/// `Json`.
public enum JSONValue: Codable, Equatable, Sendable {
    case none
    case flag(Bool)
    case number(Double)
    /// The digits of a number that a `Double` would round, such as a long ID. Only `init(copying:)` and
    /// `integer` make it.
    case longNumber(String)
    case text(String)
    case list([JSONValue])
    case object([String: JSONValue])

    /// - Throws: `JsonSyntaxError` if the bytes are not valid JSON.
    public init(parsing bytes: some Sequence<UInt8>) throws { try self.init(try Json(Array(bytes))) }

    /// Copies a value that will be written again. Unlike `init(parsing:)`, it keeps the digits of long
    /// numbers, and the last of several members with the same key.
    ///
    /// - Throws: `JsonSyntaxError` for a number out of range or an invalid escape sequence.
    public init(copying json: Json) throws {
        if let list = json.array {
            self = .list(try list.map(JSONValue.init(copying:)))
        } else if let fields = json.fields {
            self = .object(Dictionary(try fields.map { ($0.key, try JSONValue(copying: $0.value)) }) { $1 })
        } else if let number = json.number {
            let text = String(decoding: json.text, as: UTF8.self)
            self =
                Int(text).map(Self.integer) ?? Self.longDigits(of: text).map(Self.longNumber)
                ?? .number(number)
        } else {
            try self.init(json)
        }
    }

    /// Returns a number in positional notation, if a `Double` may round it and a `Decimal` can hold it.
    private static func longDigits(of text: String) -> String? {
        let mantissa = text.utf8.prefix { $0 != UInt8(ascii: "e") }
        guard mantissa.count > 17, (-128...127).contains(Int(text.dropFirst(mantissa.count + 1)) ?? 0) else {
            return nil
        }
        return Decimal(string: text)?.description
    }

    private init(_ json: Json) throws {
        if let list = json.array {
            self = .list(try list.map { try JSONValue($0) })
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
            throw JsonSyntaxError(
                reason: "a number out of range, or an invalid escape sequence", byte: json.start)
        }
    }

    /// Decodes any JSON value.
    public init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        // Each failed attempt builds a coding path, so the usual types come first and no attempt goes deeper
        // than one level.
        if value.decodeNil() {
            self = .none
        } else if var list = try? decoder.unkeyedContainer() {
            var elements: [JSONValue] = []
            // A short array is usually a GeoJSON position, which decodes faster as a whole.
            if let numbers = list.count ?? 0 <= 4 ? (try? value.decode([Double].self)) : nil {
                elements = numbers.map(JSONValue.number)
            } else {
                while !list.isAtEnd { elements.append(try list.decode(JSONValue.self)) }
            }
            self = .list(elements)
        } else if (try? decoder.container(keyedBy: StringCodingKey.self)) != nil {
            self = .object(try value.decode([String: JSONValue].self))
        } else if let number = try? value.decode(Double.self) {
            self = .number(number)
        } else if let flag = try? value.decode(Bool.self) {
            self = .flag(flag)
        } else {
            self = .text(try value.decode(String.self))
        }
    }

    /// Encodes the value.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .none: try container.encodeNil()
        case .flag(let value): try container.encode(value)
        case .number(let value):
            // Integers are written as 14, not 14.0.
            if let whole = Int(exactly: value) {
                try container.encode(whole)
            } else {
                try container.encode(value)
            }
        case .longNumber(let digits): try container.encode(Decimal(string: digits))
        case .text(let value): try container.encode(value)
        case .list(let value): try container.encode(value)
        case .object(let value): try container.encode(value)
        }
    }

    /// A field of an object.
    public subscript(key: String) -> JSONValue? {
        guard case .object(let fields) = self else { return nil }
        return fields[key]
    }

    /// The members of an object.
    public var fields: [String: JSONValue]? { if case .object(let fields) = self { fields } else { nil } }
    /// The value of a string.
    public var text: String? { if case .text(let value) = self { value } else { nil } }
    /// The value of a number.
    public var number: Double? {
        if case .longNumber(let digits) = self { return Double(digits) }
        return if case .number(let value) = self { value } else { nil }
    }
    /// The elements of an array.
    public var list: [JSONValue]? { if case .list(let value) = self { value } else { nil } }
    /// A list of numbers.
    public var numbers: [Double]? { list.map { $0.compactMap(\.number) } }
}

extension JSONValue {
    /// Builds a number that is written with all its digits.
    public static func integer(_ value: Int) -> JSONValue {
        value.magnitude <= 1 << 53 ? .number(Double(value)) : .longNumber("\(value)")
    }

    /// Builds a list of numbers.
    public static func numbers(_ values: [Double]) -> JSONValue { .list(values.map(JSONValue.number)) }

    /// Builds a list of strings.
    public static func texts(_ values: [String]) -> JSONValue { .list(values.map(JSONValue.text)) }
}

extension JSONValue: ExpressibleByStringInterpolation, ExpressibleByArrayLiteral,
    ExpressibleByDictionaryLiteral
{
    public init(stringLiteral value: String) { self = .text(value) }

    public init(arrayLiteral elements: JSONValue...) { self = .list(elements) }

    public init(dictionaryLiteral members: (String, JSONValue)...) {
        self = .object(Dictionary(uniqueKeysWithValues: members))
    }
}
