/// A read-only view of a value in an untrusted JSON document. Each accessor returns nil if the value has
/// another type.
public struct Json: Sendable {
    private let document: JsonDocument
    /// The value's number in the document.
    private let index: Int

    /// - Throws: `JsonSyntaxError` if the bytes are not valid JSON.
    public init(_ bytes: [UInt8]) throws {
        document = try JsonDocument(bytes)
        index = 0
    }

    private init(_ document: JsonDocument, _ index: Int) {
        self.document = document
        self.index = index
    }

    private var span: JsonDocument.Span { document.spans[index] }
    private var firstByte: UInt8 { document.text[Int(span.start)] }
    /// The value as it is written.
    public var text: ArraySlice<UInt8> { document.text[Int(span.start)..<Int(span.end)] }

    /// The value's byte offset in the UTF-8 document, not counting a byte order mark.
    public var start: Int { Int(span.start) }
    /// Whether the value is `null`.
    public var isNull: Bool { firstByte == UInt8(ascii: "n") }

    /// Returns a member of an object. If the key occurs several times, the last one counts.
    public subscript(_ key: String) -> Json? {
        guard firstByte == UInt8(ascii: "{") else { return nil }
        var found: Json?
        var keyIndex = index + 1
        while keyIndex < span.next {
            if Json(document, keyIndex).isName(key) { found = Json(document, keyIndex + 1) }
            keyIndex = Int(document.spans[keyIndex + 1].next)
        }
        return found
    }

    /// The first of several members that is there and not null.
    public subscript(first keys: String...) -> Json? {
        for key in keys {
            if let found = self[key], !found.isNull { return found }
        }
        return nil
    }

    /// Whether this string is `key`.
    private func isName(_ key: String) -> Bool {
        let rawBytes = text.dropFirst().dropLast()
        guard rawBytes.contains(UInt8(ascii: "\\")) else {
            return rawBytes.count == key.utf8.count && rawBytes.elementsEqual(key.utf8)
        }
        return string == key
    }

    /// The value of a string, or nil if it has an invalid Unicode escape.
    public var string: String? {
        guard firstByte == UInt8(ascii: "\"") else { return nil }
        let rawBytes = text.dropFirst().dropLast()
        guard rawBytes.contains(UInt8(ascii: "\\")) else { return String(decoding: rawBytes, as: UTF8.self) }
        return Self.unescaped(rawBytes)
    }

    private static func unescaped(_ rawBytes: ArraySlice<UInt8>) -> String? {
        var (units, at): ([UInt16], Int) = ([], rawBytes.startIndex)
        var result = ""
        /// Decodes the pending escapes together, because they may form surrogate pairs.
        func flush() -> Bool {
            guard !units.isEmpty else { return true }
            guard let text = String(validating: units, as: UTF16.self) else { return false }
            result += text
            units = []
            return true
        }
        while at < rawBytes.endIndex {
            guard rawBytes[at] == UInt8(ascii: "\\") else {
                guard flush() else { return nil }
                let end = rawBytes[at...].firstIndex(of: UInt8(ascii: "\\")) ?? rawBytes.endIndex
                result += String(decoding: rawBytes[at..<end], as: UTF8.self)
                at = end
                continue
            }
            switch rawBytes[at + 1] {
            case UInt8(ascii: "u"):
                let digits = String(decoding: rawBytes[(at + 2)...].prefix(4), as: UTF8.self)
                guard digits.utf8.count == 4, digits.utf8.first != UInt8(ascii: "+"),
                    let unit = UInt16(digits, radix: 16)
                else { return nil }
                units.append(unit)
                at += 4
            case UInt8(ascii: "n"): units.append(10)
            case UInt8(ascii: "t"): units.append(9)
            case UInt8(ascii: "r"): units.append(13)
            case UInt8(ascii: "b"): units.append(8)
            case UInt8(ascii: "f"): units.append(12)
            case let mark: units.append(UInt16(mark))
            }
            at += 2
        }
        return flush() ? result : nil
    }

    /// A finite number; no boolean, no text.
    public var number: Double? {
        guard firstByte == UInt8(ascii: "-") || UInt8(ascii: "0")...UInt8(ascii: "9") ~= firstByte else {
            return nil
        }
        return Double(String(decoding: text, as: UTF8.self)).flatMap { $0.isFinite ? $0 : nil }
    }

    /// The first two elements of a list, if they are numbers. Unlike `array`, it allocates no list.
    package var firstTwoNumbers: SIMD2<Double>? {
        guard firstByte == UInt8(ascii: "["), index + 2 < span.next,
            let first = Json(document, index + 1).number,
            let second = Json(document, index + 2).number
        else { return nil }
        return SIMD2(first, second)
    }

    /// `true` or `false`.
    public var bool: Bool? {
        switch firstByte {
        case UInt8(ascii: "t"): true
        case UInt8(ascii: "f"): false
        default: nil
        }
    }

    /// The values of a list.
    public var array: [Json]? {
        guard firstByte == UInt8(ascii: "[") else { return nil }
        var (values, value): ([Json], Int) = ([], index + 1)
        while value < span.next {
            values.append(Json(document, value))
            value = Int(document.spans[value].next)
        }
        return values
    }

    /// An object's members in document order, including duplicate keys.
    public var fields: [(key: String, value: Json)]? {
        guard firstByte == UInt8(ascii: "{") else { return nil }
        var (fields, keyIndex): ([(String, Json)], Int) = ([], index + 1)
        while keyIndex < span.next {
            if let key = Json(document, keyIndex).string {
                fields.append((key, Json(document, keyIndex + 1)))
            }
            keyIndex = Int(document.spans[keyIndex + 1].next)
        }
        return fields
    }

    /// An object's members sorted by key. If a key occurs several times, the last one counts.
    public var members: [(key: String, value: Json)]? {
        guard let fields else { return nil }
        let members = Dictionary(fields.map { ($0.key, $0.value) }, uniquingKeysWith: { $1 })
        return members.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }
}
