import Files

/// Holds what the headers of one field of a GRIB file say and GDAL does not report. Octets are numbered as in
/// the WMO Manual on Codes, FM 92.
struct GribField {
    /// The byte range of the field's GRIB message. In edition 2, several fields may share one message.
    let message: Range<Int>
    let edition: Int
    /// The first bytes of its grid definition section.
    private var grid: [UInt8] = []
    private(set) var product: GribProduct
    /// The field's position in its message, from 1.
    private(set) var number = 1
    /// The name of its packing, unless every GDAL decodes it.
    private(set) var rarePacking: String?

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
            var first = GribField(message: position..<end, edition: Int(bytes[7]))
            first.product.discipline = Int(bytes[6])
            fields += first.readSections(file)
            position = end
        }
        return fields
    }

    private init(message: Range<Int>, edition: Int) {
        self.message = message
        self.edition = edition
        product = GribProduct(edition: edition)
    }

    private func readSections(_ file: RandomAccessFile) -> [GribField] {
        var field = self
        var position = message.lowerBound + 8 * edition
        func nextSection() -> [UInt8] {
            let bytes = file.piece(at: position, bytes: 256)
            let length = max(5, bytes.unsigned(1...edition + 2))
            position += length
            return Array(bytes.prefix(length))
        }
        guard edition == 2 else {
            field.product.definition = nextSection()
            if field.product.definition.unsigned(8...8) & 0x80 != 0 { field.grid = nextSection() }
            if field.product.definition.unsigned(8...8) & 0x40 != 0 { _ = nextSection() }
            let flags = nextSection().unsigned(4...4)
            if flags & 0x50 != 0 {
                field.rarePacking = flags & 0x40 != 0 ? "second-order packing" : "a rare method"
            }
            return [field]
        }
        var fields: [GribField] = []
        while position < message.upperBound - 4 {
            let section = nextSection()
            switch section.unsigned(5...5) {
            case 1: field.product.identification = section
            case 2: field.product.local = section
            case 3: field.grid = section
            case 4: field.product.definition = section
            case 5: field.rarePacking = Self.rarePacking(section.unsigned(10...11))
            case 7:
                fields.append(field)
                field.number += 1
            case 6: break
            default: return fields
            }
        }
        return fields
    }

    private static func rarePacking(_ template: Int) -> String? {
        let names = [42: "CCSDS", 61: "logarithms", 200: "run lengths"]
        return [0, 2, 3, 4, 40, 41].contains(template)
            ? nil : "\(names[template] ?? "a rare method") (GRIB template 5.\(template))"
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
}

extension [UInt8] {
    /// Reads a big-endian number from octets that count from 1. Returns 0 beyond the end.
    func unsigned(_ octets: ClosedRange<Int>) -> Int {
        octets.upperBound > count ? 0 : octets.reduce(0) { $0 << 8 | Int(self[$1 - 1]) }
    }

    /// GRIB stores a sign bit and a magnitude.
    func signed(_ octets: ClosedRange<Int>) -> Int {
        let value = unsigned(octets)
        let sign = 1 << (8 * octets.count - 1)
        return value < sign ? value : sign - value
    }
}
