/// What of a photo's EXIF data may stay: which side is up; place and time where its owner wants that.
struct ExifBlock: Equatable {
    /// 1 to 8, as EXIF has it; from 5 on width and height change places.
    var orientation = 1
    var place: Entry.Position?
    /// When it was taken, as `2024:07:01 09:30:00` on the camera's clock.
    var time: String?

    private enum Tag {
        static let orientation = 0x0112
        static let changed = 0x0132
        static let camera = 0x8769
        static let taken = 0x9003
        static let places = 0x8825
        static let latitudeSide = 1
        static let latitude = 2
        static let longitudeSide = 3
        static let longitude = 4
    }

    /// Nothing to tell.
    init() {}

    /// Reads a TIFF header and what it refers to; what is damaged counts as absent, as viewers have it.
    init(_ bytes: ArraySlice<UInt8>) {
        guard let block = TiffFields(bytes), let first = block.number(4, 4) else { return }
        let fields = block.fields(at: first)
        if let value = fields[Tag.orientation].flatMap({ block.number($0 + 8, 2) }), (1...8).contains(value) {
            orientation = value
        }
        let camera = fields[Tag.camera].flatMap { block.number($0 + 8, 4) }.map(block.fields) ?? [:]
        time = (camera[Tag.taken] ?? fields[Tag.changed]).flatMap(block.time)
        guard let places = fields[Tag.places].flatMap({ block.number($0 + 8, 4) }) else { return }
        let own = block.fields(at: places)
        guard let latitude = own[Tag.latitude].flatMap(block.angle),
            let longitude = own[Tag.longitude].flatMap(block.angle), latitude <= 90, longitude <= 180,
            latitude != 0 || longitude != 0
        else { return }
        func isNegative(_ tag: Int, _ letter: Character) -> Bool {
            own[tag].flatMap { block.number($0 + 8, 1) } == Int(letter.asciiValue ?? 0)
        }
        place = Entry.Position(
            isNegative(Tag.longitudeSide, "W") ? -longitude : longitude,
            isNegative(Tag.latitudeSide, "S") ? -latitude : latitude)
    }

    /// The same without what tells of its owner.
    var withoutOrigin: ExifBlock {
        var block = ExifBlock()
        block.orientation = orientation
        return block
    }

    /// The smallest TIFF block that says the same; nil when there is nothing to say.
    var bytes: [UInt8]? {
        let lists = [time.map(Self.camera), place.map(Self.places)]
        let count = (orientation != 1 ? 1 : 0) + lists.count { $0 != nil }
        guard count > 0 else { return nil }
        var block: [UInt8] = Array("MM".utf8) + [0, 42, 0, 0, 0, 8]
        block.big(count, 2)
        if orientation != 1 { block.field(Tag.orientation, type: 3, count: 1, orientation << 16) }
        // The other lists stand behind this one.
        var start = 8 + 2 + count * 12 + 4
        for (tag, list) in zip([Tag.camera, Tag.places], lists) {
            guard let list else { continue }
            block.field(tag, type: 4, count: 1, start)
            start += list(start).count
        }
        block.big(0, 4)
        for list in lists { if let list { block += list(block.count) } }
        return block
    }

    /// A list of fields with their values, for the place where it will stand.
    private typealias List = (Int) -> [UInt8]

    private static func camera(_ time: String) -> List {
        { start in
            var block: [UInt8] = [0, 1]
            block.field(Tag.taken, type: 2, count: 20, start + 2 + 12 + 4)
            block.big(0, 4)
            return block + Array(time.utf8) + [0]
        }
    }

    private static func places(_ place: Entry.Position) -> List {
        { start in
            let values = start + 2 + 5 * 12 + 4
            var block: [UInt8] = [0, 5]
            block.field(0, type: 1, count: 4, 0x0203_0000)
            block.field(Tag.latitudeSide, type: 2, count: 2, (place.latitude < 0 ? 0x53 : 0x4E) << 24)
            block.field(Tag.latitude, type: 5, count: 3, values)
            block.field(Tag.longitudeSide, type: 2, count: 2, (place.longitude < 0 ? 0x57 : 0x45) << 24)
            block.field(Tag.longitude, type: 5, count: 3, values + 24)
            block.big(0, 4)
            for degrees in [place.latitude, place.longitude] {
                // Ten-thousandths of a second are 3 mm.
                let parts = Int((abs(degrees) * 36_000_000).rounded())
                for (value, unit) in [
                    (parts / 36_000_000, 1), (parts / 600_000 % 60, 1), (parts % 600_000, 10_000),
                ] {
                    block.big(value, 4)
                    block.big(unit, 4)
                }
            }
            return block
        }
    }
}

extension [UInt8] {
    /// Appends a number with its highest byte first.
    mutating func big(_ value: Int, _ size: Int) {
        for place in (0..<size).reversed() { append(UInt8(value >> (8 * place) & 0xFF)) }
    }

    fileprivate mutating func field(_ tag: Int, type: Int, count: Int, _ value: Int) {
        big(tag, 2)
        big(type, 2)
        big(count, 4)
        big(value, 4)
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

    /// The number at a place, counted from the block's beginning; nil outside.
    func number(_ place: Int, _ size: Int) -> Int? {
        guard place >= 0, place + size <= bytes.count else { return nil }
        let own = bytes[(bytes.startIndex + place)..<(bytes.startIndex + place + size)]
        return (isBigEndian ? Array(own) : own.reversed()).reduce(0) { $0 << 8 | Int($1) }
    }

    /// Where each field of a list stands, by its tag.
    func fields(at start: Int) -> [Int: Int] {
        let count = min(number(start, 2) ?? 0, 1000)
        let places = (0..<count).map { start + 2 + 12 * $0 }
        return Dictionary(
            places.compactMap { place in number(place, 2).map { ($0, place) } },
            uniquingKeysWith: { first, _ in first })
    }

    /// A time of 19 characters; nil for another text, and for one of a camera whose clock was not set.
    func time(_ field: Int) -> String? {
        guard number(field + 2, 2) == 2, number(field + 4, 4) == 20, let start = number(field + 8, 4),
            start + 19 <= bytes.count
        else { return nil }
        let text = String(decoding: bytes[(bytes.startIndex + start)...].prefix(19), as: UTF8.self)
        return text.wholeMatch(of: /[12]\d{3}:\d\d:\d\d \d\d:\d\d:\d\d/) == nil ? nil : text
    }

    /// Degrees, minutes and seconds, each as a fraction.
    func angle(_ field: Int) -> Double? {
        guard number(field + 2, 2) == 5, let start = number(field + 8, 4) else { return nil }
        var degrees = 0.0
        for (index, unit) in [1.0, 60, 3600].enumerated() {
            guard let above = number(start + 8 * index, 4), let below = number(start + 8 * index + 4, 4),
                below > 0 || above == 0
            else { return nil }
            if below > 0 { degrees += Double(above) / Double(below) / unit }
        }
        return degrees
    }
}
