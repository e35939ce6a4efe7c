public import Basics
import Foundation
import Platform
import Projection
public import Requests
import Writers

/// Renders web map tiles (XYZ, EPSG:3857, 256 × 256, palette PNG) from a mosaic's pixels. It reuses its
/// buffers and coordinate transforms, and is not thread-safe.
public final class MapTilePainter {
    /// Pixels along a tile's side.
    public static let side = 256
    /// EPSG:3857: half of the equator's length in metres.
    static let halfWorld = 20_037_508.342789244
    private static let webMercator = CRS("EPSG:3857")
    /// The cells per side of the mesh whose points are reprojected exactly. The rest is interpolated.
    private static let cells = 16

    private var transforms: [CRS: CoordinateTransform] = [:]
    private var values = [Float](repeating: .nan, count: side * side)
    private var indices = [UInt8](repeating: 0, count: side * side)
    private let encoder = PngStripEncoder()
    private let sink = ByteSink()

    public init() {}

    /// Renders a tile as PNG.
    ///
    /// - Parameters:
    ///   - row: the tile's row, counted from the north.
    ///   - layer: the output whose range and colours are used.
    /// - Returns: the file's bytes; nil when no pixel of the tile has a value.
    /// - Throws: `RasterError` when pixels cannot be read.
    public func tile(
        zoom: Int, column: Int, row: Int, of pixels: any MosaicPixels, layer: OutputLayer
    ) throws -> [UInt8]? {
        values.withUnsafeMutableBufferPointer { $0.update(repeating: .nan) }
        var isTouched = false
        let size = 2 * Self.halfWorld / Double(1 << zoom)
        let (left, top) = (Double(column) * size - Self.halfWorld, Self.halfWorld - Double(row) * size)
        for mesh in try meshes(left, top, size, size, pixels.grid) {
            isTouched = try fill(from: pixels, mesh) || isTouched
        }
        guard isTouched else { return nil }
        if layer.isTrueColour {
            return values.allSatisfy(\.isNaN) ? nil : try png(of: values, columns: Self.side, as: layer)
        }
        let side = Self.side
        layer.quantise(values, columns: side, rows: side, into: &indices, rowBytes: side)
        guard indices.contains(where: { $0 != 0 }) else { return nil }
        return try png(indices, layer.palette)
    }

    /// Samples 256 × 256 values of the mosaic within a bounding box, with NaN for nodata.
    ///
    /// - Parameter area: the bounding box in degrees.
    /// - Throws: `RasterError` when pixels cannot be read.
    public func sample(of pixels: any MosaicPixels, in area: Area) throws -> [Float] {
        try sample(of: pixels, in: area, columns: Self.side, rows: Self.side)
    }

    /// Samples the mosaic on a Web Mercator grid that covers a bounding box.
    package func sample(of pixels: any MosaicPixels, in area: Area, columns: Int, rows: Int) throws -> [Float]
    {
        let side = Self.side
        let box = Self.webMercatorBounds(of: area)
        let (width, height) = (
            (box.right - box.left) / Double(columns), (box.top - box.bottom) / Double(rows)
        )
        var image = [Float](repeating: .nan, count: columns * rows)
        for y in stride(from: 0, to: rows, by: side) {
            for x in stride(from: 0, to: columns, by: side) {
                values.withUnsafeMutableBufferPointer { $0.update(repeating: .nan) }
                let (left, top) = (box.left + Double(x) * width, box.top - Double(y) * height)
                for mesh in try meshes(left, top, Double(side) * width, Double(side) * height, pixels.grid) {
                    _ = try fill(from: pixels, mesh)
                }
                let count = min(side, columns - x)
                for row in 0..<min(side, rows - y) {
                    let start = (y + row) * columns + x
                    image.replaceSubrange(
                        start..<start + count, with: values[row * side..<row * side + count])
                }
            }
        }
        return image
    }

    /// Returns a bounding box in Web Mercator metres, cut off at the latitudes where that CRS ends.
    package static func webMercatorBounds(of area: Area) -> Bounds {
        func height(_ latitude: Double) -> Double {
            let limited = max(-85.06, min(85.06, latitude))
            let angle: Double = Double.pi / 4 + limited * Double.pi / 360
            return log(tan(angle)) / Double.pi * halfWorld
        }
        return Bounds(
            left: area.west / 180 * halfWorld, bottom: height(area.south),
            right: area.unwrappedEast / 180 * halfWorld, top: height(area.north))
    }

    /// Encodes values of `MosaicPixels` as a PNG in the colours of an output.
    package func png(of values: [Float], columns: Int, as layer: OutputLayer) throws -> [UInt8] {
        if layer.isTrueColour { return try png(ColourImage.unpacked(values), nil, columns: columns) }
        var indices = [UInt8](repeating: 0, count: values.count)
        layer.quantise(
            values, columns: columns, rows: values.count / columns, into: &indices, rowBytes: columns)
        return try png(indices, layer.palette, columns: columns)
    }

    /// A tile without any value.
    public func emptyTile() throws -> [UInt8] {
        indices.withUnsafeMutableBufferPointer { $0.update(repeating: 0) }
        return try png(indices, Colormap.grey.palette)
    }

    // MARK: Reprojection

    /// The mosaic's pixel coordinates at the mesh points, or NaN outside the domain of its CRS.
    private struct Mesh {
        var x: [Double]
        var y: [Double]

        /// The number of mosaic pixels per tile pixel at the tile's centre.
        var scale: Double {
            let side = MapTilePainter.cells + 1
            let middle = MapTilePainter.cells / 2
            let at = middle * side + middle
            let across = hypot(x[at + 1] - x[at - 1], y[at + 1] - y[at - 1])
            let down = hypot(x[at + side] - x[at - side], y[at + side] - y[at - side])
            let step = Double(2 * MapTilePainter.side / MapTilePainter.cells)
            return (across * down).squareRoot() / step
        }
    }

    /// Returns the mesh of a Web Mercator box. A grid in degrees gets three meshes, 360° apart, because its
    /// longitudes may run past 180° or begin at 0°.
    private func meshes(
        _ left: Double, _ top: Double, _ width: Double, _ height: Double, _ grid: Grid
    ) throws -> [Mesh] {
        var (x, y): ([Double], [Double]) = ([], [])
        for down in 0...Self.cells {
            for across in 0...Self.cells {
                x.append(left + Double(across) / Double(Self.cells) * width)
                y.append(top - Double(down) / Double(Self.cells) * height)
            }
        }
        let transform = try transforms[grid.crs] ?? CoordinateTransform(from: Self.webMercator, to: grid.crs)
        transforms[grid.crs] = transform
        transform.transform(x: &x, y: &y)
        return (transform.isTargetGeographic ? [0.0, 360, -360] : [0]).map { shift in
            Mesh(
                x: x.map { ($0 + shift - grid.originX) / grid.pixelWidth },
                y: y.map { (grid.originY - $0) / grid.pixelHeight })
        }
    }

    // MARK: Pixels

    /// Fills `values` with the nearest pixels of the level that suits the tile, where there are any.
    ///
    /// - Returns: whether the tile touches the mosaic.
    private func fill(from pixels: any MosaicPixels, _ mesh: Mesh) throws -> Bool {
        let finitePoints = zip(mesh.x, mesh.y).filter { $0.0.isFinite && $0.1.isFinite }
        guard let left = finitePoints.map(\.0).min(), let right = finitePoints.map(\.0).max(),
            let top = finitePoints.map(\.1).min(), let bottom = finitePoints.map(\.1).max(),
            right >= 0, bottom >= 0, left < Double(pixels.grid.columns), top < Double(pixels.grid.rows)
        else { return false }
        var level = 0
        if mesh.scale.isFinite {
            level = min(pixels.deepestLevel, max(0, Int((log2(max(1, mesh.scale)) + 0.3).rounded(.down))))
        }
        var window: PixelWindow
        repeat {
            let pixel = Double(1 << level)
            let whole = pixels.window(ofLevel: level)
            func clampedIndex(_ value: Double, _ most: Int) -> Int {
                Int(max(-1, min(Double(most) + 1, (value / pixel).rounded(.down))))
            }
            let (x, y) = (clampedIndex(left, whole.width) - 1, clampedIndex(top, whole.height) - 1)
            window = PixelWindow(
                x: x, y: y, width: clampedIndex(right, whole.width) - x + 2,
                height: clampedIndex(bottom, whole.height) - y + 2
            ).intersection(whole)
            level += 1
        } while window.count > 4 << 20 && level <= pixels.deepestLevel
        level -= 1
        guard !window.isEmpty else { return false }
        let scratch = UnsafeMutablePointer<Float>.allocate(capacity: window.count)
        defer { scratch.deallocate() }
        try pixels.read(window, level: level, into: scratch)
        sampleNearest(from: scratch, window, 1 / Double(1 << level), mesh)
        return true
    }

    /// Takes the pixel under the middle of each tile pixel.
    private func sampleNearest(
        from source: UnsafePointer<Float>, _ window: PixelWindow, _ factor: Double, _ mesh: Mesh
    ) {
        let side = Self.side
        let cells = Self.cells
        let step = side / cells
        values.withUnsafeMutableBufferPointer { values in
            for row in 0..<side {
                let cellRow = row / step
                let v = (Double(row % step) + 0.5) / Double(step)
                for cellColumn in 0..<cells {
                    let at = cellRow * (cells + 1) + cellColumn
                    let below = at + cells + 1
                    let startX = mesh.x[at] + (mesh.x[below] - mesh.x[at]) * v
                    let endX = mesh.x[at + 1] + (mesh.x[below + 1] - mesh.x[at + 1]) * v
                    let startY = mesh.y[at] + (mesh.y[below] - mesh.y[at]) * v
                    let endY = mesh.y[at + 1] + (mesh.y[below + 1] - mesh.y[at + 1]) * v
                    for inside in 0..<step {
                        let u = (Double(inside) + 0.5) / Double(step)
                        let x = ((startX + (endX - startX) * u) * factor).rounded(.down) - Double(window.x)
                        let y = ((startY + (endY - startY) * u) * factor).rounded(.down) - Double(window.y)
                        let isInside =
                            x >= 0 && y >= 0 && x < Double(window.width) && y < Double(window.height)
                        guard isInside else { continue }
                        values[row * side + cellColumn * step + inside] =
                            source[Int(y) * window.width + Int(x)]
                    }
                }
            }
        }
    }

    // MARK: PNG

    /// Encodes a tile as one strip. libpng would take nine times as long (Dependencies.md).
    ///
    /// - Parameter palette: the palette, or nil if each pixel has three bytes: red, green and blue.
    private func png(_ pixels: [UInt8], _ palette: Palette?, columns: Int = side) throws -> [UInt8] {
        sink.truncate()
        sink.append([0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A])
        let pixelBytes = palette == nil ? 3 : 1
        let width = columns * pixelBytes
        let rows = pixels.count / width
        PngChunk.appendHead(columns: columns, rows: rows, palette, to: sink)
        let strip = try encoder.encode(
            pixels, stride: width, columns: width, rows: rows, pixelBytes: pixelBytes, into: sink)
        var adler = Adler32()
        adler.append(strip.adler32, length: strip.rawLength)
        // 03 00: a last deflate block (fixed codes) that holds nothing.
        let sum = withUnsafeBytes(of: adler.value.bigEndian) { [UInt8]($0) }
        PngChunk.append("IDAT", [0x03, 0x00] + sum, to: sink)
        PngChunk.append("IEND", [], to: sink)
        return sink.array
    }
}
