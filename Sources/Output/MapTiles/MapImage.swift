public import Basics
import CGDAL
import Files
import Projection
import Writers

/// A user's uploaded image as a web map overlay: a PNG in EPSG:3857, cropped to its bounding box.
public struct MapImage: Sendable {
    public let png: [UInt8]
    /// The bounding box in degrees.
    public let area: Area

    private static let webMercator = CRS("EPSG:3857")
    /// The largest pixel count that a browser displays without trouble.
    private static let maxPixels = 8e6
    /// The distance from the origin to the edge of Web Mercator, in metres.
    private static let edge = MapTilePainter.halfWorld
}

extension MapImage {
    /// Stretches an image over a bounding box without reprojecting it, as web maps do.
    ///
    /// - Throws: `RasterError` when it cannot be read, or the corners lie outside of web maps.
    public init(_ image: UserImage, between area: Area) throws {
        defer { withExtendedLifetime(image) {} }
        guard abs(area.south) <= 85.06, abs(area.north) <= 85.06, area.south < area.north else {
            throw RasterError(
                "the corners of the image are beyond 85° north or south; choose corners nearer the equator")
        }
        let (columns, rows) = image.size
        let scale = min(1, (Self.maxPixels / (Double(columns) * Double(rows))).squareRoot())
        let (width, height) = (Int(Double(columns) * scale), Int(Double(rows) * scale))
        let pixels = try ImagePixels(image.handle, columns: max(1, width), rows: max(1, height))
        let png = try SmallImage.png(columns: pixels.columns, rows: pixels.rows, planes: pixels.planes)
        self.init(png: png, area: area)
    }

    /// Reprojects a georeferenced image.
    ///
    /// - Throws: `RasterError` if the image is not georeferenced or cannot be read.
    public init(_ image: UserImage) throws {
        // The datasets derived below keep reading from the image.
        defer { withExtendedLifetime(image) {} }
        guard GDALGetSpatialRef(image.handle) != nil || GDALGetGCPSpatialRef(image.handle) != nil else {
            throw RasterError(
                "the position of the image is unknown; give two corners, or save it as a GeoTIFF with a "
                    + "coordinate reference system. To place a photo by its location, add it on the Data "
                    + "share page"
            )
        }
        let selectedBands = try Translation.run(image.handle, Self.bandOptions(of: image))
        defer { GDALClose(selectedBands) }
        let frame = try Self.frame(of: selectedBands)
        let warped = try Self.warp(selectedBands, into: frame, hasPalette: image.hasPalette)
        defer { GDALClose(warped) }
        let planes = try Self.colours(of: warped, frame)
        let bounds = Bounds(left: frame.left, bottom: frame.bottom, right: frame.right, top: frame.top)
        self.init(
            png: try SmallImage.png(columns: frame.columns, rows: frame.rows, planes: planes),
            area: try Area(covering: bounds, in: Self.webMercator))
    }

    /// The image's edges in metres, and its size.
    private struct Frame {
        var left: Double
        var bottom: Double
        var right: Double
        var top: Double
        var columns = 1
        var rows = 1
    }

    /// Returns the GDAL options that select the RGB bands, or else the first band, and any alpha band.
    private static func bandOptions(of image: UserImage) -> [String] {
        if image.hasPalette { return ["-of", "VRT", "-expand", "rgba"] }
        let kinds = (1...image.bandCount).map {
            GDALGetRasterColorInterpretation(GDALGetRasterBand(image.handle, Int32($0)))
        }
        let colours = [GCI_RedBand, GCI_GreenBand, GCI_BlueBand].compactMap { kinds.firstIndex(of: $0) }
        var bands = colours.count == 3 ? colours : kinds.count >= 3 ? [0, 1, 2] : [0]
        if let alpha = kinds.firstIndex(of: GCI_AlphaBand), !bands.contains(alpha) { bands.append(alpha) }
        return ["-of", "VRT"] + bands.flatMap { ["-b", "\($0 + 1)"] }
    }

    private static func frame(of dataset: GDALDatasetH) throws -> Frame {
        var transform = [Double](repeating: 0, count: 6)
        var edges = [Double](repeating: 0, count: 4)
        var (columns, rows): (Int32, Int32) = (0, 0)
        let outcome = GDALRuntime.capturing { () -> Bool in
            let transformer = StringList.with(["DST_SRS=EPSG:3857"]) {
                GDALCreateGenImgProjTransformer2(dataset, nil, $0)
            }
            guard let transformer else { return false }
            defer { GDALDestroyGenImgProjTransformer(transformer) }
            return GDALSuggestedWarpOutput2(
                dataset, GDALGenImgProjTransform, transformer, &transform, &columns, &rows, &edges, 0)
                == CE_None
        }
        guard outcome.value, edges.allSatisfy(\.isFinite) else {
            throw RasterError(
                "the image cannot be placed on a web map: "
                    + "\((outcome.message ?? "no reason given").asReason); check its coordinate reference "
                    + "system"
            )
        }
        var frame = Frame(
            left: max(edges[0], -edge), bottom: max(edges[1], -edge), right: min(edges[2], edge),
            top: min(edges[3], edge))
        let (width, height) = (frame.right - frame.left, frame.top - frame.bottom)
        guard width > 0, height > 0, transform[1] > 0 else {
            throw RasterError(
                "the image is outside the area of web maps; check its coordinate reference system")
        }
        let pixel = max(transform[1], (width * height / maxPixels).squareRoot())
        frame.columns = max(1, min(Int(maxPixels), Int((width / pixel).rounded())))
        frame.rows = max(1, min(Int(maxPixels) / frame.columns, Int((height / pixel).rounded())))
        return frame
    }

    private static func warp(
        _ dataset: GDALDatasetH, into frame: Frame, hasPalette: Bool
    ) throws -> GDALDatasetH {
        let edges = [frame.left, frame.bottom, frame.right, frame.top].map { "\($0)" }
        let options =
            ["-of", "MEM", "-t_srs", "EPSG:3857", "-dstalpha", "-r", hasPalette ? "near" : "average", "-te"]
            + edges + ["-ts", "\(frame.columns)", "\(frame.rows)"]
        let outcome = GDALRuntime.capturing { () -> GDALDatasetH? in
            let parsed = StringList.with(options) { GDALWarpAppOptionsNew($0, nil) }
            defer { GDALWarpAppOptionsFree(parsed) }
            var sources: [GDALDatasetH?] = [dataset]
            return GDALWarp("", nil, 1, &sources, parsed, nil)
        }
        guard let warped = outcome.value, outcome.message == nil else {
            if let warped = outcome.value { GDALClose(warped) }
            throw RasterError(
                "the image cannot be read: \((outcome.message ?? "GDAL gave no reason").asReason); save it "
                    + "again, or choose another"
            )
        }
        return warped
    }

    // MARK: Colours

    /// Returns the RGBA planes. Byte samples are used unchanged, and other types are stretched.
    private static func colours(of dataset: GDALDatasetH, _ frame: Frame) throws -> [UInt8] {
        let count = frame.columns * frame.rows
        let bands = Int(GDALGetRasterCount(dataset))
        var values = [Float](repeating: 0, count: count)
        func read(_ band: Int) throws {
            let (width, height) = (Int32(frame.columns), Int32(frame.rows))
            let result = GDALRasterIO(
                GDALGetRasterBand(dataset, Int32(band)), GF_Read, 0, 0, width, height, &values, width, height,
                GDT_Float32, 0, 0)
            guard result == CE_None else { throw RasterError("the image cannot be read; save it again") }
        }
        var planes = [UInt8](repeating: 0, count: count * 4)
        try read(bands)
        let isBytes = GDALGetRasterDataType(GDALGetRasterBand(dataset, 1)) == GDALByte
        for pixel in 0..<count where values[pixel] > 0 {
            planes[3 * count + pixel] = isBytes ? UInt8(min(255, values[pixel])) : 255
        }
        let shown = bands > 3 ? [1, 2, 3] : [1]
        for (plane, band) in shown.enumerated() {
            try read(band)
            let range = isBytes ? 0...255 : Self.range(of: values, planes[(3 * count)...])
            let factor = 255 / max(range.upperBound - range.lowerBound, .leastNormalMagnitude)
            for pixel in 0..<count where planes[3 * count + pixel] > 0 {
                guard values[pixel].isFinite else {
                    planes[3 * count + pixel] = 0
                    continue
                }
                let value = (values[pixel] - range.lowerBound) * factor
                planes[plane * count + pixel] = UInt8(max(0, min(255, value.rounded())))
            }
        }
        if shown.count == 1 {
            planes.replaceSubrange(count..<(2 * count), with: planes[..<count])
            planes.replaceSubrange((2 * count)..<(3 * count), with: planes[..<count])
        }
        return planes
    }

    /// Returns the range from the 2nd to the 98th percentile of a sample.
    private static func range(of values: [Float], _ opacity: ArraySlice<UInt8>) -> ClosedRange<Float> {
        let step = max(1, values.count / 20_000)
        let sample = stride(from: 0, to: values.count, by: step).compactMap { pixel in
            opacity[opacity.startIndex + pixel] > 0 && values[pixel].isFinite ? values[pixel] : nil
        }.sorted()
        guard let first = sample.first else { return 0...1 }
        let (low, high) = (sample[sample.count / 50], sample[sample.count - 1 - sample.count / 50])
        return low < high ? low...high : first...max(first, sample[sample.count - 1])
    }
}

extension UserImage {
    /// Whether the pixels are indices into a colour table.
    fileprivate var hasPalette: Bool { GDALGetRasterColorTable(GDALGetRasterBand(handle, 1)) != nil }
}
