import Foundation

extension JSONValue {
    /// An error which says that a value has a number that JSON cannot express.
    private struct NonFiniteNumber: Error, CustomStringConvertible {
        let number: Double

        var description: String { "cannot write \(number) as JSON, which has only finite numbers" }
    }

    /// Returns the value as JSON text. Output files and task keys depend on every byte of it.
    ///
    /// Keys are sorted as in a dictionary: `b2`, `B3`, `b10`. `JSONEncoder` would sort them by their bytes.
    ///
    /// - Throws: if a number is not finite.
    public func written(indented: Bool = false, escapingSlashes: Bool = false) throws -> String {
        var writer = Writer(isIndented: indented, escapesSlashes: escapingSlashes)
        try writer.write(self, depth: 0)
        return String(decoding: writer.bytes, as: UTF8.self)
    }

    private struct Writer {
        let isIndented: Bool
        let escapesSlashes: Bool
        var bytes: [UInt8] = []

        mutating func write(_ value: JSONValue, depth: Int) throws {
            switch value {
            case .none: append("null")
            case .flag(let flag): append(flag.description)
            case .number(let number):
                guard number.isFinite else { throw NonFiniteNumber(number: number) }
                let text = number.description
                append(text.hasSuffix(".0") ? String(text.dropLast(2)) : text)
            case .longNumber(let digits): append(digits)
            case .text(let text): appendQuoted(text)
            case .list(let elements):
                append("[")
                try write(elements.map { (nil, $0) }, depth: depth)
                append("]")
            case .object(let members):
                append("{")
                try write(members.sorted { Self.precedes($0.key, $1.key) }.map { ($0, $1) }, depth: depth)
                append("}")
            }
        }

        /// Writes the text between the brackets of a list, whose children have no keys, or of an object.
        private mutating func write(_ children: [(key: String?, value: JSONValue)], depth: Int) throws {
            if children.isEmpty { startLine(depth: 0) }
            for (index, child) in children.enumerated() {
                if index > 0 { append(",") }
                startLine(depth: depth + 1)
                if let key = child.key {
                    appendQuoted(key)
                    append(isIndented ? " : " : ":")
                }
                try write(child.value, depth: depth + 1)
            }
            startLine(depth: depth)
        }

        /// Compares keys in the root locale, which is the same on every machine.
        private static func precedes(_ first: String, _ second: String) -> Bool {
            if let order = plainOrder(first.utf8, second.utf8) { return order }
            let options: String.CompareOptions = [.numeric, .caseInsensitive, .forcedOrdering]
            return first.compare(second, options: options, locale: NSLocale.system) == .orderedAscending
        }

        /// Compares ASCII keys that first differ in a lowercase letter or in numbers of one length, and
        /// returns nil for others. The locale takes a hundred times as long, which matters for the assets of
        /// a long series.
        private static func plainOrder(_ first: String.UTF8View, _ second: String.UTF8View) -> Bool? {
            let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
            let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
            guard first.allSatisfy({ $0 < 0x80 }), second.allSatisfy({ $0 < 0x80 }) else { return nil }
            var numberStart = 0
            for (offset, (left, right)) in zip(first, second).enumerated() {
                if left == right {
                    if !digits.contains(left) { numberStart = offset + 1 }
                    continue
                }
                if letters.contains(left), letters.contains(right) { return left < right }
                guard digits.contains(left), digits.contains(right) else { return nil }
                func length(_ key: String.UTF8View) -> Int {
                    key.dropFirst(numberStart).prefix { digits.contains($0) }.count
                }
                return length(first) == length(second) && length(first) < 10 ? left < right : nil
            }
            return nil
        }

        private mutating func startLine(depth: Int) {
            if isIndented { append("\n" + String(repeating: "  ", count: depth)) }
        }

        private mutating func appendQuoted(_ text: String) {
            append("\"")
            for byte in text.utf8 {
                switch Unicode.Scalar(byte) {
                case "\"": append(#"\""#)
                case "\\": append(#"\\"#)
                case "/" where escapesSlashes: append(#"\/"#)
                case "\u{8}": append(#"\b"#)
                case "\u{C}": append(#"\f"#)
                case "\n": append(#"\n"#)
                case "\r": append(#"\r"#)
                case "\t": append(#"\t"#)
                case ..<" ": append((byte < 16 ? #"\u000"# : #"\u00"#) + String(byte, radix: 16))
                default: bytes.append(byte)
                }
            }
            append("\"")
        }

        private mutating func append(_ text: String) { bytes += text.utf8 }
    }
}
