/// A JPEG file as its segments (ITU-T T.81, annex B).
struct JpegPhoto {
    private let bytes: [UInt8]
    private var at = 2
    private var picture: [UInt8] = []
    private var density: [UInt8]?
    private var exif: ExifBlock?
    private var size: (width: Int, height: Int)?

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    mutating func cleaned(keepingPlace: Bool) throws -> CleanPhoto {
        picture.reserveCapacity(bytes.count)
        while try segment() { continue }
        guard let size, size.width > 0, size.height > 0 else { throw PhotoFile.damaged("it has no picture") }
        var kept = exif ?? ExifBlock()
        if !keepingPlace { kept = kept.withoutOrigin }
        var result: [UInt8] = [0xFF, 0xD8]
        if let density { result.append(segment: 0xE0, density[...]) }
        if let block = kept.bytes { result.append(segment: 0xE1, (Array("Exif\0\0".utf8) + block)[...]) }
        result += picture
        let isTurned = kept.orientation >= 5
        return CleanPhoto(
            bytes: result, type: "image/jpeg", width: isTurned ? size.height : size.width,
            height: isTurned ? size.width : size.height, place: kept.place)
    }

    /// Reads a marker and what belongs to it.
    ///
    /// - Returns: false at the picture's end. What cameras hang behind it (previews, films) is not read.
    private mutating func segment() throws -> Bool {
        while at < bytes.count, bytes[at] != 0xFF { at += 1 }
        while at < bytes.count, bytes[at] == 0xFF { at += 1 }
        guard at < bytes.count else { throw PhotoFile.damaged("it ends too early") }
        let marker = bytes[at]
        at += 1
        switch marker {
        case 0xD9:
            guard !picture.isEmpty else { throw PhotoFile.damaged("it has no picture") }
            picture += [0xFF, 0xD9]
            return false
        case 0x00, 0x01, 0xD0...0xD8: return true
        default: break
        }
        guard at + 2 <= bytes.count else { throw PhotoFile.damaged("it ends too early") }
        let length = Int(bytes[at]) << 8 | Int(bytes[at + 1])
        guard length >= 2, at + length <= bytes.count else { throw PhotoFile.damaged("it ends too early") }
        let content = bytes[(at + 2)..<(at + length)]
        at += length
        try keep(marker, content)
        if marker == 0xDA { scan() }
        return true
    }

    private mutating func keep(_ marker: UInt8, _ content: ArraySlice<UInt8>) throws {
        let isFrame = (0xC0...0xCF).contains(marker) && ![0xC4, 0xC8, 0xCC].contains(marker)
        if isFrame {
            guard content.count >= 6 else { throw PhotoFile.damaged("its size is missing") }
            let numbers = content.dropFirst().prefix(4).map(Int.init)
            size = (numbers[2] << 8 | numbers[3], numbers[0] << 8 | numbers[1])
        }
        switch marker {
        case 0xC0...0xCF, 0xDA...0xDF: picture.append(segment: marker, content)
        case 0xE0 where density == nil && content.starts(with: "JFIF\0".utf8) && content.count >= 12:
            // Without the small preview, which may show more than the picture does.
            density = Array(content.prefix(12)) + [0, 0]
        case 0xE1 where exif == nil && content.starts(with: "Exif\0".utf8):
            exif = ExifBlock(content.dropFirst(6))
        case 0xE2 where content.starts(with: "ICC_PROFILE\0".utf8): picture.append(segment: marker, content)
        // Which colours the numbers are.
        case 0xEE where content.starts(with: "Adobe".utf8):
            picture.append(segment: marker, content.prefix(12))
        default: return
        }
    }

    /// Copies pixels up to the next marker.
    private mutating func scan() {
        let start = at
        at = bytes.withUnsafeBufferPointer { bytes in
            var place = start
            while place < bytes.count {
                guard bytes[place] == 0xFF else {
                    place += 1
                    continue
                }
                guard place + 1 < bytes.count else { return bytes.count }
                let next = bytes[place + 1]
                if next != 0, !(0xD0...0xD7).contains(next), next != 0xFF { return place }
                place += next == 0xFF ? 1 : 2
            }
            return bytes.count
        }
        picture += bytes[start..<at]
    }
}

extension [UInt8] {
    fileprivate mutating func append(segment marker: UInt8, _ content: ArraySlice<UInt8>) {
        append(contentsOf: [0xFF, marker])
        big(content.count + 2, 2)
        append(contentsOf: content)
    }
}
