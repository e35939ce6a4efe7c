/// Strips the metadata from a JPEG file by copying only the necessary segments (ITU-T T.81, annex B).
///
/// The markers are: C0 to CF frames and coding tables, D0 to D7 restarts, D8 and D9 the start and end of the
/// image, DA a scan, DB to DF further tables and parameters, and E0 to EF application data.
struct JpegPhoto {
    private let bytes: [UInt8]
    private var offset = 2
    private var imageData: [UInt8] = []
    private var jfifHeader: [UInt8]?
    private var exif: ExifBlock?
    private var size: (width: Int, height: Int)?

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    mutating func cleaned(keepingPlace: Bool) throws -> CleanPhoto {
        imageData.reserveCapacity(bytes.count)
        while try readSegment() { continue }
        guard let size, size.width > 0, size.height > 0 else {
            throw PhotoFile.damaged("it has no image data")
        }
        var kept = exif ?? ExifBlock()
        if !keepingPlace { kept = kept.orientationOnly }
        var result: [UInt8] = [0xFF, 0xD8]
        if let jfifHeader { result.append(segment: 0xE0, jfifHeader[...]) }
        if let block = kept.bytes { result.append(segment: 0xE1, (Array("Exif\0\0".utf8) + block)[...]) }
        result += imageData
        let isRotated = kept.orientation >= 5
        return CleanPhoto(
            bytes: result, type: "image/jpeg", width: isRotated ? size.height : size.width,
            height: isRotated ? size.width : size.height, place: kept.place)
    }

    /// Reads one marker and its segment.
    ///
    /// - Returns: false at the end of the image. Data that cameras append (previews, videos) is ignored.
    private mutating func readSegment() throws -> Bool {
        while offset < bytes.count, bytes[offset] != 0xFF { offset += 1 }
        while offset < bytes.count, bytes[offset] == 0xFF { offset += 1 }
        guard offset < bytes.count else { throw PhotoFile.damaged("it ends too early") }
        let marker = bytes[offset]
        offset += 1
        switch marker {
        case 0xD9:
            guard !imageData.isEmpty else { throw PhotoFile.damaged("it has no image data") }
            imageData += [0xFF, 0xD9]
            return false
        case 0x00, 0x01, 0xD0...0xD8: return true
        default: break
        }
        guard offset + 2 <= bytes.count else { throw PhotoFile.damaged("it ends too early") }
        let length = Int(bytes[offset]) << 8 | Int(bytes[offset + 1])
        guard length >= 2, offset + length <= bytes.count else {
            throw PhotoFile.damaged("it ends too early")
        }
        let content = bytes[(offset + 2)..<(offset + length)]
        offset += length
        try copyIfNeeded(marker, content)
        if marker == 0xDA { copyScanData() }
        return true
    }

    private mutating func copyIfNeeded(_ marker: UInt8, _ content: ArraySlice<UInt8>) throws {
        let isFrame = (0xC0...0xCF).contains(marker) && ![0xC4, 0xC8, 0xCC].contains(marker)
        if isFrame {
            guard content.count >= 6 else { throw PhotoFile.damaged("its size is missing") }
            let numbers = content.dropFirst().prefix(4).map(Int.init)
            size = (numbers[2] << 8 | numbers[3], numbers[0] << 8 | numbers[1])
        }
        switch marker {
        case 0xC0...0xCF, 0xDA...0xDF: imageData.append(segment: marker, content)
        case 0xE0 where jfifHeader == nil && content.starts(with: "JFIF\0".utf8) && content.count >= 12:
            // The thumbnail is dropped, because it may show more than the image does.
            jfifHeader = Array(content.prefix(12)) + [0, 0]
        case 0xE1 where exif == nil && content.starts(with: "Exif\0".utf8):
            exif = ExifBlock(content.dropFirst(6))
        case 0xE2 where content.starts(with: "ICC_PROFILE\0".utf8): imageData.append(segment: marker, content)
        // The Adobe segment identifies the colour space.
        case 0xEE where content.starts(with: "Adobe".utf8):
            imageData.append(segment: marker, content.prefix(12))
        default: return
        }
    }

    /// Copies pixels up to the next marker.
    private mutating func copyScanData() {
        let start = offset
        offset = bytes.withUnsafeBufferPointer { bytes in
            var end = start
            while end < bytes.count {
                guard bytes[end] == 0xFF else {
                    end += 1
                    continue
                }
                guard end + 1 < bytes.count else { return bytes.count }
                let next = bytes[end + 1]
                if next != 0, !(0xD0...0xD7).contains(next), next != 0xFF { return end }
                end += next == 0xFF ? 1 : 2
            }
            return bytes.count
        }
        imageData += bytes[start..<offset]
    }
}

extension [UInt8] {
    fileprivate mutating func append(segment marker: UInt8, _ content: ArraySlice<UInt8>) {
        append(contentsOf: [0xFF, marker])
        appendBigEndian(content.count + 2, 2)
        append(contentsOf: content)
    }
}
