import Files

/// Holds what the headers of one field of a GRIB file say and GDAL does not report. Octets are numbered as in
/// the WMO Manual on Codes, FM 92.
struct GribField {
    /// The byte range of the field's GRIB message. In edition 2, several fields may share one message.
    let message: Range<Int>
    let edition: Int
    /// The first bytes of its grid definition, product definition and identification sections.
    private var grid: [UInt8] = []
    private var product: [UInt8] = []
    private var identification: [UInt8] = []
    /// The number of the data representation template in edition 2.
    private(set) var packing = 0

    /// Returns the fields of a file in their order, or nil if a message is damaged or incomplete.
    static func all(in file: RandomAccessFile) -> [GribField]? {
        var fields = [GribField]()
        var position = 0
        while case let bytes = file.piece(at: position, bytes: 256), bytes.count >= 16 {
            // Padding or the header of a bulletin may precede a message.
            guard bytes.starts(with: "GRIB".utf8), (1...2).contains(bytes[7]) else {
                position += bytes[1...].firstIndex(of: UInt8(ascii: "G")) ?? bytes.count
                continue
            }
            let end = position + bytes.unsigned(bytes[7] == 1 ? 5...7 : 11...16)
            guard end > position + 16, file.piece(at: end - 4, bytes: 4) == Array("7777".utf8) else {
                return nil
            }
            fields += GribField(message: position..<end, edition: Int(bytes[7])).readSections(file)
            position = end
        }
        return fields
    }

    private init(message: Range<Int>, edition: Int) {
        self.message = message
        self.edition = edition
    }

    private func readSections(_ file: RandomAccessFile) -> [GribField] {
        var field = self
        var position = message.lowerBound + 8 * edition
        func nextSection() -> [UInt8] {
            let bytes = file.piece(at: position, bytes: 96)
            let length = max(5, bytes.unsigned(1...edition + 2))
            position += length
            return Array(bytes.prefix(length))
        }
        guard edition == 2 else {
            field.product = nextSection()
            if field.product.unsigned(8...8) & 0x80 != 0 { field.grid = nextSection() }
            return [field]
        }
        var fields: [GribField] = []
        while position < message.upperBound - 4 {
            let section = nextSection()
            switch section.unsigned(5...5) {
            case 1: field.identification = section
            case 3: field.grid = section
            case 4: field.product = section
            case 7: fields.append(field)
            case 5: field.packing = section.unsigned(10...11)
            case 2, 6: break
            default: return fields
            }
        }
        return fields
    }

    private var gridType: Int { grid.unsigned(edition == 1 ? 6...6 : 13...14) }
    var isGaussian: Bool { gridType == (edition == 1 ? 4 : 40) }
    var isRotated: Bool { gridType == (edition == 1 ? 10 : 1) }
    private var isInDegrees: Bool { gridType == 0 || isGaussian || isRotated }

    /// The grid's size and corners, which are equal for fields on the same grid in either GRIB edition.
    private var placement: [Double] {
        let size = (edition == 1 ? [7...8, 9...10] : [31...34, 35...38]).map { Double(grid.unsigned($0)) }
        let (first, last) = corners
        let coordinates =
            isInDegrees ? [first.x, last.x, min(first.y, last.y), max(first.y, last.y)] : [first.x, first.y]
        return size + coordinates
    }

    func hasGrid(of other: GribField) -> Bool {
        let (a, b) = (placement, other.placement)
        return a.count == b.count && a[..<2] == b[..<2]
            && zip(a, b).allSatisfy { abs(($0 - $1).remainder(dividingBy: 360)) < 0.0015 }
    }

    /// The centres of the first and the last pixel in degrees. A projected grid has only the first.
    var corners: (first: (x: Double, y: Double), last: (x: Double, y: Double)) {
        func point(at octet: Int) -> (x: Double, y: Double) {
            let (size, unit) = edition == 1 ? (3, 1e3) : (4, 1e6)
            return (
                Double(grid.signed(octet + size...octet + 2 * size - 1)) / unit,
                Double(grid.signed(octet...octet + size - 1)) / unit
            )
        }
        return edition == 1
            ? (point(at: 11), point(at: 18)) : (point(at: isInDegrees ? 47 : 39), point(at: 56))
    }

    /// The name of the field's grid type if GDAL cannot read it or would misplace its pixels, or else nil.
    var unsupportedGrid: String? {
        if grid.isEmpty { return "a predefined grid that the file does not describe" }
        if (50...53).contains(gridType) { return "spherical harmonics instead of a grid" }
        if edition == 2, gridType == 101 { return "an unstructured grid" }
        if edition == 1 ? grid.unsigned(7...8) == 0xFFFF : grid.unsigned(11...11) != 0 {
            return "a reduced \(isGaussian ? "Gaussian " : "")grid, whose rows differ in length"
        }
        guard
            (edition == 1 ? [0, 1, 3, 4, 5, 10] : [0, 1, 10, 12, 20, 30, 31, 40, 90, 140]).contains(gridType)
        else { return "a grid of type \(gridType)" }
        let scanning = edition == 1 ? 28 : isInDegrees ? 72 : [10: 60, 20: 65, 30: 65, 31: 65][gridType]
        return scanning.flatMap {
            grid.unsigned($0...$0) & 0x80 == 0 ? nil : "a grid that runs from east to west"
        }
    }

    /// Identifies the table that defines its parameter.
    var table: [Int] {
        edition == 1
            ? [product.unsigned(4...5), product.unsigned(26...26), product.unsigned(9...9)]
            : [identification.unsigned(6...11)]
    }

    /// The length in seconds of the interval that a total, a mean or an extreme covers. It ends at the valid
    /// time. It is nil for an instant, and for months and years.
    var interval: Int? {
        let seconds = [0: 60, 1: 3600, 2: 86_400, 10: 10_800, 11: 21_600, 12: 43_200]
        guard edition == 2 else {
            guard (2...4).contains(product.unsigned(21...21)) else { return nil }
            let length = max(0, product.unsigned(20...20) - product.unsigned(19...19))
            return seconds[product.unsigned(18...18)].map { $0 * length }
        }
        guard let unit = [8: 49, 9: 62, 10: 50, 11: 52, 12: 51][product.unsigned(8...9)] else { return nil }
        return seconds[product.unsigned(unit...unit)].map { $0 * product.unsigned(unit + 1...unit + 4) }
    }

    /// The field's ensemble member number. In edition 1, only ECMWF's local definitions are understood.
    var member: Int? {
        guard edition == 1 else {
            return [1, 11, 60, 61].contains(product.unsigned(8...9)) ? product.unsigned(36...36) : nil
        }
        guard product.unsigned(5...5) == 98 || product.unsigned(26...26) == 98 else { return nil }
        switch product.unsigned(41...41) {
        case 1, 18, 26, 30, 36: return product.unsigned(50...50)
        case 15, 16: return product.unsigned(50...51)
        default: return nil
        }
    }
}

extension [UInt8] {
    /// Reads a big-endian number from octets that count from 1. Returns 0 beyond the end.
    fileprivate func unsigned(_ octets: ClosedRange<Int>) -> Int {
        octets.upperBound > count ? 0 : octets.reduce(0) { $0 << 8 | Int(self[$1 - 1]) }
    }

    /// GRIB stores a sign bit and a magnitude.
    fileprivate func signed(_ octets: ClosedRange<Int>) -> Int {
        let value = unsigned(octets)
        let sign = 1 << (8 * octets.count - 1)
        return value < sign ? value : sign - value
    }
}
