/// Scans numbers, words and punctuation from a string, for small parsers such as the one for WKT.
package struct TextReader {
    private let bytes: [UInt8]
    /// The number of bytes consumed so far.
    package var offset = 0

    package init(_ text: String) { bytes = Array(text.utf8) }

    package var byte: UInt8? { offset < bytes.count ? bytes[offset] : nil }

    /// Whether nothing but spaces is left.
    package var isAtEnd: Bool { bytes[min(offset, bytes.count)...].allSatisfy(Self.isSpace) }

    private static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0D).contains(byte) }

    package mutating func skipSpace() {
        while let byte, Self.isSpace(byte) { offset += 1 }
    }

    /// Returns the next bytes without consuming them.
    package func next(_ count: Int) -> String {
        String(decoding: bytes[min(offset, bytes.count)...].prefix(count), as: UTF8.self)
    }

    /// Consumes a character and the spaces before it, if it comes next.
    package mutating func take(_ mark: Unicode.Scalar) -> Bool {
        let start = offset
        skipSpace()
        if byte == UInt8(ascii: mark) {
            offset += 1
            return true
        }
        offset = start
        return false
    }

    /// Consumes a run of digits, which may be empty.
    package mutating func digits() -> String {
        let start = offset
        while let byte, (48...57).contains(byte) { offset += 1 }
        return String(decoding: bytes[start..<offset], as: UTF8.self)
    }

    /// Consumes an unsigned integer. Returns nil if there is none, or if it has more than 18 digits.
    package mutating func integer() -> Int? {
        let digits = digits()
        return digits.utf8.count > 18 ? nil : Int(digits)
    }

    /// Consumes a run of letters.
    package mutating func word() -> String {
        let start = offset
        while let byte, byte >= 0x80 || (65...90).contains(byte & 0xDF) { offset += 1 }
        return String(decoding: bytes[start..<offset], as: UTF8.self)
    }

    private static func isOfNumber(_ byte: UInt8) -> Bool {
        switch byte {
        case 48...57, UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: "."): true
        default: byte | 0x20 == UInt8(ascii: "e")
        }
    }

    /// Consumes a finite number with its sign, fraction and exponent, and the spaces before it.
    package mutating func number() -> Double? {
        skipSpace()
        let start = offset
        while let byte, Self.isOfNumber(byte) { offset += 1 }
        guard let number = Double(String(decoding: bytes[start..<offset], as: UTF8.self)), number.isFinite
        else {
            offset = start
            return nil
        }
        return number
    }
}
