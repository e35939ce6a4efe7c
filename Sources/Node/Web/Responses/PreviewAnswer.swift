import Basics
import Foundation
import MapTiles
import NodeRuntime
import Plans
import Previews
import Requests

/// The response of `POST /processes/mosaic/preview`.
struct PreviewAnswer: Encodable {
    let outputs, periods: [String]
    let output: String
    let period: String?
    private(set) var legend: LayerDescription
    let crs: String
    /// The affine transformation from columns and rows to the CRS, in the order of STAC's `proj:transform`.
    let transform: [Double]
    let columns, rows, bands: Int
    private(set) var scale = 1
    let dates, approximate, warnings: [String]
    let bbox: [Double]
    /// A PNG, which JSON has in Base64.
    private(set) var image: Data?
    private(set) var histogram: ValueHistogram?
    /// Little-endian 32-bit floats, band by band.
    private(set) var values: Data?
    private(set) var point: PixelSeries?
    private(set) var numbers: PreviewNumbers?
    /// Whether the output is a formula over time, and not a composite of single scenes.
    let isOverTime: Bool

    init(_ preview: Preview, _ content: PreviewContent, withValues: Bool) throws {
        let (choice, area) = (preview.choice, preview.area)
        let grid: Grid
        let layer: OutputLayer
        switch content {
        case .raster(let raster, let png):
            (grid, layer) = (raster.grid, raster.layer)
            scale = preview.scale
            image = Data(png)
            histogram = raster.histogram
            numbers = try preview.numbers(of: raster)
            if withValues { values = raster.values.withUnsafeBytes { Data($0) } }
        case .pixel(let series):
            grid = preview.job.grid.part(PixelWindow(x: series.column, y: series.row, width: 1, height: 1))
            layer = preview.layer
            point = series
        }
        (outputs, output) = (choice.outputs, choice.output)
        (periods, period) = (choice.periods, choice.period)
        isOverTime = layer.isOverTime
        crs = grid.crs.name
        transform = [grid.pixelWidth, 0, grid.originX, 0, -grid.pixelHeight, grid.originY]
        (columns, rows, bands) = (grid.columns, grid.rows, layer.planeCount)
        dates = preview.dates
        approximate = preview.approximations
        warnings = preview.job.warnings
        bbox = [area.west, area.south, area.unwrappedEast, area.north]
        legend = LayerDescription(layer, period: choice.period)
        legend.caption = preview.request.captions(latitude: (area.south + area.north) / 2)[layer.name]
        legend.isReversed = preview.request.reversedChanges.contains(choice.output) ? true : nil
    }
}
