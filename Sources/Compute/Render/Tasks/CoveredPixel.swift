public import Mosaic

/// A pixel that has a row in a table of pixels.
public struct CoveredPixel: Sendable {
    /// Of the grid, from 0 at its upper left.
    public let column: Int
    public let row: Int
    /// The part of it that lies in the field.
    public let share: Double
}

/// A pixel's value as a blob of such a table has it: a float, or a NaN that says why there is none.
public struct PixelValue: Sendable {
    public let bits: UInt32
    private static let nan: UInt32 = 0x7FC0_0000

    public init(bits: UInt32) { self.bits = bits }

    init(_ value: Float, reason: UInt8) {
        bits = reason == Reason.valid.rawValue ? value.bitPattern : Self.nan | UInt32(reason)
    }

    /// That of a pixel which no scene touches.
    public static let outside = PixelValue(.nan, reason: Reason.outside.rawValue)

    /// NaN where there is none.
    public var value: Float { Float(bitPattern: bits) }
    /// Why the pixel has its value, or none.
    public var reason: Reason {
        value.isNaN ? Reason(rawValue: UInt8(truncatingIfNeeded: bits)) ?? .undefined : .valid
    }
}

extension FieldOutlines {
    /// The pixels of a field in a task's window, row by row. Slivers are left out: less than a hundredth of a
    /// pixel, or of a field that is smaller, is what rounded corners leave of a neighbour.
    public func pixels(of field: Int, in window: PixelWindow) -> [CoveredPixel] {
        let (own, least) = (self.window(of: field).intersection(window), min(1, areas[field]) / 100)
        guard !own.isEmpty else { return [] }
        var shares = [Double](repeating: 0, count: (own.width + 1) * own.height)
        guard cover(field, own, shares: &shares) else { return [] }
        var pixels: [CoveredPixel] = []
        for (place, share) in shares.enumerated() where share > least && place % (own.width + 1) < own.width {
            pixels.append(
                CoveredPixel(
                    column: own.x + place % (own.width + 1), row: own.y + place / (own.width + 1),
                    share: share))
        }
        return pixels
    }
}
