/// A rectangle of pixels: columns `x ..< x + width` and rows `y ..< y + height`, rows counted downwards.
public struct PixelWindow: Codable, Hashable, Sendable {
    public var x: Int
    public var y: Int
    public var width: Int
    public var height: Int

    public init(x: Int, y: Int, width: Int, height: Int) {
        self.x = x
        self.y = y
        self.width = width
        self.height = height
    }

    /// The first column to the right of the window.
    public var endX: Int { x + width }

    /// The first row below the window.
    public var endY: Int { y + height }

    /// Pixels in the window (columns × rows).
    public var count: Int { width * height }

    /// Whether the window has no pixel.
    public var isEmpty: Bool { width <= 0 || height <= 0 }

    /// The common part of two windows; empty (width or height 0) when there is none.
    public func intersection(_ other: PixelWindow) -> PixelWindow {
        let left = max(x, other.x)
        let top = max(y, other.y)
        return PixelWindow(
            x: left, y: top,
            width: max(0, min(endX, other.endX) - left),
            height: max(0, min(endY, other.endY) - top))
    }

    /// Returns the bounding box of some windows, which is empty if there are none.
    package static func around(_ windows: [PixelWindow]) -> PixelWindow {
        guard let first = windows.first else { return PixelWindow(x: 0, y: 0, width: 0, height: 0) }
        var (x, y, endX, endY) = (first.x, first.y, first.endX, first.endY)
        for window in windows {
            (x, y) = (min(x, window.x), min(y, window.y))
            (endX, endY) = (max(endX, window.endX), max(endY, window.endY))
        }
        return PixelWindow(x: x, y: y, width: endX - x, height: endY - y)
    }

    /// Whether every pixel of `other` lies in this window.
    public func contains(_ other: PixelWindow) -> Bool {
        x <= other.x && y <= other.y && endX >= other.endX && endY >= other.endY
    }

    /// Subtracts another window, which leaves up to four rectangles.
    public func without(_ other: PixelWindow) -> [PixelWindow] {
        let common = intersection(other)
        guard !common.isEmpty else { return [self] }
        return [
            PixelWindow(x: x, y: y, width: width, height: common.y - y),
            PixelWindow(x: x, y: common.endY, width: width, height: endY - common.endY),
            PixelWindow(x: x, y: common.y, width: common.x - x, height: common.height),
            PixelWindow(x: common.endX, y: common.y, width: endX - common.endX, height: common.height),
        ].filter { !$0.isEmpty }
    }

    /// Returns the window with more pixels on each side.
    public func padded(by margin: Int) -> PixelWindow {
        PixelWindow(x: x - margin, y: y - margin, width: width + 2 * margin, height: height + 2 * margin)
    }

    /// Returns the window shifted by an offset.
    public func offset(x dx: Int, y dy: Int) -> PixelWindow {
        PixelWindow(x: x + dx, y: y + dy, width: width, height: height)
    }
}
