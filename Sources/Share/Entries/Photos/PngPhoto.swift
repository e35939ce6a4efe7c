/// Strips the metadata from a PNG file by copying only the necessary chunks (ISO/IEC 15948).
struct PngPhoto {
    static let signature: [UInt8] = [0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A]

    private let bytes: [UInt8]
    private var offset = Self.signature.count
    private var header: [UInt8] = []
    private var imageData: [UInt8] = []
    private var hasPixels = false
    private var exif = ExifBlock()

    /// The chunks that affect the image's appearance. Text, time and unknown chunks are dropped.
    private static let keptChunkTypes: Set<String> = [
        "PLTE", "IDAT", "IEND", "tRNS", "gAMA", "cHRM", "sRGB", "iCCP", "cICP", "sBIT", "bKGD", "pHYs",
    ]

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    mutating func cleaned(keepingPlace: Bool) throws -> CleanPhoto {
        while try readChunk() { continue }
        let size = header.prefix(8).map(Int.init)
        guard size.count == 8, hasPixels else { throw PhotoFile.damaged("it has no image data") }
        let width = size[..<4].reduce(0) { $0 << 8 | $1 }
        let height = size[4...].reduce(0) { $0 << 8 | $1 }
        guard width > 0, height > 0 else { throw PhotoFile.damaged("it has no image data") }
        if !keepingPlace { exif = exif.orientationOnly }
        var result = Self.signature
        result.append(chunk: "IHDR", header[...])
        if let block = exif.bytes { result.append(chunk: "eXIf", block[...]) }
        result += imageData
        let isRotated = exif.orientation >= 5
        return CleanPhoto(
            bytes: result, type: "image/png", width: isRotated ? height : width,
            height: isRotated ? width : height, place: exif.place)
    }

    /// Reads one chunk, and returns false after the last. Trailing data is ignored.
    private mutating func readChunk() throws -> Bool {
        guard offset + 12 <= bytes.count else { throw PhotoFile.damaged("it ends too early") }
        let length = bytes[offset..<(offset + 4)].reduce(0) { $0 << 8 | Int($1) }
        guard offset + 12 + length <= bytes.count else { throw PhotoFile.damaged("it ends too early") }
        let whole = bytes[offset..<(offset + 12 + length)]
        let type = String(decoding: whole.dropFirst(4).prefix(4), as: UTF8.self)
        let content = whole.dropFirst(8).dropLast(4)
        offset += whole.count
        let isKnown = type == "IHDR" || type == "eXIf" || Self.keptChunkTypes.contains(type)
        guard isKnown else { return true }
        let sum = whole.suffix(4).reduce(0) { $0 << 8 | UInt32($1) }
        guard Checksum.crc(whole.dropFirst(4).dropLast(4)) == sum else {
            throw PhotoFile.damaged("the checksum of its \(type) chunk is wrong")
        }
        switch type {
        case "IHDR": header = Array(content)
        case "eXIf": exif = ExifBlock(content)
        default: imageData += whole
        }
        hasPixels = hasPixels || type == "IDAT"
        return type != "IEND"
    }
}

extension [UInt8] {
    fileprivate mutating func append(chunk type: String, _ content: ArraySlice<UInt8>) {
        appendBigEndian(content.count, 4)
        let start = count
        write(type)
        append(contentsOf: content)
        appendBigEndian(Int(Checksum.crc(self[start...])), 4)
    }
}

/// Computes the CRC-32 of PNG chunks.
enum Checksum {
    private static let table: [UInt32] = (0..<256).map { byte in
        (0..<8).reduce(UInt32(byte)) { sum, _ in sum & 1 == 1 ? 0xEDB8_8320 ^ sum >> 1 : sum >> 1 }
    }

    static func crc(_ bytes: ArraySlice<UInt8>) -> UInt32 {
        let table = Self.table
        return ~bytes.withUnsafeBufferPointer { bytes in
            var sum = ~UInt32(0)
            for byte in bytes { sum = table[Int(UInt8(truncatingIfNeeded: sum) ^ byte)] ^ sum >> 8 }
            return sum
        }
    }
}
