/// The fields of a job that makes tables: what its plan carries of them to every node. Outlines are in pixels
/// of the job grid, x to the right and y downwards from its corner, so that nobody needs PROJ or the file
/// again.
///
/// Corners are rounded to 2⁻²⁴ of a pixel, less than a thousandth of a millimetre at 10 m.
public struct FieldOutlines: Hashable, Sendable {
    /// Of the job grid, in pixels.
    public let columns: Int
    public let rows: Int
    /// What the table calls them, in its order.
    public private(set) var names: [String] = []
    /// What there is to say of them, in sentences.
    public var warnings: [String] = []
    /// What was chosen in reading and measuring them.
    public var notes: [String] = []
    /// The column of the file that has the names; empty: the rows are numbered. nil in plans of before.
    public var nameColumn: String?
    /// Columns of the file that the tables have too.
    public var kept: [FieldColumn] = []
    /// Whether the job makes one table with a row for each pixel.
    public var listsPixels = false
    /// Whether tasks render no more of a block than lies around its fields. Plans of before have whole
    /// blocks, which warped pixels show in their last bits.
    public private(set) var isCropped = true
    /// The outlines as text (`PackedNumbers`), one field behind the other.
    private(set) var bytes: [UInt8] = []
    /// Where each field begins in them, and where the last one ends.
    private var starts = [0]
    /// The corners of all fields, and for each ring the place behind its last one, counted within the field.
    private var (x, y, ends) = ([Double](), [Double](), [UInt32]())
    /// Where each field's corners and rings begin, and where the last ones end.
    private var (corners, rings) = ([0], [0])
    /// Of each field, in pixels, also where it lies outside the grid.
    public private(set) var areas: [Double] = []
    /// The part of the grid that a field's polygons touch.
    private var windows: [PixelWindow] = []
    /// Fields that touch a block of the grid, ascending, by row × 2³² + column.
    private var blocks: [Int: [Int32]] = [:]

    /// A closed chain of corners; an outer ring and its holes run in opposite directions.
    public struct Ring: Hashable, Sendable {
        public var x: [Double]
        public var y: [Double]

        public init(x: [Double], y: [Double]) { (self.x, self.y) = (x, y) }

        /// Positive where the corners run clockwise as seen on the grid.
        public var signedArea: Double {
            guard let left = x.first, let top = y.first else { return 0 }
            // From the first corner: products of far coordinates would lose a small area.
            return zip(x.indices, x.indices.dropFirst()).reduce(0) { sum, edge in
                let (a, b) = edge
                return sum + ((x[a] - left) * (y[b] - top) - (x[b] - left) * (y[a] - top)) / 2
            }
        }
    }

    /// No fields yet.
    public init(columns: Int, rows: Int) { (self.columns, self.rows) = (columns, rows) }

    /// How many fields there are.
    public var count: Int { names.count }

    /// Adds a field.
    ///
    /// - Parameter polygons: not overlapping, each with its outer ring first; none where nothing is enclosed.
    public mutating func add(_ name: String, _ polygons: [[Ring]]) {
        bytes += Self.packed(polygons)
        precondition(take(name), "a field of \(polygons.count) polygons cannot be read again")
    }

    /// - Throws: `PlanError` when a field would have an absurd number of tasks.
    public func checkSize(of polygons: [[Ring]]) throws {
        let whole = polygons.compactMap(\.first).map(window(of:)).max { $0.count < $1.count }
        try whole.map { try Planner.checkTasks(columns: $0.width, rows: $0.height, edge: 1024) }
    }

    /// Hands `body` the corners of a field's rings, and for each ring the place behind its last corner.
    public func withCorners<T>(
        of field: Int,
        _ body: (_ x: UnsafePointer<Double>, _ y: UnsafePointer<Double>, _ ends: UnsafeBufferPointer<UInt32>)
            -> T
    ) -> T {
        x.withUnsafeBufferPointer { x in
            y.withUnsafeBufferPointer { y in
                ends.withUnsafeBufferPointer { ends in
                    // A field without polygons may be the only one.
                    guard let allX = x.baseAddress, let allY = y.baseAddress else {
                        return withUnsafePointer(to: 0.0) { body($0, $0, ends) }
                    }
                    let own = UnsafeBufferPointer(rebasing: ends[rings[field]..<rings[field + 1]])
                    return body(allX + corners[field], allY + corners[field], own)
                }
            }
        }
    }

    /// Below this share of a pixel there are only rounding errors: an edge between two pixels must not bring
    /// the minimum of the one beyond it. A plot in a coarse pixel may be smaller than the usual bound.
    public static func leastShare(ofArea area: Double) -> Double {
        area > 0 ? min(usualLeastShare, max(1e-15, area * 1e-4)) : usualLeastShare
    }

    /// That of all fields from a hundredth of a pixel on.
    public static let usualLeastShare = 1e-6

    /// What decides a field's pixels, as bytes.
    public func packed(_ field: Int) -> ArraySlice<UInt8> { bytes[starts[field]..<starts[field + 1]] }

    /// The part of the grid that a field may cover; empty for one outside.
    public func window(of field: Int) -> PixelWindow { windows[field] }

    /// The fields that may cover a pixel of a window that begins and ends with blocks, ascending.
    public func fields(in window: PixelWindow) -> [Int] {
        let found = Self.blocks(of: window).reduce(into: Set<Int32>()) { found, block in
            found.formUnion(blocks[block, default: []])
        }
        return found.sorted().map(Int.init)
    }

    /// The squares of `edge` pixels in which a field may cover one, by column and row.
    func cells(edge: Int) -> [(column: Int, row: Int)] {
        let side = edge / MosaicPlan.blockEdge
        return Set(blocks.keys.map { (($0 >> 32) / side) << 32 | (($0 & 0xFFFF_FFFF) / side) }).sorted().map {
            ($0 & 0xFFFF_FFFF, $0 >> 32)
        }
    }

    /// What of a block is rendered: a few small fields each by itself, else the rectangle around all.
    public func windows(in block: PixelWindow) -> [PixelWindow] {
        let numbers = Self.blocks(of: block).flatMap { blocks[$0] ?? [] }
        guard isCropped, !numbers.isEmpty else { return numbers.isEmpty ? [] : [block] }
        let all = numbers.map { windows[Int($0)].intersection(block) }
        let whole = Self.union(all)
        var (seen, own, cost) = (Set<PixelWindow>(), [PixelWindow](), 0)
        for window in all where seen.insert(window).inserted {
            // A window costs as much as some thousand pixels, however small it is.
            cost += window.count + 8192
            guard cost < whole.count else { return [whole] }
            own.append(window)
        }
        return own
    }

    // MARK: Places

    private mutating func note(_ window: PixelWindow) {
        let number = Int32(names.count - 1)
        for block in Self.blocks(of: window) where blocks[block]?.last != number {
            blocks[block, default: []].append(number)
        }
    }

    private static func blocks(of window: PixelWindow) -> [Int] {
        guard !window.isEmpty else { return [] }
        let edge = MosaicPlan.blockEdge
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

    private static func union(_ windows: [PixelWindow]) -> PixelWindow {
        guard let x = windows.map(\.x).min(), let y = windows.map(\.y).min(),
            let endX = windows.map(\.endX).max(), let endY = windows.map(\.endY).max()
        else { return PixelWindow(x: 0, y: 0, width: 0, height: 0) }
        return PixelWindow(x: x, y: y, width: endX - x, height: endY - y)
    }
}

// MARK: Packed outlines

extension FieldOutlines {
    private static let unit = 16_777_216.0
    /// Pixels from the grid's corner beyond which no corner can lie.
    private static let farthest = 1e11

    /// The number of rings, and of each its corners as steps from the one before. A hole has a number below
    /// 0.
    private static func packed(_ polygons: [[Ring]]) -> [UInt8] {
        var bytes: [UInt8] = []
        func whole(_ value: Double) -> Int { Int((min(farthest, max(-farthest, value)) * unit).rounded()) }
        PackedNumbers.put(polygons.reduce(0) { $0 + $1.count }, &bytes)
        var (lastX, lastY) = (0, 0)
        for polygon in polygons {
            for (place, ring) in polygon.enumerated() {
                PackedNumbers.put(place == 0 ? ring.x.count : -ring.x.count, &bytes)
                for corner in ring.x.indices {
                    let (x, y) = (whole(ring.x[corner]), whole(ring.y[corner]))
                    PackedNumbers.put(x - lastX, &bytes)
                    PackedNumbers.put(y - lastY, &bytes)
                    (lastX, lastY) = (x, y)
                }
            }
        }
        return bytes
    }

    private typealias Corners = (x: [Double], y: [Double], ends: [UInt32], outer: [Int])

    /// One field's corners, and which rings are outer ones; nil when the numbers describe no field.
    private static func unpacked(_ numbers: inout PackedNumbers) -> Corners? {
        guard let rings = numbers.next(), rings >= 0 else { return nil }
        var found: Corners = ([], [], [], [])
        var (lastX, lastY) = (0, 0)
        for ring in 0..<rings {
            guard let count = numbers.next() else { return nil }
            if count > 0 { found.outer.append(ring) }
            for _ in 0..<count.magnitude {
                guard let right = numbers.next(), let down = numbers.next() else { return nil }
                (lastX, lastY) = (lastX &+ right, lastY &+ down)
                found.x.append(Double(lastX) / unit)
                found.y.append(Double(lastY) / unit)
            }
            found.ends.append(UInt32(clamping: found.x.count))
        }
        return found
    }

    /// Takes the next field of the bytes in; false when they are damaged.
    private mutating func take(_ name: String) -> Bool {
        var numbers = PackedNumbers(bytes, from: starts[starts.count - 1])
        guard let found = Self.unpacked(&numbers) else { return false }
        var (area, begin, near) = (0.0, 0, [PixelWindow]())
        names.append(name)
        for (number, end) in found.ends.enumerated() {
            let range = begin..<Int(end)
            begin = Int(end)
            let ring = Ring(x: Array(found.x[range]), y: Array(found.y[range]))
            area += ring.signedArea
            guard found.outer.contains(number) else { continue }
            let window = window(of: ring)
            guard !window.isEmpty else { continue }
            near.append(window)
            note(window)
        }
        areas.append(abs(area))
        windows.append(Self.union(near))
        starts.append(numbers.place)
        x += found.x
        y += found.y
        ends += found.ends
        corners.append(x.count)
        rings.append(ends.count)
        return true
    }
}

extension FieldOutlines: Codable {
    private enum CodingKeys: String, CodingKey {
        case columns, rows, names, outlines, warnings, nameColumn, kept, listsPixels, isCropped, notes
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
            guard take(name) else { throw PlanError("the outlines of the plan's fields are damaged") }
        }
        notes = try keys.decodeIfPresent([String].self, forKey: .notes) ?? []
        nameColumn = try keys.decodeIfPresent(String.self, forKey: .nameColumn)
        kept = try keys.decodeIfPresent([FieldColumn].self, forKey: .kept) ?? []
        listsPixels = try keys.decodeIfPresent(Bool.self, forKey: .listsPixels) ?? false
        isCropped = try keys.decodeIfPresent(Bool.self, forKey: .isCropped) ?? false
        guard kept.allSatisfy({ $0.values.count == count }) else {
            throw PlanError("the columns of the plan's fields are damaged")
        }
        guard starts.last == bytes.count else { throw PlanError("the plan has outlines without a field") }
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
        if listsPixels { try keys.encode(true, forKey: .listsPixels) }
        if isCropped { try keys.encode(true, forKey: .isCropped) }
    }
}

/// A column of a file of fields.
public struct FieldColumn: Codable, Hashable, Sendable {
    public let name: String
    /// One for each field; empty where it has none.
    public let values: [String]

    /// nil where the format has text alone.
    public let kind: Kind?

    /// What a column holds.
    public enum Kind: String, Codable, Sendable { case text, number, boolean, datetime }

    public init(name: String, values: [String], kind: Kind? = nil) {
        (self.name, self.values, self.kind) = (name, values, kind)
    }
}

/// Whole numbers as printable characters: five bits in each, the lowest first, with a sixth where more
/// follow.
struct PackedNumbers {
    private static let first = UInt8(ascii: "?")
    private let bytes: [UInt8]
    private(set) var place: Int

    init(_ bytes: [UInt8], from place: Int) { (self.bytes, self.place) = (bytes, place) }

    /// Appends a number; those near 0 are short.
    static func put(_ number: Int, _ bytes: inout [UInt8]) {
        var rest = UInt64(bitPattern: Int64(number << 1 ^ number >> 63))
        while rest >= 32 {
            bytes.append(first + UInt8(rest & 31 | 32))
            rest >>= 5
        }
        bytes.append(first + UInt8(rest))
    }

    /// The next number; nil at the end and where there is none.
    mutating func next() -> Int? {
        var (number, shift) = (UInt64(0), UInt64(0))
        while place < bytes.count, shift < 64, bytes[place] >= Self.first, bytes[place] < Self.first + 64 {
            let digit = UInt64(bytes[place] - Self.first)
            place += 1
            number |= (digit & 31) << shift
            shift += 5
            if digit < 32 { return Int(number >> 1) ^ -Int(number & 1) }
        }
        return nil
    }
}

extension FieldOutlines {
    /// One field that covers a whole grid.
    public init(covering grid: Grid) {
        self.init(columns: grid.columns, rows: grid.rows)
        let (right, bottom) = (Double(grid.columns), Double(grid.rows))
        add("all", [[Ring(x: [0, right, right, 0, 0], y: [0, 0, bottom, bottom, 0])]])
        notes = ["the one field is the area of the job, in whole pixels; `fields` measures exact outlines"]
    }
}
