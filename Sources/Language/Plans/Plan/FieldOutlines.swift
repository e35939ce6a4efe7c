public import Basics

/// The polygons ("fields") for which a job computes zonal statistics, as its plan stores them. Coordinates
/// are pixels of the job grid, x to the right and y downwards, so that nodes need neither PROJ nor the vector
/// file.
///
/// Vertices are rounded to 2⁻²⁴ of a pixel, less than a thousandth of a millimetre at 10 m.
public struct FieldOutlines: Hashable, Sendable {
    /// The size of the job grid in pixels.
    public let columns: Int
    public let rows: Int
    /// The names of the fields, in table order.
    public private(set) var names: [String] = []
    /// Warnings about the fields.
    public var warnings: [String] = []
    /// Messages about the choices made in reading and measuring the fields.
    public var notes: [String] = []
    /// The attribute that supplies the names. It is empty if fields are numbered, and nil in older plans.
    public var nameColumn: String?
    /// The attributes that are copied into the tables.
    public var kept: [FieldColumn] = []
    /// Whether tasks render only the part of a block around its fields. Older plans render whole blocks,
    /// which changes the last bits of warped pixels.
    public private(set) var isCropped = true
    /// The outlines of all fields, as variable-length differences between vertices.
    private(set) var bytes: [UInt8] = []
    /// The offset of each field in `bytes`, followed by the end offset.
    private var byteOffsets = [0]
    /// The vertices of all fields, and each ring's end index within its field.
    private var (x, y, ends) = ([Double](), [Double](), [UInt32]())
    /// The index of each field's first vertex and first ring, followed by the end indices.
    private var firstVertices = [0]
    private var firstRings = [0]
    /// The area of each field in pixels, including any part outside the grid.
    public private(set) var areas: [Double] = []
    /// The part of the grid that a field's polygons touch.
    package private(set) var windows: [PixelWindow] = []
    /// Fields that touch a block of the grid, ascending, by row × 2³² + column.
    private var blocks: [Int: [Int32]] = [:]

    /// A closed chain of vertices. An outer ring and its holes run in opposite directions.
    public struct Ring: Hashable, Sendable {
        public var x: [Double]
        public var y: [Double]

        public init(x: [Double], y: [Double]) {
            self.x = x
            self.y = y
        }

        /// The area, which is positive if the vertices run clockwise on the grid.
        public var signedArea: Double {
            guard let left = x.first, let top = y.first else { return 0 }
            // Work relative to the first vertex, because products of large coordinates would lose a small
            // area.
            return zip(x.indices, x.indices.dropFirst()).reduce(0) { sum, edge in
                let (a, b) = edge
                return sum + ((x[a] - left) * (y[b] - top) - (x[b] - left) * (y[a] - top)) / 2
            }
        }
    }

    /// Creates an empty set of fields.
    public init(columns: Int, rows: Int) {
        self.columns = columns
        self.rows = rows
    }

    /// One field that covers a whole grid.
    public init(covering grid: Grid) {
        self.init(columns: grid.columns, rows: grid.rows)
        let (right, bottom) = (Double(grid.columns), Double(grid.rows))
        add("all", [[Ring(x: [0, right, right, 0, 0], y: [0, 0, bottom, bottom, 0])]])
        notes = [
            "the job's area is measured as a single field, in whole pixels; use `fields` to weight the "
                + "pixels on its boundary by their overlap"
        ]
    }

    /// How many fields there are.
    public var count: Int { names.count }

    /// Adds a field.
    ///
    /// - Parameter polygons: non-overlapping polygons, each with its outer ring first. The list is empty if
    ///   the field has no area.
    public mutating func add(_ name: String, _ polygons: [[Ring]]) {
        bytes += Self.packed(polygons)
        precondition(decodeField(name), "a field of \(polygons.count) polygons cannot be read again")
    }

    /// - Throws: `PlanError` when a field would have an absurd number of tasks.
    public func checkSize(of polygons: [[Ring]]) throws {
        let whole = polygons.compactMap(\.first).map(window(of:)).max { $0.count < $1.count }
        try whole.map { try Planner.checkTasks(columns: $0.width, rows: $0.height, edge: 1024) }
    }

    /// Calls `body` with a field's vertices and the end index of each ring.
    public func withVertices<T>(
        of field: Int,
        _ body: (_ x: UnsafePointer<Double>, _ y: UnsafePointer<Double>, _ ends: UnsafeBufferPointer<UInt32>)
            -> T
    ) -> T {
        x.withUnsafeBufferPointer { x in
            y.withUnsafeBufferPointer { y in
                ends.withUnsafeBufferPointer { ends in
                    // The vertex arrays are empty if no field has a polygon.
                    guard let allX = x.baseAddress, let allY = y.baseAddress else {
                        return withUnsafePointer(to: 0.0) { body($0, $0, ends) }
                    }
                    let ringEnds = UnsafeBufferPointer(
                        rebasing: ends[firstRings[field]..<firstRings[field + 1]])
                    return body(allX + firstVertices[field], allY + firstVertices[field], ringEnds)
                }
            }
        }
    }

    /// Returns the pixel coverage below which an overlap is a rounding error, so that an edge between two
    /// pixels does not include the outer one. Tiny plots in coarse pixels get a lower threshold.
    public static func minCoverage(ofArea area: Double) -> Double {
        area > 0 ? min(defaultMinCoverage, max(1e-15, area * 1e-4)) : defaultMinCoverage
    }

    /// The threshold for fields of at least a hundredth of a pixel.
    public static let defaultMinCoverage = 1e-6

    /// Returns the encoded outline of a field.
    public func packed(_ field: Int) -> ArraySlice<UInt8> {
        bytes[byteOffsets[field]..<byteOffsets[field + 1]]
    }

    /// The part of the grid that a field may cover; empty for one outside.
    public func window(of field: Int) -> PixelWindow { windows[field] }

    /// Returns the fields that may overlap a block-aligned window, in ascending order.
    public func fields(in window: PixelWindow) -> [Int] {
        var found: [Int] = []
        for field in Self.blocks(of: window).flatMap({ blocks[$0] ?? [] }).sorted()
        where Int(field) != found.last {
            found.append(Int(field))
        }
        return found
    }

    /// Returns the grid cells of `edge` pixels that a field may overlap.
    func cells(edge: Int) -> [(column: Int, row: Int)] {
        let side = edge / Grid.blockEdge
        return Set(blocks.keys.map { (($0 >> 32) / side) << 32 | (($0 & 0xFFFF_FFFF) / side) }).sorted().map {
            ($0 & 0xFFFF_FFFF, $0 >> 32)
        }
    }

    /// Returns the parts of a block to render: one per field if they are few and small, else their bounding
    /// box.
    public func windows(in block: PixelWindow) -> [PixelWindow] {
        let numbers = Self.blocks(of: block).flatMap { blocks[$0] ?? [] }
        guard isCropped, !numbers.isEmpty else { return numbers.isEmpty ? [] : [block] }
        let all = numbers.map { windows[Int($0)].intersection(block) }
        let whole = PixelWindow.around(all)
        var seen = Set<PixelWindow>()
        var distinct = [PixelWindow]()
        var cost = 0
        seen.reserveCapacity(min(all.count, 32))
        for window in all where seen.insert(window).inserted {
            // Each window has a fixed overhead, equal to the cost of several thousand pixels.
            cost += window.count + 8192
            guard cost < whole.count else { return [whole] }
            distinct.append(window)
        }
        return distinct
    }

    // MARK: Spatial index

    private mutating func addToIndex(_ window: PixelWindow) {
        let number = Int32(names.count - 1)
        for block in Self.blocks(of: window) where blocks[block]?.last != number {
            blocks[block, default: []].append(number)
        }
    }

    private static func blocks(of window: PixelWindow) -> [Int] {
        guard !window.isEmpty else { return [] }
        let edge = Grid.blockEdge
        return (window.y / edge...(window.endY - 1) / edge).flatMap { row in
            (window.x / edge...(window.endX - 1) / edge).map { row << 32 | $0 }
        }
    }

    /// The pixels of the grid that an outer ring may touch.
    private func window(of ring: Ring) -> PixelWindow {
        guard let left = ring.x.min(), let right = ring.x.max(), let top = ring.y.min(),
            let bottom = ring.y.max(), right > 0, bottom > 0, left < Double(columns), top < Double(rows)
        else { return PixelWindow(x: 0, y: 0, width: 0, height: 0) }
        let (x, y) = (Int(max(0, left)), Int(max(0, top)))
        return PixelWindow(
            x: x, y: y, width: Int(min(Double(columns), right.rounded(.up))) - x,
            height: Int(min(Double(rows), bottom.rounded(.up))) - y)
    }
}

// MARK: Packed outlines

extension FieldOutlines {
    private static let unitsPerPixel = 16_777_216.0
    /// The maximum magnitude of a coordinate, in pixels.
    private static let maxCoordinate = 1e11

    /// Encodes the number of rings, then each ring's vertex count (negative for a hole) and vertex deltas.
    private static func packed(_ polygons: [[Ring]]) -> [UInt8] {
        var bytes: [UInt8] = []
        func fixedPoint(_ value: Double) -> Int {
            Int((min(maxCoordinate, max(-maxCoordinate, value)) * unitsPerPixel).rounded())
        }
        PackedNumbers.put(polygons.reduce(0) { $0 + $1.count }, &bytes)
        var lastX = 0
        var lastY = 0
        for polygon in polygons {
            for (index, ring) in polygon.enumerated() {
                PackedNumbers.put(index == 0 ? ring.x.count : -ring.x.count, &bytes)
                for vertex in ring.x.indices {
                    let (x, y) = (fixedPoint(ring.x[vertex]), fixedPoint(ring.y[vertex]))
                    PackedNumbers.put(x - lastX, &bytes)
                    PackedNumbers.put(y - lastY, &bytes)
                    lastX = x
                    lastY = y
                }
            }
        }
        return bytes
    }

    private typealias DecodedOutline = (x: [Double], y: [Double], ends: [UInt32], outer: [Int])

    /// Decodes one field's vertices and outer rings, or returns nil for invalid data.
    private static func unpacked(_ numbers: inout PackedNumbers) -> DecodedOutline? {
        guard let rings = numbers.next(), rings >= 0 else { return nil }
        var found: DecodedOutline = ([], [], [], [])
        var lastX = 0
        var lastY = 0
        for ring in 0..<rings {
            guard let count = numbers.next() else { return nil }
            if count > 0 { found.outer.append(ring) }
            for _ in 0..<count.magnitude {
                guard let right = numbers.next(), let down = numbers.next() else { return nil }
                lastX = lastX &+ right
                lastY = lastY &+ down
                found.x.append(Double(lastX) / unitsPerPixel)
                found.y.append(Double(lastY) / unitsPerPixel)
            }
            found.ends.append(UInt32(clamping: found.x.count))
        }
        return found
    }

    /// Decodes and indexes the next field of `bytes`. Returns false if they are damaged.
    private mutating func decodeField(_ name: String) -> Bool {
        var numbers = PackedNumbers(bytes, from: byteOffsets[byteOffsets.count - 1])
        guard let found = Self.unpacked(&numbers) else { return false }
        var area = 0.0
        var begin = 0
        var ringWindows = [PixelWindow]()
        names.append(name)
        for (number, end) in found.ends.enumerated() {
            let range = begin..<Int(end)
            begin = Int(end)
            let ring = Ring(x: Array(found.x[range]), y: Array(found.y[range]))
            area += ring.signedArea
            guard found.outer.contains(number) else { continue }
            let window = window(of: ring)
            guard !window.isEmpty else { continue }
            ringWindows.append(window)
            addToIndex(window)
        }
        areas.append(abs(area))
        windows.append(PixelWindow.around(ringWindows))
        byteOffsets.append(numbers.offset)
        x += found.x
        y += found.y
        ends += found.ends
        firstVertices.append(x.count)
        firstRings.append(ends.count)
        return true
    }
}

extension FieldOutlines: Codable {
    private enum CodingKeys: String, CodingKey {
        case columns, rows, names, outlines, warnings, nameColumn, kept, isCropped, notes
    }

    /// - Throws: `PlanError` when the outlines are damaged.
    public init(from decoder: any Decoder) throws {
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            columns: try keys.decode(Int.self, forKey: .columns),
            rows: try keys.decode(Int.self, forKey: .rows))
        warnings = try keys.decode([String].self, forKey: .warnings)
        bytes = Array(try keys.decode(String.self, forKey: .outlines).utf8)
        for name in try keys.decode([String].self, forKey: .names) {
            guard decodeField(name) else { throw PlanError("the outlines of the plan's fields are damaged") }
        }
        notes = try keys.decodeIfPresent([String].self, forKey: .notes) ?? []
        nameColumn = try keys.decodeIfPresent(String.self, forKey: .nameColumn)
        kept = try keys.decodeIfPresent([FieldColumn].self, forKey: .kept) ?? []
        isCropped = try keys.decodeIfPresent(Bool.self, forKey: .isCropped) ?? false
        guard kept.allSatisfy({ $0.values.count == count }) else {
            throw PlanError("the columns of the plan's fields are damaged")
        }
        guard byteOffsets.last == bytes.count else {
            throw PlanError("the plan has outlines without a field")
        }
    }

    public func encode(to encoder: any Encoder) throws {
        var keys = encoder.container(keyedBy: CodingKeys.self)
        try keys.encode(columns, forKey: .columns)
        try keys.encode(rows, forKey: .rows)
        try keys.encode(names, forKey: .names)
        try keys.encode(String(decoding: bytes, as: UTF8.self), forKey: .outlines)
        try keys.encode(warnings, forKey: .warnings)
        try keys.encodeIfPresent(nameColumn, forKey: .nameColumn)
        if !notes.isEmpty { try keys.encode(notes, forKey: .notes) }
        if !kept.isEmpty { try keys.encode(kept, forKey: .kept) }
        if isCropped { try keys.encode(true, forKey: .isCropped) }
    }
}

/// An attribute column of the vector file.
public struct FieldColumn: Codable, Hashable, Sendable {
    public let name: String
    /// One value per field; a missing value is empty.
    public let values: [String]

    /// The data type, or nil if the file format has only text.
    public let kind: Kind?

    /// What a column holds.
    public enum Kind: String, Codable, Sendable { case text, number, boolean, datetime }

    public init(name: String, values: [String], kind: Kind? = nil) {
        self.name = name
        self.values = values
        self.kind = kind
    }
}

/// Encodes integers as printable characters, each with five bits (lowest first) and a continuation bit.
struct PackedNumbers {
    private static let first = UInt8(ascii: "?")
    private let bytes: [UInt8]
    private(set) var offset: Int

    init(_ bytes: [UInt8], from offset: Int) {
        self.bytes = bytes
        self.offset = offset
    }

    /// Appends a number in zigzag encoding (0, −1, 1, −2, …), so that numbers near 0 are short.
    static func put(_ number: Int, _ bytes: inout [UInt8]) {
        var rest = UInt64(bitPattern: Int64(number << 1 ^ number >> 63))
        while rest >= 32 {
            bytes.append(first + UInt8(rest & 31 | 32))
            rest >>= 5
        }
        bytes.append(first + UInt8(rest))
    }

    /// Returns the next number, or nil at the end of the data or if the data is invalid.
    mutating func next() -> Int? {
        var (number, shift) = (UInt64(0), UInt64(0))
        while offset < bytes.count, shift < 64, bytes[offset] >= Self.first, bytes[offset] < Self.first + 64 {
            let digit = UInt64(bytes[offset] - Self.first)
            offset += 1
            number |= (digit & 31) << shift
            shift += 5
            if digit < 32 { return Int(number >> 1) ^ -Int(number & 1) }
        }
        return nil
    }
}
