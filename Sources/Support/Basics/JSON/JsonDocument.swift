/// A syntax error in a JSON document.
public struct JsonSyntaxError: Error, CustomStringConvertible, Sendable {
    public var reason: String
    /// The byte offset of the error.
    public var byte: Int
    public var description: String { "\(reason) at byte \(byte)" }

    /// Creates an error at a byte offset.
    public init(reason: String, byte: Int) {
        self.reason = reason
        self.byte = byte
    }
}

/// A validated JSON text with an index of the positions of its values.
///
/// Values are decoded on demand: a page of search results has a hundred thousand, of which a job needs a few.
final class JsonDocument: Sendable {
    /// The byte range of a value.
    struct Span {
        var start: Int32
        var end: Int32
        /// The index of the first value after this one and its children.
        var next: Int32
    }

    let text: [UInt8]
    /// All values and object keys, in document order.
    let spans: [Span]

    /// - Parameter bytes: UTF-8, or UTF-16 with a byte order mark.
    /// - Throws: `JsonSyntaxError` if the text is not valid JSON, or is nested more than 512 deep.
    init(_ bytes: [UInt8]) throws {
        text = try Self.plain(bytes)
        spans = try text.withUnsafeBufferPointer { text in
            var scanner = JsonScanner(text)
            try scanner.scan()
            return scanner.spans
        }
    }

    /// Converts the text to UTF-8 without a byte order mark.
    private static func plain(_ bytes: [UInt8]) throws -> [UInt8] {
        guard bytes.count < Int(Int32.max) else { throw JsonSyntaxError(reason: "too long", byte: 0) }
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return Array(bytes[3...]) }
        let isWide = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
        guard isWide else { return bytes }
        guard let text = String(ofFile: bytes) else { throw JsonSyntaxError(reason: "damaged text", byte: 0) }
        return Array(text.utf8)
    }
}

/// Reads a JSON text once from its first byte to its last (RFC 8259).
private struct JsonScanner {
    private(set) var spans: [JsonDocument.Span] = []
    private let text: UnsafeBufferPointer<UInt8>
    private var at = 0
    /// The indices of the arrays and objects that enclose the current byte.
    private var openContainers: [Int] = []

    init(_ text: UnsafeBufferPointer<UInt8>) {
        self.text = text
        spans.reserveCapacity(text.count / 24)
    }

    /// The current byte, or at the end 0, which is invalid anywhere in JSON.
    private var byte: UInt8 { at < text.count ? text[at] : 0 }

    mutating func scan() throws {
        repeat { try begin() } while try advance()
    }

    /// Reads a scalar value, or the start of an array or object.
    private mutating func begin() throws {
        skipSpace()
        let start = at
        switch byte {
        case UInt8(ascii: "{"), UInt8(ascii: "["):
            guard openContainers.count < 512 else { throw syntaxError("nested too deeply") }
            openContainers.append(spans.count)
            recordValue(start)
            at += 1
        case UInt8(ascii: "\""): try string()
        case UInt8(ascii: "t"): try literal("true")
        case UInt8(ascii: "f"): try literal("false")
        case UInt8(ascii: "n"): try literal("null")
        default: try number()
        }
    }

    /// Goes from a value to the next one.
    ///
    /// - Returns: false at the end.
    private mutating func advance() throws -> Bool {
        while let container = openContainers.last {
            skipSpace()
            let isObject = text[Int(spans[container].start)] == UInt8(ascii: "{")
            let hasComma = byte == UInt8(ascii: ",") && spans.count > container + 1
            if hasComma {
                at += 1
                skipSpace()
            }
            // Trailing commas are invalid JSON, but are accepted because hand-edited files often have them.
            if byte == (isObject ? UInt8(ascii: "}") : UInt8(ascii: "]")) {
                at += 1
                spans[container].end = Int32(at)
                spans[container].next = Int32(spans.count)
                openContainers.removeLast()
                continue
            }
            guard hasComma || spans.count == container + 1 else { throw syntaxError("a comma is missing") }
            if isObject { try name() }
            return true
        }
        skipSpace()
        guard at == text.count else { throw syntaxError("text after the end") }
        return false
    }

    private mutating func name() throws {
        skipSpace()
        guard byte == UInt8(ascii: "\"") else { throw syntaxError("a name is missing") }
        try string()
        skipSpace()
        guard byte == UInt8(ascii: ":") else { throw syntaxError("a colon is missing") }
        at += 1
    }

    private mutating func string() throws {
        let start = at
        at += 1
        while byte != UInt8(ascii: "\"") {
            guard byte >= 0x20 else {
                throw syntaxError(at < text.count ? "a control character" : "an unterminated string")
            }
            if byte == UInt8(ascii: "\\") {
                at += 1
                guard #""\/bfnrtu"#.utf8.contains(byte) else { throw syntaxError("an unknown escape") }
            }
            at += 1
        }
        at += 1
        recordValue(start)
    }

    private mutating func literal(_ literal: StaticString) throws {
        let start = at
        for offset in 0..<literal.utf8CodeUnitCount {
            guard byte == literal.utf8Start[offset] else { throw syntaxError("an unknown word") }
            at += 1
        }
        recordValue(start)
    }

    private mutating func number() throws {
        let start = at
        if byte == UInt8(ascii: "-") { at += 1 }
        let isZero = byte == UInt8(ascii: "0")
        let whole = digits()
        guard whole > 0 else { throw syntaxError(at < text.count ? "no value" : "the text ends too early") }
        guard !isZero || whole == 1 else { throw syntaxError("a number that begins with 0") }
        if byte == UInt8(ascii: ".") {
            at += 1
            guard digits() > 0 else { throw syntaxError("an invalid number") }
        }
        if byte | 0x20 == UInt8(ascii: "e") {
            at += 1
            if byte == UInt8(ascii: "+") || byte == UInt8(ascii: "-") { at += 1 }
            guard digits() > 0 else { throw syntaxError("an invalid number") }
        }
        recordValue(start)
    }

    private mutating func digits() -> Int {
        let start = at
        while UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte { at += 1 }
        return at - start
    }

    private mutating func skipSpace() {
        while byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 { at += 1 }
    }

    /// Adds the value from `start` to the current byte to the index.
    private mutating func recordValue(_ start: Int) {
        spans.append(
            JsonDocument.Span(start: Int32(start), end: Int32(at), next: Int32(spans.count + 1)))
    }

    private func syntaxError(_ reason: String) -> JsonSyntaxError {
        JsonSyntaxError(reason: reason, byte: at)
    }
}
