public import Basics
public import Plans
public import Requests

/// A pixel that a field's polygon covers, and that therefore gets a row in `pixels.csv`.
public struct CoveredPixel: Sendable {
    /// The position in the grid, counted from 0 at the upper left.
    public let column: Int
    public let row: Int
    /// The fraction of the pixel that is inside the field.
    public let share: Double
}

/// A pixel's value in a task result for `pixels.csv`: a float, or a NaN whose payload is the `Reason`.
public struct PixelValue: Sendable {
    public let bits: UInt32
    private static let nan: UInt32 = 0x7FC0_0000

    public init(bits: UInt32) { self.bits = bits }

    init(_ value: Float, reason: UInt8) {
        bits = reason == Reason.valid.rawValue ? value.bitPattern : Self.nan | UInt32(reason)
    }

    /// The value of a pixel that no scene covers.
    public static let outside = PixelValue(.nan, reason: Reason.outside.rawValue)

    /// The value, or NaN for nodata.
    public var value: Float { Float(bitPattern: bits) }
    /// Why the pixel has its value, or none.
    public var reason: Reason {
        value.isNaN ? Reason(rawValue: UInt8(truncatingIfNeeded: bits)) ?? .undefined : .valid
    }
}

extension FieldOutlines {
    /// Returns a field's pixels in a task's window, row by row. Slivers under 1 % of a pixel, or of the field
    /// if that is smaller, are omitted as artefacts of rounded vertices.
    public func pixels(of field: Int, in window: PixelWindow) -> [CoveredPixel] {
        let box = self.window(of: field).intersection(window)
        let minFraction = min(1, areas[field]) / 100
        guard !box.isEmpty else { return [] }
        // `cover` needs one extra column in each row.
        var fractions = [Double](repeating: 0, count: (box.width + 1) * box.height)
        guard cover(field, box, shares: &fractions) else { return [] }
        var pixels: [CoveredPixel] = []
        for (index, share) in fractions.enumerated()
        where share > minFraction && index % (box.width + 1) < box.width {
            pixels.append(
                CoveredPixel(
                    column: box.x + index % (box.width + 1), row: box.y + index / (box.width + 1),
                    share: share))
        }
        return pixels
    }
}
