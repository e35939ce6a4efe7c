import Basics

/// The lexer of formulas. It reads tokens from left to right, and reports errors with their position.
struct ExpressionScanner {
    static let maxLength = 4096
    static let maxDepth = 64

    let text: String
    /// One byte per character, with typographic symbols normalised.
    private let bytes: [UInt8]
    private(set) var position = 0

    /// - Throws: `RequestError` for a text that is too long.
    init(_ text: String) throws {
        guard text.utf8.count <= Self.maxLength else {
            throw RequestError(
                "expression of \(text.utf8.count) bytes is too long; use at most \(Self.maxLength) bytes")
        }
        self.text = text
        bytes = text.map(FormulaSymbol.byte)
    }

    /// The next byte that is not white space.
    mutating func peek() -> UInt8? {
        skip { $0 == UInt8(ascii: " ") || (9...13).contains($0) }
        return current
    }

    /// Consumes these bytes if they come next.
    mutating func take(_ marks: some Collection<UInt8>) -> Bool {
        guard let next = peek(), next == marks.first, bytes[position...].starts(with: marks) else {
            return false
        }
        position += marks.count
        return true
    }

    mutating func take(_ marks: String) -> Bool { take(marks.utf8) }

    /// Consumes a keyword, ignoring case, if it comes next.
    mutating func take(word wanted: String) -> Bool {
        var ahead = self
        guard ahead.word()?.lowercased() == wanted else { return false }
        self = ahead
        return true
    }

    mutating func expect(_ mark: String) throws {
        guard take(mark) else { throw unexpected(mark) }
    }

    /// The name that comes next, if one does.
    mutating func word() -> String? {
        guard let first = peek(), Self.isLetter(first) else { return nil }
        let start = position
        skip { Self.isLetter($0) || Self.isDigit($0) }
        return String(decoding: bytes[start..<position], as: UTF8.self)
    }

    /// The name between quotation marks that comes next, if one does.
    mutating func quotedName() throws -> String? {
        guard let mark = peek(), "\"'".utf8.contains(mark) else { return nil }
        position += 1
        let start = position
        skip { $0 != mark }
        let written = text(from: start)
        try expect(String(Unicode.Scalar(mark)))
        return written
    }

    mutating func number() throws -> Float? {
        guard let first = peek(), Self.isDigit(first) || first == UInt8(ascii: ".") else { return nil }
        let start = position
        skip(Self.isDigit)
        if current == UInt8(ascii: ".") {
            position += 1
            skip(Self.isDigit)
        }
        if current == UInt8(ascii: "e") || current == UInt8(ascii: "E") {
            position += 1
            if current == UInt8(ascii: "+") || current == UInt8(ascii: "-") { position += 1 }
            skip(Self.isDigit)
        }
        let digits = String(decoding: bytes[start..<position], as: UTF8.self)
        guard let value = Float(digits), value.isFinite else {
            throw failure("\(RequestError.quoted(digits)) is not a number", at: start)
        }
        return value
    }

    /// Reads a signed integer, if one comes next.
    mutating func integer() -> Int? {
        var ahead = self
        let sign = ahead.take("-") ? -1 : 1
        guard let number = try? ahead.number(), let whole = Int32(exactly: number) else { return nil }
        self = ahead
        return sign * Int(whole)
    }

    /// Whether the call that has just been opened has several arguments.
    var hasSeveralArguments: Bool {
        var depth = 0
        for byte in bytes[position...] where depth >= 0 {
            if byte == UInt8(ascii: ","), depth == 0 { return true }
            depth += byte == UInt8(ascii: "(") ? 1 : byte == UInt8(ascii: ")") ? -1 : 0
        }
        return false
    }

    /// Reads the date range between `[`, which is already consumed, and `]`.
    mutating func period() throws -> DateRange {
        let start = position
        skip { $0 != UInt8(ascii: "]") }
        let written = text(from: start)
        try expect("]")
        guard !written.contains(where: "<>=".contains) else {
            throw failure(
                "square brackets must contain a time period; for a condition, write: X where \(written)",
                at: start)
        }
        do { return try DateRange(written) } catch { throw failure("\(error)", at: start) }
    }

    /// Returns the text consumed since a position.
    func text(from start: Int) -> String { String(text.dropFirst(start).prefix(position - start)) }

    private var current: UInt8? { position < bytes.count ? bytes[position] : nil }

    private mutating func skip(_ matches: (UInt8) -> Bool) {
        while let byte = current, matches(byte) { position += 1 }
    }

    private static func isDigit(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
    }

    private static func isLetter(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "_") || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20)
    }

    // MARK: Errors

    func unexpected(_ wanted: String) -> RequestError {
        guard position < bytes.count else {
            return failure("expected \(wanted), but the text ends", at: position)
        }
        let found = text.dropFirst(position).prefix(1)
        let remedy = SyntaxHints.remedy(forRest: text.dropFirst(position)).map { "; " + $0 } ?? ""
        return failure("expected \(wanted), found \(RequestError.quoted(found))\(remedy)", at: position)
    }

    var tooDeep: RequestError {
        RequestError(
            "expression \(RequestError.quoted(text)) is nested more than \(Self.maxDepth) levels deep; "
                + "simplify it")
    }

    func failure(_ reason: String, at offset: Int) -> RequestError {
        RequestError(
            "cannot read expression \(RequestError.quoted(text)) at character \(offset + 1): \(reason)")
    }
}
