public import Requests

extension ResultItem {
    /// Returns the bands of a raster, whose name may end with either `.tif` or `.vrt`.
    func bands(of file: String) -> [Band] {
        assets.values.first { $0.isRaster && $0.file.dropLast(3) == file.dropLast(3) }?.bands ?? []
    }

    /// Returns the metadata items of a VRT that joins the sheets of a raster. Like those of a GeoTIFF, they
    /// tell the next job what the raster holds, and when.
    public func tags(of file: String) -> [(key: String, value: String)] {
        let meaning = bands(of: file).first?.meaning
        let mosaic = mosaics?.first { $0.name == file.dropLast(4) }
        let (first, last) = mosaic.map { ($0.start, $0.end) } ?? (start, end)
        let colours = meaning?.classes?.compactMap(\.colour).map { RGB(code: $0).hex }
        let tags: [(String, String?)] = [
            ("ARBUTUS_VERSION", version), ("KIND", meaning?.kind?.rawValue),
            ("INFERRED", meaning?.isInferred == true ? "classes" : nil),
            ("CLASSES", meaning?.classes?.map(\.title).joined(separator: "; ")),
            ("CLASS_COLORS", colours?.joined(separator: " ")), ("PERIOD", mosaic?.period),
            ("START_DATETIME", first), ("END_DATETIME", last ?? first),
        ]
        return tags.compactMap { key, value in value.map { (key, $0) } }
    }
}
