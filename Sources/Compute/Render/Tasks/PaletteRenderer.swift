import Basics
public import Formats
public import Plans
import Requests
import Writers

/// Renders a plan's first output straight to palette indices or RGB, in strips of rows, for images that need
/// no stored task results. It is not thread-safe.
public final class PaletteRenderer {
    private let plan: MosaicPlan
    private let blocks: BlockRenderer
    private let colours = ColourBlockCoder()

    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public init(plan: MosaicPlan, cache: BlockCache, sources: any SourceOpener = SourceLocations()) throws {
        self.plan = plan
        blocks = try BlockRenderer(RenderContext(plan: plan, cache: cache, sources: sources))
    }

    /// Fills strip `number` (512 rows, fewer at the end) of the plan's grid.
    ///
    /// - Parameter target: receives the pixels of the strip, with three bytes each for true colour.
    /// - Throws: `RasterError` when a source cannot be read.
    public func strip(_ number: Int, into target: UnsafeMutablePointer<UInt8>) throws {
        let edge = Grid.blockEdge
        let grid = plan.grid
        let rows = min(edge, grid.rows - number * edge)
        let layer = plan.layers[0]
        for x in stride(from: 0, to: grid.columns, by: edge) {
            let window = PixelWindow(x: x, y: number * edge, width: min(edge, grid.columns - x), height: rows)
            let task = MosaicTask(number: 0, window: window, scenes: Array(plan.scenes.indices))
            let image = blocks.render(window, of: task, rows: 0..<rows)
            defer { image.recycle() }
            if let failure = image.failures.first { throw failure }
            if layer.isTrueColour {
                colours.draw(
                    colours.pixels(of: image.planes[0], layer), columns: window.width, rows: rows, layer,
                    into: target + 3 * x, rowBytes: 3 * grid.columns)
                continue
            }
            layer.quantise(
                image.planes[0].values, columns: window.width, rows: rows, into: target + x,
                rowBytes: grid.columns)
        }
    }
}
