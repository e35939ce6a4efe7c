import Files

/// Reads the tags in the first image file directory of a TIFF (TIFF 6.0, section 2; BigTIFF).
struct TiffEntries {
    enum Tag: Int {
        case imageWidth = 256
        case imageLength = 257
        case bitsPerSample = 258
        case stripOffsets = 273
        case samplesPerPixel = 277
        case rowsPerStrip = 278
        case stripByteCounts = 279
        case planarConfiguration = 284
        case predictor = 317
        case tileWidth = 322
        case tileLength = 323
        case tileOffsets = 324
        case tileByteCounts = 325
        case geoKeys = 34735
        case geoNumbers = 34736
        case geoText = 34737
        case gdalMetadata = 42112
    }

    let file: RandomAccessFile
    let isLittleEndian: Bool
    private var entries: [Int: (type: Int, count: Int, offset: Int)] = [:]

    /// Returns nil if the file cannot be opened or is not a TIFF.
    init?(opening path: String) {
        guard let file = RandomAccessFile(opening: path) else { return nil }
        let head = file.piece(at: 0, bytes: 16)
        guard head.count >= 8, head[0] == head[1],
            head[0] == UInt8(ascii: "I") || head[0] == UInt8(ascii: "M")
        else { return nil }
        self.file = file
        isLittleEndian = head[0] == UInt8(ascii: "I")
        // The version is 42 for classic TIFF, and 43 for BigTIFF.
        switch number(head, at: 2, bytes: 2) {
        case 42: read(at: number(head, at: 4, bytes: 4), countBytes: 2, offsetBytes: 4)
        case 43: read(at: number(head, at: 8, bytes: 8), countBytes: 8, offsetBytes: 8)
        default: return nil
        }
    }

    private mutating func read(at directory: Int?, countBytes: Int, offsetBytes: Int) {
        guard let directory,
            let count = number(file.piece(at: directory, bytes: countBytes), at: 0, bytes: countBytes)
        else { return }
        let size = 4 + 2 * offsetBytes
        let list = file.piece(at: directory + countBytes, bytes: min(count, 4096) * size)
        for start in stride(from: 0, to: list.count, by: size) {
            let valueField = start + 4 + offsetBytes
            guard let tag = number(list, at: start, bytes: 2),
                let type = number(list, at: start + 2, bytes: 2),
                let values = number(list, at: start + 4, bytes: offsetBytes)
            else { return }
            let isInline = Self.bytes(of: type) * values <= offsetBytes
            guard
                let offset = isInline
                    ? directory + countBytes + valueField : number(list, at: valueField, bytes: offsetBytes)
            else { return }
            // If a tag occurs twice, libtiff takes the first.
            if entries[tag] == nil { entries[tag] = (type, values, offset) }
        }
    }

    func has(_ tag: Tag) -> Bool { entries[tag.rawValue] != nil }

    /// Returns a tag's first value, or nil if it is missing, 0 or too large for 32 bits with a sign.
    func positiveInt(_ tag: Tag) -> Int? {
        values(tag, most: 1)?.first.flatMap { (1...Int(Int32.max)).contains($0) ? $0 : nil }
    }

    /// Returns nil if the tag is missing, does not hold unsigned integers, or points outside the file.
    func values(_ tag: Tag, most: Int = 1 << 24) -> [Int]? {
        guard let entry = entries[tag.rawValue], [3, 4, 16].contains(entry.type),
            let bytes = bytes(tag, most: most)
        else { return nil }
        let size = Self.bytes(of: entry.type)
        let numbers = stride(from: 0, to: bytes.count, by: size).compactMap {
            number(bytes, at: $0, bytes: size)
        }
        return numbers.count * size == bytes.count ? numbers : nil
    }

    /// The bytes of the tags that define the CRS (GeoTIFF 1.1, section 7.1), or nil without geokeys.
    var geoKeys: [[UInt8]]? {
        let most = 1 << 12
        let tags = [Tag.geoKeys, .geoNumbers, .geoText]
        let found = tags.compactMap { tag -> [UInt8]? in
            guard let entry = entries[tag.rawValue] else { return tag == .geoKeys ? nil : [] }
            return entry.count <= most ? bytes(tag, most: most) : nil
        }
        return found.count == tags.count ? found + [[isLittleEndian ? 1 : 0]] : nil
    }

    /// Whether GDAL's metadata give a band a unit.
    var declaresUnit: Bool { bytes(.gdalMetadata, most: 1 << 20)?.firstRange(of: "unittype".utf8) != nil }

    private func bytes(_ tag: Tag, most: Int) -> [UInt8]? {
        guard let entry = entries[tag.rawValue] else { return nil }
        let count = min(entry.count, most) * Self.bytes(of: entry.type)
        let bytes = count > 0 ? file.piece(at: entry.offset, bytes: count) : []
        return count > 0 && bytes.count == count ? bytes : nil
    }

    /// An unsigned number in the file's byte order; nil beyond the bytes, or larger than any file.
    private func number(_ bytes: [UInt8], at start: Int, bytes size: Int) -> Int? {
        guard start + size <= bytes.count else { return nil }
        var value: UInt64 = 0
        for byte in 0..<size {
            value = value << 8 | UInt64(bytes[start + (isLittleEndian ? size - 1 - byte : byte)])
        }
        return value < 1 << 48 ? Int(value) : nil
    }

    /// Returns the size in bytes of the TIFF types ASCII, SHORT, LONG, DOUBLE and LONG8, and 0 for others.
    private static func bytes(of type: Int) -> Int {
        switch type {
        case 2: 1
        case 3: 2
        case 4: 4
        case 12, 16: 8
        default: 0
        }
    }
}
