import Basics
import Formats
import Foundation
import Plans
import Platform
import Projection
import Render
import Requests
import Writers

/// Writes `<index>.3857.png`, a mosaic in Web Mercator with at most 4096 pixels per side. A UTM image that a
/// web map positions by its corners would be kilometres off (Outputs.md, Images).
///
/// The finished COG is rendered as the only scene of a small plan, so that warping, averaging and colours
/// match all other outputs.
struct Overlay {
    private static let webMercator = CRS("EPSG:3857")
    /// The maximum width and height in pixels.
    private static let maxPixels = 4096.0
    let grid: Grid

    /// Derives the overlay's grid from a mosaic's grid.
    ///
    /// - Parameter wanted: the requested area, or nil for the whole mosaic. The image ends exactly at its
    ///   edges, because clients position the image by these corners.
    /// - Throws: `EngineError` for a mosaic that the projection cannot show in one piece.
    init(of mosaic: Grid, cutTo wanted: Area? = nil) throws {
        let area = try wanted ?? Area(covering: mosaic.bounds, in: mosaic.crs)
        guard !area.crossesAntimeridian, area.south > -85.06, area.north < 85.06 else {
            throw EngineError(
                "`overlay` cannot show this mosaic, because Web Mercator ends at 85° north and "
                    + "south and at the 180° meridian; leave out `overlay`, or crop the mosaic with "
                    + "`bbox`")
        }
        let whole = try CoordinateTransform(from: mosaic.crs, to: Self.webMercator).bounds(of: mosaic.bounds)
        let finest = max(
            (whole.right - whole.left) / Double(mosaic.columns),
            (whole.top - whole.bottom) / Double(mosaic.rows))
        let bounds = try wanted?.bounds(in: Self.webMercator) ?? whole
        let width = bounds.right - bounds.left
        let height = bounds.top - bounds.bottom
        let pixel = max(finest, max(width, height) / Self.maxPixels)
        let columns = min(Int(Self.maxPixels), max(1, Int((width / pixel).rounded(.up))))
        let rows = min(Int(Self.maxPixels), max(1, Int((height / pixel).rounded(.up))))
        grid = Grid(
            crs: Self.webMercator, originX: bounds.left, originY: bounds.top,
            pixelWidth: wanted == nil ? pixel : width / Double(columns),
            pixelHeight: wanted == nil ? pixel : height / Double(rows), columns: columns, rows: rows)
    }

    /// Renders an output's unpublished COG at `cogPath` into `folder`.
    func write(
        _ layer: OutputLayer, mosaic: Grid, cogPath: String, into folder: OutputFolder,
        checkCancellation: () throws -> Void
    ) throws -> [WrittenFile] {
        let name = "\(layer.name).3857"
        let image = try folder.stream("\(name).png")
        let palette = layer.isTrueColour ? nil : layer.palette
        let pixelBytes = layer.isTrueColour ? 3 : 1
        let rowBytes = grid.columns * pixelBytes
        var writer = try PngWriter(
            to: image.writer, columns: grid.columns, rows: grid.rows, palette: palette)
        let renderer = try PaletteRenderer(
            plan: plan(layer, mosaic, cogPath), cache: BlockCache(limit: 64 << 20))
        let encoder = PngStripEncoder()
        let plane = UnsafeMutablePointer<UInt8>.allocate(capacity: rowBytes * PngStrip.rows)
        defer { plane.deallocate() }
        let sink = ByteSink()
        for number in 0..<writer.stripCount {
            try checkCancellation()
            try renderer.strip(number, into: plane)
            sink.truncate()
            let strip = try encoder.encode(
                plane, stride: rowBytes, columns: rowBytes, rows: writer.rows(ofStrip: number),
                pixelBytes: pixelBytes, into: sink)
            try writer.append(strip, chunk: sink.bytes)
        }
        try writer.finish()
        return [
            try image.seal(),
            try folder.write("\(name).pgw", Array(WorldFile.lines(for: grid).utf8)),
            try folder.write("\(name).png.aux.xml", Array(WorldFile.auxiliaryXML(for: grid.crs).utf8)),
        ]
    }

    private func plan(_ layer: OutputLayer, _ mosaic: Grid, _ cogPath: String) throws -> MosaicPlan {
        var request = MosaicRequest()
        let names: [String]
        if layer.isTrueColour {
            names = ["red", "green", "blue"]
            request.rgb = names
            request.range = layer.isStretched == true ? layer.range : nil
        } else {
            request.expressions = [NamedExpression(name: "overlay", formula: "red")]
            request.range = layer.range
            names = ["red"]
        }
        let colours = ColourScale(layer)
        var shown = try OutputLayer.resolve(request)
        shown[0].classes = layer.classes
        let bands = names.enumerated().map { number, name in
            var band = Band(
                file: SourceFile(address: cogPath, size: nil, version: nil), number: number + 1, grid: mosaic,
                sample: layer.isTrueColour ? .uint16 : .float32, nodata: layer.isTrueColour ? 0 : nil,
                radiometry: Radiometry(
                    scale: layer.isTrueColour ? colours.scale : 1, offset: colours.offset / colours.scale,
                    origin: .assumed))
            if let storage = layer.storage {
                band.sample = storage.sample
                band.nodata = Nodata(Double(storage.nodata), zero: .value)
                band.radiometry.scale = storage.scale
                band.radiometry.offset = storage.offset / storage.scale
            }
            return (name, band)
        }
        let scene = Scene(
            id: layer.name, sensor: .plain, bands: Dictionary(uniqueKeysWithValues: bands))
        return MosaicPlan(
            grid: grid, scenes: [scene],
            extents: [grid.bounds],
            layers: shown,
            rules: RenderRules(
                mask: .none, clamp: .keep, resampling: layer.isDiscrete ? .nearest : .bilinear),
            taskEdge: Grid.blockEdge)
    }
}
