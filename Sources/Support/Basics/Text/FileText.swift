extension String {
    /// The text of a file that a person wrote: UTF-8, or UTF-16 where a byte order mark says so, as some
    /// programs on Windows save it. Nil for other bytes.
    public init?(ofFile bytes: some RandomAccessCollection<UInt8>) {
        let isBigEndian = bytes.starts(with: [0xFE, 0xFF])
        guard isBigEndian || bytes.starts(with: [0xFF, 0xFE]) else {
            let mark = bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0
            self.init(validating: bytes.dropFirst(mark), as: UTF8.self)
            return
        }
        guard bytes.count.isMultiple(of: 2) else { return nil }
        let octets = Array(bytes.dropFirst(2))
        let units = stride(from: 0, to: octets.count, by: 2).map { place in
            let (first, second) = (UInt16(octets[place]), UInt16(octets[place + 1]))
            return isBigEndian ? first << 8 | second : second << 8 | first
        }
        self.init(validating: units, as: UTF16.self)
    }
}

extension Unicode.Scalar {
    /// Whether the scalar only shows itself: no control (C0, C1, DEL), no end of a line, no change of the
    /// writing direction.
    public var isPrintable: Bool {
        switch properties.generalCategory {
        case .control, .lineSeparator, .paragraphSeparator, .surrogate: false
        default: !properties.isBidiControl
        }
    }
}
