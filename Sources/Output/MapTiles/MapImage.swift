import CGDAL
public import Mosaic

/// A picture of somebody's own for web maps: PNG in EPSG:3857, cut to the box that it fills.
public struct MapPicture: Sendable {
    public let png: [UInt8]
    /// Where its corners are.
    public let area: Area

    private static let webMercator = CRS("EPSG:3857")
    /// Pixels at most: what a browser shows without trouble.
    private static let maxPixels = 8e6
    /// Where web maps end, in metres from the middle.
    private static let edge = MapTilePainter.halfWorld
}

extension MapPicture {
    /// Hangs a picture between two corners, as web maps do.
    ///
    /// - Throws: `RasterError` when it cannot be read, or the corners lie outside of web maps.
    public init(_ picture: UserPicture, between area: Area) throws {
        defer { withExtendedLifetime(picture) {} }
        guard abs(area.south) <= 85.06, abs(area.north) <= 85.06, area.south < area.north else {
            throw RasterError("the corners of the picture are beyond 85° north or south; choose others")
        }
        let (columns, rows) = picture.size
        let scale = min(1, (Self.maxPixels / (Double(columns) * Double(rows))).squareRoot())
        let (width, height) = (Int(Double(columns) * scale), Int(Double(rows) * scale))
        let pixels = try PicturePixels(picture.handle, columns: max(1, width), rows: max(1, height))
        let png = try SmallPicture.png(columns: pixels.columns, rows: pixels.rows, planes: pixels.planes)
        self.init(png: png, area: area)
    }

    /// Warps a picture that says where it lies.
    ///
    /// - Throws: `RasterError` when it does not say so, or cannot be read.
    public init(_ picture: UserPicture) throws {
        // What GDAL makes of it here reads it to the end.
        defer { withExtendedLifetime(picture) {} }
        guard GDALGetSpatialRef(picture.handle) != nil || GDALGetGCPSpatialRef(picture.handle) != nil else {
            throw RasterError(
                "the position of the picture is unknown; give two corners, or save it as a "
                    + "GeoTIFF with a coordinate reference system. A photo goes to its place when you add "
                    + "it on the page Data share")
        }
        let chosen = try Translation.run(picture.handle, Self.choice(of: picture))
        defer { GDALClose(chosen) }
        let frame = try Self.frame(of: chosen)
        let warped = try Self.warp(chosen, into: frame, hasPalette: picture.hasPalette)
        defer { GDALClose(warped) }
        let planes = try Self.colours(of: warped, frame)
        let bounds = Bounds(left: frame.left, bottom: frame.bottom, right: frame.right, top: frame.top)
        self.init(
            png: try SmallPicture.png(columns: frame.columns, rows: frame.rows, planes: planes),
            area: try Area(covering: bounds, in: Self.webMercator))
    }

    /// The picture's edges in metres, and its size.
    private struct Frame {
        var left: Double
        var bottom: Double
        var right: Double
        var top: Double
        var columns = 1
        var rows = 1
    }

    /// GDAL's options for what is shown of a raster: its colours, else its first band; what is opaque.
    private static func choice(of picture: UserPicture) -> [String] {
        if picture.hasPalette { return ["-of", "VRT", "-expand", "rgba"] }
        let kinds = (1...picture.bandCount).map {
            GDALGetRasterColorInterpretation(GDALGetRasterBand(picture.handle, Int32($0)))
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
            let way = StringList.with(["DST_SRS=EPSG:3857"]) {
                GDALCreateGenImgProjTransformer2(dataset, nil, $0)
            }
            guard let way else { return false }
            defer { GDALDestroyGenImgProjTransformer(way) }
            return GDALSuggestedWarpOutput2(
                dataset, GDALGenImgProjTransform, way, &transform, &columns, &rows, &edges, 0) == CE_None
        }
        guard outcome.value, edges.allSatisfy(\.isFinite) else {
            throw RasterError(
                "the picture cannot be placed on a web map: "
                    + "\((outcome.message ?? "no reason given").asReason); check its coordinate "
                    + "reference system")
        }
        var frame = Frame(
            left: max(edges[0], -edge), bottom: max(edges[1], -edge), right: min(edges[2], edge),
            top: min(edges[3], edge))
        let (width, height) = (frame.right - frame.left, frame.top - frame.bottom)
        guard width > 0, height > 0, transform[1] > 0 else {
            throw RasterError(
                "the picture is outside the area of web maps; check its coordinate reference system")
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
                "the picture cannot be read: "
                    + "\((outcome.message ?? "GDAL gave no reason").asReason); save it again, or "
                    + "choose another")
        }
        return warped
    }

    // MARK: Colours

    /// Red, green, blue and opacity. Bytes are colours; other numbers may be anything and are stretched.
    private static func colours(of dataset: GDALDatasetH, _ frame: Frame) throws -> [UInt8] {
        let (count, bands) = (frame.columns * frame.rows, Int(GDALGetRasterCount(dataset)))
        var values = [Float](repeating: 0, count: count)
        func read(_ band: Int) throws {
            let (width, height) = (Int32(frame.columns), Int32(frame.rows))
            let result = GDALRasterIO(
                GDALGetRasterBand(dataset, Int32(band)), GF_Read, 0, 0, width, height, &values, width, height,
                GDT_Float32, 0, 0)
            guard result == CE_None else { throw RasterError("the picture cannot be read; save it again") }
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

    /// Where most values lie: without the lowest and the highest fiftieth of a sample.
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

extension UserPicture {
    /// Its pixels are numbers of colours.
    fileprivate var hasPalette: Bool { GDALGetRasterColorTable(GDALGetRasterBand(handle, 1)) != nil }
}
