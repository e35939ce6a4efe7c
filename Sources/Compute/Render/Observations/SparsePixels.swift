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
        var windows: [PixelWindow] = []
        var cost = 0
        for field in fields.fields(in: block) {
            let window = fields.window(of: field).intersection(block)
            guard !window.isEmpty else { continue }
            cost += window.count + window.height * Self.pixelsPerCall
            guard 2 * cost < block.count else { return nil }
            windows.append(window.offset(x: -block.x, y: -block.y))
        }
        self.windows = windows
        var positions = RangeSet<Int>()
        for window in windows {
            for row in window.y..<window.endY {
                positions.insert(contentsOf: row * block.width + window.x..<row * block.width + window.endX)
            }
        }
        spans = Array(positions.ranges)
    }
}
