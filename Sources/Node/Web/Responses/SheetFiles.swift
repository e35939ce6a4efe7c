import Mosaic
import NodeRuntime

/// What shows the sheets of a mosaic as one: a VRT for each raster, and a STAC item that names these. The
/// job's own rasters are an overview.
struct SheetFiles {
    /// The joined item's name among the job's files.
    static let itemName = "sheets.json"
    /// Tools read what they take for an image, and GDAL knows the format by the content.
    static let vrtType = "image/x-gdal-vrt"

    /// The item of the overview.
    let overview: JSONValue
    /// Of the whole mosaic.
    let grid: Grid

    /// The item with the VRTs as its data.
    ///
    /// - Parameter keepsOverview: its rasters stay assets, under other names and roles.
    func item(keepsOverview: Bool) -> JSONValue {
        guard var fields = overview.fields, var properties = overview["properties"]?.fields else {
            return overview
        }
        var assets: [String: JSONValue] = [:]
        for (key, asset) in overview["assets"]?.fields ?? [:] {
            guard var coarse = asset.fields, let href = asset["href"]?.text, href.hasSuffix(".tif") else {
                assets[key] = asset
                continue
            }
            if asset["bands"] != nil { assets[key] = joined(coarse, href) }
            coarse["roles"] = .list([.text("overview")])
            for name in ["proj:shape", "proj:transform"] { coarse[name] = properties[name] }
            if keepsOverview { assets["\(key)-overview"] = .object(coarse) }
        }
        let (bounds, height) = (grid.bounds, -grid.pixelHeight)
        properties["proj:shape"] = Self.list([Double(grid.rows), Double(grid.columns)])
        properties["proj:transform"] = Self.list([grid.pixelWidth, 0, grid.originX, 0, height, grid.originY])
        properties["proj:bbox"] = Self.list([bounds.left, bounds.bottom, bounds.right, bounds.top])
        properties["arbutus:mosaics"] = properties["arbutus:mosaics"]?.list.map { parts in
            .list(
                parts.map { part in
                    guard var own = part.fields, let href = part["href"]?.text else { return part }
                    own["href"] = .text(href.dropLast(3) + "vrt")
                    return .object(own)
                })
        }
        (fields["assets"], fields["properties"]) = (.object(assets), .object(properties))
        return .object(fields)
    }

    private func joined(_ asset: [String: JSONValue], _ href: String) -> JSONValue {
        var own = asset
        (own["href"], own["type"]) = (.text(href.dropLast(3) + "vrt"), .text(Self.vrtType))
        (own["file:size"], own["file:checksum"]) = (nil, nil)
        let bands = (asset["bands"]?.list ?? []).map { band -> JSONValue in
            guard var own = band.fields, own["raster:spatial_resolution"] != nil else { return band }
            own["raster:spatial_resolution"] = .number(grid.pixelWidth)
            return .object(own)
        }
        own["bands"] = .list(bands)
        return .object(own)
    }

    private static func list(_ numbers: [Double]) -> JSONValue { .list(numbers.map(JSONValue.number)) }

    /// The bands of a raster of values; nil when the mosaic has none of that name.
    func bands(of file: String) -> [JSONValue]? {
        overview["assets"]?.fields?.values.first { $0["href"]?.text == "./\(file)" }?["bands"]?.list
    }

    /// A VRT of the sheets that have a raster, which lie below it as `arbutus fetch` lays them.
    ///
    /// - Parameter side: of a sheet, in pixels.
    func vrt(of file: String, bands: [JSONValue], in sheets: [SheetView], side: Int) -> String {
        var lines = [
            #"<VRTDataset rasterXSize="\#(grid.columns)" rasterYSize="\#(grid.rows)">"#,
            "<SRS>\(Self.escaped(grid.crs.name))</SRS>",
            "<GeoTransform>\(grid.originX), \(grid.pixelWidth), 0, \(grid.originY), 0, "
                + "\(-grid.pixelHeight)</GeoTransform>",
        ]
        for (place, band) in bands.enumerated() {
            let type = Self.escaped(band["data_type"]?.text ?? "float32")
            lines.append(
                #"<VRTRasterBand dataType="\#(type == "uint8" ? "Byte" : type)" band="\#(place + 1)">"#)
            let facts = [
                ("Description", "name"), ("NoDataValue", "nodata"), ("Scale", "raster:scale"),
                ("Offset", "raster:offset"),
            ]
            for (tag, name) in facts {
                guard let value = band[name]?.text ?? band[name]?.number.map({ "\($0)" }) else { continue }
                lines.append("<\(tag)>\(Self.escaped(value))</\(tag)>")
            }
            lines += sheets.map { source(file, of: $0, band: place + 1, side: side) } + ["</VRTRasterBand>"]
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
