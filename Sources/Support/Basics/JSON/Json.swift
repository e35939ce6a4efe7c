/// A JSON value from a document that nobody vouches for: every access names the type it wants and gets nil
/// otherwise.
public struct Json: Sendable {
    private let document: JsonDocument
    /// The value's number in the document.
    private let index: Int

    /// - Throws: `JsonFault` when the bytes are no JSON.
    public init(_ bytes: [UInt8]) throws { (document, index) = (try JsonDocument(bytes), 0) }

    private init(_ document: JsonDocument, _ index: Int) { (self.document, self.index) = (document, index) }

    private var place: JsonDocument.Place { document.places[index] }
    private var first: UInt8 { document.text[Int(place.start)] }
    /// The value as it is written.
    public var text: ArraySlice<UInt8> { document.text[Int(place.start)..<Int(place.end)] }

    /// Where the value begins, in bytes from the document's first (in UTF-8, without a mark).
    public var start: Int { Int(place.start) }
    /// Whether the value is `null`.
    public var isNull: Bool { first == UInt8(ascii: "n") }

    /// A member of an object; the last of those with the same name.
    public subscript(_ key: String) -> Json? {
        guard first == UInt8(ascii: "{") else { return nil }
        var found: Json?
        var name = index + 1
        while name < place.next {
            if Json(document, name).isName(key) { found = Json(document, name + 1) }
            name = Int(document.places[name + 1].next)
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
        let written = text.dropFirst().dropLast()
        guard written.contains(UInt8(ascii: "\\")) else {
            return written.count == key.utf8.count && written.elementsEqual(key.utf8)
        }
        return string == key
    }

    /// A text; nil also when an escape in it is no Unicode.
    public var string: String? {
        guard first == UInt8(ascii: "\"") else { return nil }
        let written = text.dropFirst().dropLast()
        guard written.contains(UInt8(ascii: "\\")) else { return String(decoding: written, as: UTF8.self) }
        return Self.unescaped(written)
    }

    private static func unescaped(_ written: ArraySlice<UInt8>) -> String? {
        var (units, at): ([UInt16], Int) = ([], written.startIndex)
        var result = ""
        /// Takes up the escapes read so far; two halves of a pair belong together.
        func flush() -> Bool {
            guard !units.isEmpty else { return true }
            guard let text = String(validating: units, as: UTF16.self) else { return false }
            result += text
            units = []
            return true
        }
        while at < written.endIndex {
            guard written[at] == UInt8(ascii: "\\") else {
                guard flush() else { return nil }
                let end = written[at...].firstIndex(of: UInt8(ascii: "\\")) ?? written.endIndex
                result += String(decoding: written[at..<end], as: UTF8.self)
                at = end
                continue
            }
            switch written[at + 1] {
            case UInt8(ascii: "u"):
                let digits = String(decoding: written[(at + 2)...].prefix(4), as: UTF8.self)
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
        guard first == UInt8(ascii: "-") || UInt8(ascii: "0")...UInt8(ascii: "9") ~= first else { return nil }
        return Double(String(decoding: text, as: UTF8.self)).flatMap { $0.isFinite ? $0 : nil }
    }

    /// `true` or `false`.
    public var bool: Bool? {
        switch first {
        case UInt8(ascii: "t"): true
        case UInt8(ascii: "f"): false
        default: nil
        }
    }

    /// The values of a list.
    public var array: [Json]? {
        guard first == UInt8(ascii: "[") else { return nil }
        var (values, value): ([Json], Int) = ([], index + 1)
        while value < place.next {
            values.append(Json(document, value))
            value = Int(document.places[value].next)
        }
        return values
    }

    /// Members in the order of the text, also those with the same name.
    public var fields: [(key: String, value: Json)]? {
        guard first == UInt8(ascii: "{") else { return nil }
        var (fields, name): ([(String, Json)], Int) = ([], index + 1)
        while name < place.next {
            if let key = Json(document, name).string { fields.append((key, Json(document, name + 1))) }
            name = Int(document.places[name + 1].next)
        }
        return fields
    }

    /// Members in order of their names; the last of those with the same name.
    public var members: [(key: String, value: Json)]? {
        guard let fields else { return nil }
        let members = Dictionary(fields.map { ($0.key, $0.value) }, uniquingKeysWith: { $1 })
        return members.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }
}
