/// How much there is in a text of JSON, counted without memory: parsers take up to 200 bytes for each value.
public struct JsonSize: Equatable, Sendable {
    /// Values and names; one more for each list or object that is empty.
    public private(set) var values = 1
    /// Lists and objects inside each other.
    public private(set) var depth = 0

    /// Takes any bytes: for what is no JSON, a parser gets no further than these numbers say.
    public init(_ bytes: [UInt8]) {
        // In UTF-16 a byte of a letter may look like a quotation mark: there, all is counted.
        let knowsStrings = !bytes.prefix(4).contains { $0 == 0 || $0 == 0xFF }
        bytes.withUnsafeBufferPointer { text in
            guard var at = text.baseAddress else { return }
            let end = at + text.count
            var (open, isInString) = (0, false)
            while at < end {
                let byte = at.pointee
                at += 1
                if isInString {
                    if byte == 0x5C, at < end { at += 1 } else if byte == 0x22 { isInString = false }
                } else if byte == 0x2C || byte == 0x3A {  // , :
                    values += 1
                } else if byte | 0x20 == 0x7B {  // [ {
                    (values, open) = (values + 1, open + 1)
                    if open > depth { depth = open }
                } else if byte | 0x20 == 0x7D {  // ] }
                    if open > 0 { open -= 1 }
                } else if byte == 0x22 {
                    isInString = knowsStrings
                }
            }
        }
    }
}
