public import Basics

/// Generates the files that present a mosaic cut into sheets as one dataset: a GDAL VRT for each raster, and
/// a STAC item that lists the VRTs. The parent job's rasters are only a low-resolution overview.
public struct SheetFiles {
    /// The file name of the STAC item that describes all sheets together.
    public static let itemName = "sheets.json"
    /// STAC tools load only assets with an image type; GDAL detects the format from the content.
    public static let vrtType = "image/x-gdal-vrt"

    /// The item of the overview.
    let overview: JSONValue
    /// The pixel grid of the whole mosaic.
    let grid: Grid

    public init(overview: JSONValue, grid: Grid) {
        self.overview = overview
        self.grid = grid
    }

    /// Returns the STAC item of the whole mosaic, with the VRTs as its data assets.
    ///
    /// - Parameter keepsOverview: whether to also list the overview's rasters, with the role `overview`.
    public func item(keepsOverview: Bool) -> JSONValue {
        guard var fields = overview.fields, var properties = overview["properties"]?.fields else {
            return overview
        }
        var assets: [String: JSONValue] = [:]
        for (key, asset) in overview["assets"]?.fields ?? [:] {
            guard var overviewAsset = asset.fields, let href = asset["href"]?.text, href.hasSuffix(".tif")
            else {
                assets[key] = asset
                continue
            }
            if asset["bands"] != nil { assets[key] = vrtAsset(overviewAsset, href) }
            overviewAsset["roles"] = .list([.text("overview")])
            for name in ["proj:shape", "proj:transform"] { overviewAsset[name] = properties[name] }
            if keepsOverview { assets["\(key)-overview"] = .object(overviewAsset) }
        }
        let bounds = grid.bounds
        let height = -grid.pixelHeight
        properties["proj:shape"] = Self.list([Double(grid.rows), Double(grid.columns)])
        properties["proj:transform"] = Self.list([grid.pixelWidth, 0, grid.originX, 0, height, grid.originY])
        properties["proj:bbox"] = Self.list([bounds.left, bounds.bottom, bounds.right, bounds.top])
        properties["arbutus:mosaics"] = properties["arbutus:mosaics"]?.list.map { mosaics in
            .list(
                mosaics.map { mosaic in
                    guard var updated = mosaic.fields, let href = mosaic["href"]?.text else { return mosaic }
                    updated["href"] = .text(href.dropLast(3) + "vrt")
                    return .object(updated)
                })
        }
        (fields["assets"], fields["properties"]) = (.object(assets), .object(properties))
        return .object(fields)
    }

    private func vrtAsset(_ asset: [String: JSONValue], _ href: String) -> JSONValue {
        var updated = asset
        updated["href"] = .text(href.dropLast(3) + "vrt")
        updated["type"] = .text(Self.vrtType)
        updated["file:size"] = nil
        updated["file:checksum"] = nil
        let bands = (asset["bands"]?.list ?? []).map { band -> JSONValue in
            guard var updated = band.fields, let metres = band["raster:spatial_resolution"]?.number,
                let width = overview["properties"]?["proj:transform"]?.numbers?.first
            else { return band }
            // The resolution is in metres, whatever the unit of the CRS.
            updated["raster:spatial_resolution"] = .number(metres / width * grid.pixelWidth)
            return .object(updated)
        }
        updated["bands"] = .list(bands)
        return .object(updated)
    }

    private static func list(_ numbers: [Double]) -> JSONValue { .list(numbers.map(JSONValue.number)) }

    /// Returns the STAC band list of a raster file, or nil if there is no such file or it lists no bands.
    func bands(of file: String) -> [JSONValue]? {
        overview["assets"]?.fields?.values.first { $0["href"]?.text == "./\(file)" }?["bands"]?.list
    }

    /// Builds a VRT of the sheets that have a raster, with the relative paths that `arbutus fetch` creates.
    ///
    /// - Parameter side: the side length of a sheet, in pixels.
    func vrt(
        of file: String, bands: [JSONValue], tags: [(key: String, value: String)], in sheets: [SheetView],
        side: Int
    ) -> String {
        var lines = [
            #"<VRTDataset rasterXSize="\#(grid.columns)" rasterYSize="\#(grid.rows)">"#,
            "<SRS>\(Self.escaped(grid.crs.name))</SRS>",
            "<GeoTransform>\(grid.originX), \(grid.pixelWidth), 0, \(grid.originY), 0, "
                + "\(-grid.pixelHeight)</GeoTransform>",
            "<Metadata>\(tags.map { "<MDI key=\"\($0)\">\(Self.escaped($1))</MDI>" }.joined())</Metadata>",
        ]
        for (bandIndex, band) in bands.enumerated() {
            let type = Self.escaped(band["data_type"]?.text ?? "float32")
            lines.append(
                #"<VRTRasterBand dataType="\#(type == "uint8" ? "Byte" : type)" band="\#(bandIndex + 1)">"#)
            let elements = [
                ("Description", "name"), ("NoDataValue", "nodata"), ("Scale", "raster:scale"),
                ("Offset", "raster:offset"), ("UnitType", "unit"),
            ]
            for (tag, name) in elements {
                guard let value = band[name]?.text ?? band[name]?.number.map({ "\($0)" }) else { continue }
                lines.append("<\(tag)>\(Self.escaped(value))</\(tag)>")
            }
            lines +=
                sheets.map { source(file, of: $0, band: bandIndex + 1, side: side) } + ["</VRTRasterBand>"]
        }
        return (lines + ["</VRTDataset>", ""]).joined(separator: "\n")
    }

    private func source(_ file: String, of sheet: SheetView, band: Int, side: Int) -> String {
        let (x, y) = (sheet.column * side, sheet.row * side)
        let size = #"xSize="\#(min(side, grid.columns - x))" ySize="\#(min(side, grid.rows - y))""#
        return #"<SimpleSource><SourceFilename relativeToVRT="1">sheets/\#(sheet.column)-\#(sheet.row)/"#
            + "\(Self.escaped(file))</SourceFilename><SourceBand>\(band)</SourceBand>"
            + #"<SrcRect xOff="0" yOff="0" \#(size)/><DstRect xOff="\#(x)" yOff="\#(y)" \#(size)/>"#
            + "</SimpleSource>"
    }

    private static func escaped(_ text: String) -> String {
        text.replacing("&", with: "&amp;").replacing("<", with: "&lt;").replacing("\"", with: "&quot;")
    }
}
