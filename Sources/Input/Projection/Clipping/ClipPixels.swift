public import Basics
import CGDAL

// Finds and counts the pixels whose centres are inside a clip. They determine the size of a mosaic, and are
// the total that its percentages refer to.

extension Clip {
    /// The side in pixels of the squares that are rasterised at once.
    fileprivate static let side = 1024

    /// The smallest part of a grid around the pixels that the clip keeps; nil when it keeps none.
    ///
    /// - Throws: `RasterError` when no polygon lies near the grid, or GDAL cannot draw them.
    public func window(on grid: Grid) throws -> PixelWindow? {
        let mask = try ClipMask(self, grid: grid)
        let whole = grid.window
        guard let top = try Self.first(of: whole.height, { try mask.hasPixelInside(whole.rows($0)) }) else {
            return nil
        }
        let bottom = try Self.first(of: whole.height) { lines in
            try mask.hasPixelInside(
                whole.rows(whole.height - lines.upperBound..<whole.height - lines.lowerBound))
        }
        let height = whole.height - (bottom ?? 0) - top
        let rest = PixelWindow(x: 0, y: top, width: whole.width, height: height)
        let left = try Self.first(of: whole.width) { try mask.hasPixelInside(rest.columns($0)) } ?? 0
        let right = try Self.first(of: whole.width) { lines in
            try mask.hasPixelInside(
                rest.columns(whole.width - lines.upperBound..<whole.width - lines.lowerBound))
        }
        return PixelWindow(x: left, y: top, width: whole.width - left - (right ?? 0), height: height)
    }

    /// Returns the first of `count` rows or columns with a pixel inside the clip. The search begins with
    /// small ranges, because the answer is usually 0.
    private static func first(of count: Int, _ hasPixelInside: (Range<Int>) throws -> Bool) rethrows -> Int? {
        var start = 0
        var size = 1
        while start < count {
            let range = start..<min(count, start + size)
            guard try hasPixelInside(range) else {
                start = range.upperBound
                size = min(size * 4, side)
                continue
            }
            var (low, high) = (range.lowerBound, range.upperBound)
            while high - low > 1 {
                let middle = (low + high) / 2
                if try hasPixelInside(low..<middle) { high = middle } else { low = middle }
            }
            return low
        }
        return nil
    }
}

/// Counts the pixels of a mosaic that its clip keeps. Any thread may use it.
public final class ClippedPixels: Sendable {
    private let mask: ClipMask

    /// - Throws: `RasterError` when the text of a plan's clip holds no polygon.
    public init(keptBy text: String, on grid: Grid) throws { mask = try ClipMask(geoJSON: text, grid: grid) }

    /// - Throws: `RasterError` when GDAL cannot draw the polygons.
    public func count(in window: PixelWindow) throws -> Int {
        try window.squares(of: Clip.side).reduce(0) { sum, square in
            try mask.plane(square).reduce(sum) { $0 + Int($1) }
        }
    }
}

extension ClipMask {
    /// Whether the clip keeps a pixel of a window.
    fileprivate func hasPixelInside(_ window: PixelWindow) throws -> Bool {
        // Each piece has at most a million pixels, whatever the window's shape.
        let length = max(1, 1 << 20 / max(1, min(window.width, window.height)))
        return try window.squares(of: length).contains { try plane($0).contains(1) }
    }
}

extension PixelWindow {
    fileprivate func rows(_ lines: Range<Int>) -> PixelWindow {
        PixelWindow(x: x, y: y + lines.lowerBound, width: width, height: lines.count)
    }

    fileprivate func columns(_ lines: Range<Int>) -> PixelWindow {
        PixelWindow(x: x + lines.lowerBound, y: y, width: lines.count, height: height)
    }

    /// Splits the window into squares, which are cropped at its right and lower edges.
    fileprivate func squares(of side: Int) -> [PixelWindow] {
        stride(from: y, to: endY, by: side).flatMap { top in
            stride(from: x, to: endX, by: side).map { left in
                PixelWindow(x: left, y: top, width: min(side, endX - left), height: min(side, endY - top))
            }
        }
    }
}
