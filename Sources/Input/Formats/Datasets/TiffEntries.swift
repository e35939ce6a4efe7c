/// The entries of a TIFF's first directory (TIFF 6.0, section 2; BigTIFF).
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

    let file: OpaqueFile
    let isLittleEndian: Bool
    private var entries: [Int: (type: Int, count: Int, place: Int)] = [:]

    /// nil when the file cannot be opened or is no TIFF.
    init?(opening path: String) {
        guard let file = OpaqueFile(opening: path) else { return nil }
        let head = file.piece(at: 0, bytes: 16)
        guard head.count >= 8, head[0] == head[1],
            head[0] == UInt8(ascii: "I") || head[0] == UInt8(ascii: "M")
        else { return nil }
        (self.file, isLittleEndian) = (file, head[0] == UInt8(ascii: "I"))
        switch number(head, at: 2, bytes: 2) {
        case 42: read(at: number(head, at: 4, bytes: 4), countBytes: 2, placeBytes: 4)
        case 43: read(at: number(head, at: 8, bytes: 8), countBytes: 8, placeBytes: 8)
        default: return nil
        }
    }

    private mutating func read(at directory: Int?, countBytes: Int, placeBytes: Int) {
        guard let directory,
            let count = number(file.piece(at: directory, bytes: countBytes), at: 0, bytes: countBytes)
        else { return }
        let size = 4 + 2 * placeBytes
        let list = file.piece(at: directory + countBytes, bytes: min(count, 4096) * size)
        for start in stride(from: 0, to: list.count, by: size) {
            let inside = start + 4 + placeBytes
            guard let tag = number(list, at: start, bytes: 2),
                let type = number(list, at: start + 2, bytes: 2),
                let values = number(list, at: start + 4, bytes: placeBytes)
            else { return }
            let isInside = Self.bytes(of: type) * values <= placeBytes
            guard
                let place = isInside
                    ? directory + countBytes + inside : number(list, at: inside, bytes: placeBytes)
            else { return }
            // Of a tag that is there twice libtiff takes the first.
            if entries[tag] == nil { entries[tag] = (type, values, place) }
        }
    }

    func has(_ tag: Tag) -> Bool { entries[tag.rawValue] != nil }

    /// A number of columns or rows; nil for one that no raster has.
    func side(_ tag: Tag) -> Int? {
        values(tag, most: 1)?.first.flatMap { (1...Int(Int32.max)).contains($0) ? $0 : nil }
    }

    /// nil when the entry is missing, of a type that places and sizes do not have, or outside the file.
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

    /// All that says which coordinate system the file has (GeoTIFF 1.1, section 7.1); nil without geokeys.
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
    var namesUnit: Bool { bytes(.gdalMetadata, most: 1 << 20)?.firstRange(of: "unittype".utf8) != nil }

    private func bytes(_ tag: Tag, most: Int) -> [UInt8]? {
        guard let entry = entries[tag.rawValue] else { return nil }
        let count = min(entry.count, most) * Self.bytes(of: entry.type)
        let bytes = count > 0 ? file.piece(at: entry.place, bytes: count) : []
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

    /// ASCII, SHORT, LONG, DOUBLE and LONG8; 0 for others.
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
