/// Measures a JSON text without allocating, so that oversized input can be rejected. Parsers take up to 200
/// bytes per value.
public struct JsonSize: Equatable, Sendable {
    /// The number of values and keys, plus one for each empty array or object.
    public private(set) var values = 1
    /// The maximum nesting depth.
    public private(set) var depth = 0

    /// Accepts any bytes. For invalid JSON, the counts are upper bounds on what a parser reads.
    public init(_ bytes: [UInt8]) {
        // In UTF-16, half of a character may look like a quotation mark, so strings are not skipped there.
        let skipsStrings = !bytes.prefix(4).contains { $0 == 0 || $0 == 0xFF }
        bytes.withUnsafeBufferPointer { text in
            guard var at = text.baseAddress else { return }
            let end = at + text.count
            var open = 0
            var isInString = false
            while at < end {
                let byte = at.pointee
                at += 1
                if isInString {
                    // A backslash escapes the next byte, and a quotation mark ends the string.
                    if byte == 0x5C, at < end { at += 1 } else if byte == 0x22 { isInString = false }
                } else if byte == 0x2C || byte == 0x3A {  // , :
                    values += 1
                } else if byte | 0x20 == 0x7B {  // [ {
                    values += 1
                    open += 1
                    if open > depth { depth = open }
                } else if byte | 0x20 == 0x7D {  // ] }
                    if open > 0 { open -= 1 }
                } else if byte == 0x22 {
                    isInString = skipsStrings
                }
            }
        }
    }
}
