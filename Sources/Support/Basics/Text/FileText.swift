/// Decodes text files that users supply.
extension String {
    /// Decodes UTF-8, or UTF-16 with a byte order mark, which some Windows programs write. Returns nil for
    /// invalid text.
    public init?(ofFile bytes: some RandomAccessCollection<UInt8>) {
        let isBigEndian = bytes.starts(with: [0xFE, 0xFF])
        guard isBigEndian || bytes.starts(with: [0xFF, 0xFE]) else {
            let mark = bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0
            self.init(validating: bytes.dropFirst(mark), as: UTF8.self)
            return
        }
        guard bytes.count.isMultiple(of: 2) else { return nil }
        let octets = Array(bytes.dropFirst(2))
        let units = stride(from: 0, to: octets.count, by: 2).map { offset in
            let (first, second) = (UInt16(octets[offset]), UInt16(octets[offset + 1]))
            return isBigEndian ? first << 8 | second : second << 8 | first
        }
        self.init(validating: units, as: UTF16.self)
    }
}

extension Unicode.Scalar {
    /// Whether the scalar is safe to print: it is not a control (C0, C1, DEL), a line break or a change of
    /// writing direction.
    public var isPrintable: Bool {
        switch properties.generalCategory {
        case .control, .lineSeparator, .paragraphSeparator, .surrogate: false
        default: !properties.isBidiControl
        }
    }
}
