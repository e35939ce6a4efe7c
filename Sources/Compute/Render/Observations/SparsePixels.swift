import Basics
import Plans

/// The few pixels of a block that zonal statistics need, as for scattered points. Rendering skips all other
/// pixels and leaves them undefined.
struct SparsePixels: Sendable {
    /// The rectangles, relative to the block's origin. They may overlap.
    let windows: [PixelWindow]
    /// The pixels of `windows` as disjoint ranges of row-major indices.
    let spans: [Range<Int>]

    /// Starting a kernel costs as much as this many pixels.
    private static let pixelsPerCall = 256

    /// Returns nil if passing over the whole block is about as cheap.
    init?(_ block: PixelWindow, under fields: FieldOutlines) {
        guard block.count > 64 * Self.pixelsPerCall else { return nil }
        windows = fields.fields(in: block).map { fields.window(of: $0).intersection(block) }.filter {
            !$0.isEmpty
        }.map { $0.offset(x: -block.x, y: -block.y) }
        guard 2 * windows.reduce(0, { $0 + $1.count + $1.height * Self.pixelsPerCall }) < block.count else {
            return nil
        }
        var positions = RangeSet<Int>()
        for window in windows {
            for row in window.y..<window.endY {
                positions.insert(contentsOf: row * block.width + window.x..<row * block.width + window.endX)
            }
        }
        spans = Array(positions.ranges)
    }
}
