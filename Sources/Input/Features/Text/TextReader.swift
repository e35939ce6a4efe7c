/// Takes numbers, words and marks from a text, from its beginning to its end.
package struct TextReader {
    private let bytes: [UInt8]
    /// Bytes that are read.
    package var at = 0

    package init(_ text: String) { bytes = Array(text.utf8) }

    /// The next byte.
    package var byte: UInt8? { at < bytes.count ? bytes[at] : nil }

    /// Whether nothing but spaces is left.
    package var isAtEnd: Bool { bytes[min(at, bytes.count)...].allSatisfy(Self.isSpace) }

    private static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0D).contains(byte) }

    package mutating func skipSpace() {
        while let byte, Self.isSpace(byte) { at += 1 }
    }

    /// The next bytes, which stay.
    package func next(_ count: Int) -> String {
        String(decoding: bytes[min(at, bytes.count)...].prefix(count), as: UTF8.self)
    }

    /// Takes a mark and the spaces before it, if it is there.
    package mutating func take(_ mark: Unicode.Scalar) -> Bool {
        let start = at
        skipSpace()
        if byte == UInt8(ascii: mark) {
            at += 1
            return true
        }
        at = start
        return false
    }

    /// Takes digits; empty when there are none.
    package mutating func digits() -> String {
        let start = at
        while let byte, (48...57).contains(byte) { at += 1 }
        return String(decoding: bytes[start..<at], as: UTF8.self)
    }

    /// Takes a whole number without a sign; nil, too, when it has more than 18 digits.
    package mutating func whole() -> Int? {
        let digits = digits()
        return digits.utf8.count > 18 ? nil : Int(digits)
    }

    /// Takes letters.
    package mutating func word() -> String {
        let start = at
        while let byte, byte >= 0x80 || (65...90).contains(byte & 0xDF) { at += 1 }
        return String(decoding: bytes[start..<at], as: UTF8.self)
    }

    private static func isOfNumber(_ byte: UInt8) -> Bool {
        switch byte {
        case 48...57, UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: "."): true
        default: byte | 0x20 == UInt8(ascii: "e")
        }
    }

    /// Takes a finite number with its sign, fraction and exponent, and the spaces before it.
    package mutating func number() -> Double? {
        skipSpace()
        let start = at
        while let byte, Self.isOfNumber(byte) { at += 1 }
        guard let number = Double(String(decoding: bytes[start..<at], as: UTF8.self)), number.isFinite else {
            at = start
            return nil
        }
        return number
    }
}
