/// Why a text is no JSON.
public struct JsonFault: Error, CustomStringConvertible, Sendable {
    /// What is wrong there.
    public var reason: String
    /// Bytes before it.
    public var byte: Int
    public var description: String { "\(reason) at byte \(byte)" }

    /// A fault at a place.
    public init(reason: String, byte: Int) { (self.reason, self.byte) = (reason, byte) }
}

/// The text of a JSON document, checked, and where in it each value stands.
///
/// Nothing else is made of it: a page of a search has a hundred thousand values, of which a job needs a few.
final class JsonDocument: Sendable {
    /// A value's place in the text, and in the list of all.
    struct Place {
        var start: Int32
        var end: Int32
        /// The number of the first value behind this one and all that it holds.
        var next: Int32
    }

    let text: [UInt8]
    /// All values in the order of the text; of an object each name and its value.
    let places: [Place]

    /// - Parameter bytes: text in UTF-8, or in another form of Unicode with its mark.
    /// - Throws: `JsonFault` when it is no JSON, or nested more than 512 deep.
    init(_ bytes: [UInt8]) throws {
        text = try Self.plain(bytes)
        places = try text.withUnsafeBufferPointer { text in
            var scanner = JsonScanner(text)
            try scanner.scan()
            return scanner.places
        }
    }

    /// The text in UTF-8 without a mark.
    private static func plain(_ bytes: [UInt8]) throws -> [UInt8] {
        guard bytes.count < Int(Int32.max) else { throw JsonFault(reason: "too long", byte: 0) }
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return Array(bytes[3...]) }
        let isWide = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
        guard isWide else { return bytes }
        guard let text = String(ofFile: bytes) else { throw JsonFault(reason: "damaged text", byte: 0) }
        return Array(text.utf8)
    }
}

/// Reads a JSON text once from its first byte to its last (RFC 8259).
private struct JsonScanner {
    private(set) var places: [JsonDocument.Place] = []
    private let text: UnsafeBufferPointer<UInt8>
    private var at = 0
    /// The numbers of the lists and objects around the current byte.
    private var open: [Int] = []

    init(_ text: UnsafeBufferPointer<UInt8>) {
        self.text = text
        places.reserveCapacity(text.count / 24)
    }

    /// The current byte; 0, which stands nowhere in JSON, at the end.
    private var byte: UInt8 { at < text.count ? text[at] : 0 }

    mutating func scan() throws {
        repeat { try begin() } while try goOn()
    }

    /// Reads a value, or the beginning of one that holds others.
    private mutating func begin() throws {
        skipSpace()
        let start = at
        switch byte {
        case UInt8(ascii: "{"), UInt8(ascii: "["):
            guard open.count < 512 else { throw fault("nested too deeply") }
            open.append(places.count)
            note(start)
            at += 1
        case UInt8(ascii: "\""): try string()
        case UInt8(ascii: "t"): try word("true")
        case UInt8(ascii: "f"): try word("false")
        case UInt8(ascii: "n"): try word("null")
        default: try number()
        }
    }

    /// Goes from a value to the next one.
    ///
    /// - Returns: false at the end.
    private mutating func goOn() throws -> Bool {
        while let container = open.last {
            skipSpace()
            let isObject = text[Int(places[container].start)] == UInt8(ascii: "{")
            let hasComma = byte == UInt8(ascii: ",") && places.count > container + 1
            if hasComma {
                at += 1
                skipSpace()
            }
            // A comma before the end is no JSON, and in many files that people edit.
            if byte == (isObject ? UInt8(ascii: "}") : UInt8(ascii: "]")) {
                at += 1
                places[container].end = Int32(at)
                places[container].next = Int32(places.count)
                open.removeLast()
                continue
            }
            guard hasComma || places.count == container + 1 else { throw fault("a comma is missing") }
            if isObject { try name() }
            return true
        }
        skipSpace()
        guard at == text.count else { throw fault("text after the end") }
        return false
    }

    private mutating func name() throws {
        skipSpace()
        guard byte == UInt8(ascii: "\"") else { throw fault("a name is missing") }
        try string()
        skipSpace()
        guard byte == UInt8(ascii: ":") else { throw fault("a colon is missing") }
        at += 1
    }

    private mutating func string() throws {
        let start = at
        at += 1
        while byte != UInt8(ascii: "\"") {
            guard byte >= 0x20 else {
                throw fault(at < text.count ? "a control character" : "an open string")
            }
            if byte == UInt8(ascii: "\\") {
                at += 1
                guard #""\/bfnrtu"#.utf8.contains(byte) else { throw fault("an unknown escape") }
            }
            at += 1
        }
        at += 1
        note(start)
    }

    private mutating func word(_ word: StaticString) throws {
        let start = at
        for offset in 0..<word.utf8CodeUnitCount {
            guard byte == word.utf8Start[offset] else { throw fault("an unknown word") }
            at += 1
        }
        note(start)
    }

    private mutating func number() throws {
        let start = at
        if byte == UInt8(ascii: "-") { at += 1 }
        let isZero = byte == UInt8(ascii: "0")
        let whole = digits()
        guard whole > 0 else { throw fault(at < text.count ? "no value" : "the text ends too early") }
        guard !isZero || whole == 1 else { throw fault("a number that begins with 0") }
        if byte == UInt8(ascii: ".") {
            at += 1
            guard digits() > 0 else { throw fault("a broken number") }
        }
        if byte | 0x20 == UInt8(ascii: "e") {
            at += 1
            if byte == UInt8(ascii: "+") || byte == UInt8(ascii: "-") { at += 1 }
            guard digits() > 0 else { throw fault("a broken number") }
        }
        note(start)
    }

    private mutating func digits() -> Int {
        let start = at
        while UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte { at += 1 }
        return at - start
    }

    private mutating func skipSpace() {
        while byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 { at += 1 }
    }

    /// Lists a value from `start` to the current byte.
    private mutating func note(_ start: Int) {
        places.append(
            JsonDocument.Place(start: Int32(start), end: Int32(at), next: Int32(places.count + 1)))
    }

    private func fault(_ reason: String) -> JsonFault {
        JsonFault(reason: reason, byte: at)
    }
}
