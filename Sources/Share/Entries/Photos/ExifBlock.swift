/// Reads and writes the EXIF fields that a photo may keep: its orientation and, if the user wishes, its GPS
/// position and capture time.
///
/// EXIF is a TIFF block. A directory has a count (2 bytes), fields of 12 bytes and the next offset (4). A
/// field has a tag, a type at byte 2 (1 byte, 2 text, 3 short, 4 long, 5 rational), a count at byte 4, and
/// its value or the offset of its value at byte 8.
struct ExifBlock: Equatable {
    /// The EXIF orientation, 1 to 8. From 5 on, width and height are swapped.
    var orientation = 1
    var place: Entry.Position?
    /// When it was taken, as `2024:07:01 09:30:00` on the camera's clock.
    var time: String?

    private enum Tag {
        static let orientation = 0x0112
        static let modificationTime = 0x0132
        static let exifDirectory = 0x8769
        static let captureTime = 0x9003
        static let gpsDirectory = 0x8825
        static let latitudeRef = 1
        static let latitude = 2
        static let longitudeRef = 3
        static let longitude = 4
    }

    init() {}

    /// Parses an EXIF block in TIFF format. Damaged fields count as absent, as in image viewers.
    init(_ bytes: ArraySlice<UInt8>) {
        guard let block = TiffFields(bytes), let first = block.number(4, 4) else { return }
        let fields = block.fields(at: first)
        if let value = fields[Tag.orientation].flatMap({ block.number($0 + 8, 2) }), (1...8).contains(value) {
            orientation = value
        }
        let exifFields =
            fields[Tag.exifDirectory].flatMap { block.number($0 + 8, 4) }.map(block.fields) ?? [:]
        time = (exifFields[Tag.captureTime] ?? fields[Tag.modificationTime]).flatMap(block.time)
        guard let gpsOffset = fields[Tag.gpsDirectory].flatMap({ block.number($0 + 8, 4) }) else { return }
        let gpsFields = block.fields(at: gpsOffset)
        guard let latitude = gpsFields[Tag.latitude].flatMap(block.angle),
            let longitude = gpsFields[Tag.longitude].flatMap(block.angle), latitude <= 90, longitude <= 180,
            latitude != 0 || longitude != 0
        else { return }
        func isNegative(_ tag: Int, _ letter: Character) -> Bool {
            gpsFields[tag].flatMap { block.number($0 + 8, 1) } == Int(letter.asciiValue ?? 0)
        }
        place = Entry.Position(
            isNegative(Tag.longitudeRef, "W") ? -longitude : longitude,
            isNegative(Tag.latitudeRef, "S") ? -latitude : latitude)
    }

    /// A copy without the position and time.
    var orientationOnly: ExifBlock {
        var block = ExifBlock()
        block.orientation = orientation
        return block
    }

    /// The minimal TIFF encoding of the fields; nil if all have their defaults.
    var bytes: [UInt8]? {
        let directories = [time.map(Self.exifDirectory), place.map(Self.gpsDirectory)]
        let count = (orientation != 1 ? 1 : 0) + directories.count { $0 != nil }
        guard count > 0 else { return nil }
        var block: [UInt8] = Array("MM".utf8) + [0, 42, 0, 0, 0, 8]
        block.appendBigEndian(count, 2)
        if orientation != 1 { block.field(Tag.orientation, type: 3, count: 1, orientation << 16) }
        // The Exif and GPS directories follow this one.
        var start = 8 + 2 + count * 12 + 4
        for (tag, directory) in zip([Tag.exifDirectory, Tag.gpsDirectory], directories) {
            guard let directory else { continue }
            block.field(tag, type: 4, count: 1, start)
            start += directory(start).count
        }
        block.appendBigEndian(0, 4)
        for directory in directories { if let directory { block += directory(block.count) } }
        return block
    }

    /// Encodes a TIFF directory and its values for a given offset.
    private typealias DirectoryEncoder = (Int) -> [UInt8]

    private static func exifDirectory(_ time: String) -> DirectoryEncoder {
        { start in
            var block: [UInt8] = [0, 1]
            block.field(Tag.captureTime, type: 2, count: 20, start + 2 + 12 + 4)
            block.appendBigEndian(0, 4)
            return block + Array(time.utf8) + [0]
        }
    }

    private static func gpsDirectory(_ place: Entry.Position) -> DirectoryEncoder {
        { start in
            let values = start + 2 + 5 * 12 + 4
            var block: [UInt8] = [0, 5]
            block.field(0, type: 1, count: 4, 0x0203_0000)  // GPS version 2.3
            // The references are the letters S or N, and W or E.
            block.field(Tag.latitudeRef, type: 2, count: 2, (place.latitude < 0 ? 0x53 : 0x4E) << 24)
            block.field(Tag.latitude, type: 5, count: 3, values)
            block.field(Tag.longitudeRef, type: 2, count: 2, (place.longitude < 0 ? 0x57 : 0x45) << 24)
            block.field(Tag.longitude, type: 5, count: 3, values + 24)
            block.appendBigEndian(0, 4)
            for degrees in [place.latitude, place.longitude] {
                // The unit is a ten-thousandth of an arc second, which is 3 mm.
                let parts = Int((abs(degrees) * 36_000_000).rounded())
                for (value, unit) in [
                    (parts / 36_000_000, 1), (parts / 600_000 % 60, 1), (parts % 600_000, 10_000),
                ] {
                    block.appendBigEndian(value, 4)
                    block.appendBigEndian(unit, 4)
                }
            }
            return block
        }
    }
}

extension [UInt8] {
    /// Appends a number with its highest byte first.
    mutating func appendBigEndian(_ value: Int, _ size: Int) {
        for byte in (0..<size).reversed() { append(UInt8(value >> (8 * byte) & 0xFF)) }
    }

    fileprivate mutating func field(_ tag: Int, type: Int, count: Int, _ value: Int) {
        appendBigEndian(tag, 2)
        appendBigEndian(type, 2)
        appendBigEndian(count, 4)
        appendBigEndian(value, 4)
    }
}

/// Numbers and lists of fields in a TIFF block of either byte order.
private struct TiffFields {
    private let bytes: ArraySlice<UInt8>
    private let isBigEndian: Bool

    init?(_ bytes: ArraySlice<UInt8>) {
        isBigEndian = bytes.starts(with: "MM".utf8)
        guard isBigEndian || bytes.starts(with: "II".utf8) else { return nil }
        self.bytes = bytes
    }

    /// Reads the integer at an offset in the block; nil if out of bounds.
    func number(_ offset: Int, _ size: Int) -> Int? {
        guard offset >= 0, offset + size <= bytes.count else { return nil }
        let slice = bytes[(bytes.startIndex + offset)..<(bytes.startIndex + offset + size)]
        return (isBigEndian ? Array(slice) : slice.reversed()).reduce(0) { $0 << 8 | Int($1) }
    }

    /// Returns the offset of each field of a directory, by tag.
    func fields(at start: Int) -> [Int: Int] {
        let count = min(number(start, 2) ?? 0, 1000)
        let offsets = (0..<count).map { start + 2 + 12 * $0 }
        return Dictionary(
            offsets.compactMap { offset in number(offset, 2).map { ($0, offset) } },
            uniquingKeysWith: { first, _ in first })
    }

    /// Reads a time such as `2024:07:01 09:30:00`. Returns nil if it is malformed or the clock was not set.
    func time(_ field: Int) -> String? {
        guard number(field + 2, 2) == 2, number(field + 4, 4) == 20, let start = number(field + 8, 4),
            start + 19 <= bytes.count
        else { return nil }
        let text = String(decoding: bytes[(bytes.startIndex + start)...].prefix(19), as: UTF8.self)
        return text.wholeMatch(of: /[12]\d{3}:\d\d:\d\d \d\d:\d\d:\d\d/) == nil ? nil : text
    }

    /// Reads an angle that is stored as three rationals: degrees, minutes and seconds.
    func angle(_ field: Int) -> Double? {
        guard number(field + 2, 2) == 5, let start = number(field + 8, 4) else { return nil }
        var degrees = 0.0
        for (index, unit) in [1.0, 60, 3600].enumerated() {
            guard let numerator = number(start + 8 * index, 4),
                let denominator = number(start + 8 * index + 4, 4),
                denominator > 0 || numerator == 0
            else { return nil }
            if denominator > 0 { degrees += Double(numerator) / Double(denominator) / unit }
        }
        return degrees
    }
}
