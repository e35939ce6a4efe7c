/// Formats numbers and escapes text for writing JSON and XML files.
extension Double {
    /// The shortest decimal that reads back the same, without an exponent, which GPX does not allow.
    package var decimalText: String {
        let text = description
        if text.hasSuffix(".0") { return String(text.dropLast(2)) }
        guard let mark = text.firstIndex(of: "e"), let power = Int(text[text.index(after: mark)...]) else {
            return text
        }
        let sign = self < 0 ? "-" : ""
        let digits = text[..<mark].filter(\.isNumber)
        if power < 0 { return sign + "0." + String(repeating: "0", count: -power - 1) + digits }
        return sign + digits + String(repeating: "0", count: max(0, power + 1 - digits.count))
    }
}

extension [UInt8] {
    /// Appends text in UTF-8.
    package mutating func write(_ text: String) { append(contentsOf: text.utf8) }

    /// Appends a JSON string.
    package mutating func write(json text: String) {
        append(UInt8(ascii: "\""))
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): append(contentsOf: [UInt8(ascii: "\\"), byte])
            case 0x0A: write("\\n")
            case 0..<0x20:
                write(byte < 16 ? "\\u000" : "\\u00")
                write(String(byte, radix: 16))
            default: append(byte)
            }
        }
        append(UInt8(ascii: "\""))
    }

    /// Appends text escaped for XML. Characters that XML forbids are omitted.
    package mutating func write(xml text: String) {
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": write("&amp;")
            case "<": write("&lt;")
            case ">": write("&gt;")
            case "\"": write("&quot;")
            case "\r": write("&#13;")
            case "\t", "\n": append(UInt8(scalar.value))
            case "\0"..<" ", "\u{FFFE}", "\u{FFFF}": continue
            default: append(contentsOf: UTF8.encode(scalar)!)
            }
        }
    }

    /// Appends an XML element that holds text; nothing when there is none.
    package mutating func write(element name: String, _ text: String?) {
        guard let text, !text.isEmpty else { return }
        write("<\(name)>")
        write(xml: text)
        write("</\(name)>")
    }
}
