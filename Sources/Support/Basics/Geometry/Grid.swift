/// A coordinate reference system, identified by a canonical name: a code such as `EPSG:32633`, or else WKT.
///
/// Two CRSs are equal exactly when their names are. This module does not use PROJ to interpret them.
public struct CRS: Codable, Hashable, Sendable, CustomStringConvertible {
    public let name: String

    public init(_ name: String) { self.name = name }

    public init(from decoder: any Decoder) throws { name = try String(from: decoder) }

    public func encode(to encoder: any Encoder) throws { try name.encode(to: encoder) }

    public var description: String { name }

    /// A short display name: the code, else the name in the WKT, else the projection's name.
    public var title: String {
        guard name.contains("[") else { return name }
        let names = name.matches(of: compiled(/(?:^[A-Z_]+|METHOD|PROJECTION)\["([^"]+)"/)).map {
            String($0.1)
        }
        let known = names.first { !["unnamed", "unknown"].contains(where: $0.lowercased().hasPrefix) }
        return String((known ?? "an unnamed CRS").prefix(80))
    }
}

/// A rectangle in the units of a CRS (metres or degrees); `top` lies above `bottom`.
public struct Bounds: Codable, Hashable, Sendable {
    public var left: Double
    public var bottom: Double
    public var right: Double
    public var top: Double

    public init(left: Double, bottom: Double, right: Double, top: Double) {
        self.left = left
        self.bottom = bottom
        self.right = right
        self.top = top
    }

    /// Whether the rectangle has no area or an edge is NaN.
    public var isEmpty: Bool { !(left < right && bottom < top) }

    /// The middle, in the units of the CRS.
    public var centre: (x: Double, y: Double) { ((left + right) / 2, (bottom + top) / 2) }

    /// The smallest rectangle around both.
    public func union(_ other: Bounds) -> Bounds {
        Bounds(
            left: min(left, other.left), bottom: min(bottom, other.bottom),
            right: max(right, other.right), top: max(top, other.top))
    }

    /// The part that both share; empty when there is none.
    public func intersection(_ other: Bounds) -> Bounds {
        Bounds(
            left: max(left, other.left), bottom: max(bottom, other.bottom),
            right: min(right, other.right), top: min(top, other.top))
    }

    /// Width × height in the square of the units of the CRS; 0 when empty.
    public var size: Double { isEmpty ? 0 : (right - left) * (top - bottom) }

    /// Whether the two rectangles share an area (touching edges do not count).
    public func intersects(_ other: Bounds) -> Bool {
        left < other.right && other.left < right && bottom < other.top && other.bottom < top
    }
}

/// A north-up pixel grid. Pixel is area: (`originX`, `originY`) is the outer corner of the top left pixel and
/// y falls with each row (Rules.md, Grid and CRS).
public struct Grid: Codable, Hashable, Sendable {
    /// The side of a block in pixels. Blocks are the unit of compression, statistics and rendering.
    @inlinable public static var blockEdge: Int { 512 }

    public var crs: CRS
    public var originX: Double
    public var originY: Double
    /// Width of a pixel in CRS units, positive.
    public var pixelWidth: Double
    /// Height of a pixel in CRS units, positive.
    public var pixelHeight: Double
    public var columns: Int
    public var rows: Int

    public init(
        crs: CRS, originX: Double, originY: Double, pixelWidth: Double, pixelHeight: Double,
        columns: Int, rows: Int
    ) {
        self.crs = crs
        self.originX = originX
        self.originY = originY
        self.pixelWidth = pixelWidth
        self.pixelHeight = pixelHeight
        self.columns = columns
        self.rows = rows
    }

    /// All pixels of the grid.
    public var window: PixelWindow { PixelWindow(x: 0, y: 0, width: columns, height: rows) }

    /// The outer edges, in CRS units.
    public var bounds: Bounds { bounds(of: window) }

    /// The outer edges of a window of pixels, in CRS units.
    public func bounds(of window: PixelWindow) -> Bounds {
        Bounds(
            left: originX + Double(window.x) * pixelWidth,
            bottom: originY - Double(window.endY) * pixelHeight,
            right: originX + Double(window.endX) * pixelWidth,
            top: originY - Double(window.y) * pixelHeight)
    }

    /// Returns a point's pixel coordinates. Rounded down, a point on an edge belongs to the pixel that begins
    /// there, even after reprojection.
    ///
    /// - Parameter isGeographic: shifts the longitude by a multiple of 360° to be closest to the grid.
    public func pixelCoordinates(x: Double, y: Double, isGeographic: Bool) -> (column: Double, row: Double) {
        let turns = isGeographic ? ((x + 1e-6 * pixelWidth - bounds.centre.x) / 360 + 0.5).rounded(.down) : 0
        return ((x - 360 * turns - originX) / pixelWidth + 1e-6, (originY - y) / pixelHeight + 1e-6)
    }

    /// The smallest window of whole pixels that covers `area`; not clipped to the grid.
    ///
    /// An edge within a thousandth of a pixel of a grid line counts as lying on it, so that rounding in file
    /// headers adds no row.
    public func windowCovering(_ area: Bounds) -> PixelWindow {
        let slack = 1e-3
        // Files may have any coordinates, so clamp them to avoid an overflow.
        func whole(_ position: Double) -> Int { Int(max(-0x1p60, min(0x1p60, position))) }
        let left = whole((((area.left - originX) / pixelWidth) + slack).rounded(.down))
        let right = whole((((area.right - originX) / pixelWidth) - slack).rounded(.up))
        let top = whole((((originY - area.top) / pixelHeight) + slack).rounded(.down))
        let bottom = whole((((originY - area.bottom) / pixelHeight) - slack).rounded(.up))
        return PixelWindow(x: left, y: top, width: max(0, right - left), height: max(0, bottom - top))
    }

    /// Returns the position of this grid's top left pixel in `other`, or nil if a warp is needed. The grids
    /// must have the same CRS and pixel size, and be aligned to within a thousandth of a pixel.
    public func offset(in other: Grid) -> (x: Int, y: Int)? {
        guard crs == other.crs, isClose(pixelWidth, other.pixelWidth, relative: 1e-9),
            isClose(pixelHeight, other.pixelHeight, relative: 1e-9)
        else { return nil }
        let x = (originX - other.originX) / pixelWidth
        let y = (other.originY - originY) / pixelHeight
        guard abs(x - x.rounded()) < 1e-3, abs(y - y.rounded()) < 1e-3 else { return nil }
        return (Int(x.rounded()), Int(y.rounded()))
    }

    private func isClose(_ a: Double, _ b: Double, relative: Double) -> Bool {
        abs(a - b) <= relative * max(abs(a), abs(b))
    }
}

extension Bounds {
    /// Returns the rectangle with a margin on each side.
    public func widened(x: Double, y: Double) -> Bounds {
        Bounds(left: left - x, bottom: bottom - y, right: right + x, top: top + y)
    }
}
