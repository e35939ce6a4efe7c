package import Basics
import CGDAL

/// Extracts large polygons from GeoJSON before GDAL parses it, and leaves a placeholder for each. GDAL needs
/// 400 bytes per vertex, or a gigabyte for a coastline, whereas a vertex takes 16 bytes here.
package struct LongGeometries {
    /// The maximum number of JSON values in a text, enough for five million vertices.
    static let maxValues = 16_000_000
    /// The maximum number of JSON values that GDAL parses at once.
    private static let maxValuesAtOnce = 2_000_000
    /// A geometry is extracted if its coordinates take more bytes than this.
    private static let minExtractedBytes = 64 << 10
    /// The y coordinate that identifies a placeholder. Its x coordinate is an index into `extracted`.
    private static let placeholder = -1e300

    /// The polygons of each extracted geometry.
    private var extracted: [[[Ring]]] = []

    init() {}

    /// - Throws: `RasterError` when the text is too large.
    init(takingFrom text: inout [UInt8]) throws {
        guard text.count > Self.minExtractedBytes else { return }
        try Self.check(text)
        var isCollection = Self.isReadByFeature(text)
        // GDAL also accepts some texts that are not valid JSON.
        if !text.starts(with: [0xEF]), let root = try? Json(text) {
            isCollection = isCollection && root["type"]?.string == "FeatureCollection"
            var short = [UInt8]()
            var from = 0
            for geometry in root["features"]?.array?.compactMap({ $0["geometry"] }) ?? [
                root["geometry"] ?? root
            ] {
                guard let (coordinates, placeholder) = take(geometry) else { continue }
                short += text[from..<coordinates.start]
                short += placeholder.utf8
                from = coordinates.start + coordinates.text.count
            }
            if from > 0 { text = short + text[from...] }
        }
        guard isCollection || JsonSize(text).values <= Self.maxValuesAtOnce else {
            throw Self.tooLarge("\(Self.maxValuesAtOnce) values outside its polygons")
        }
    }

    /// - Throws: `RasterError` when a text has more values than a node can hold.
    package static func check(_ text: [UInt8]) throws {
        guard text.count <= minExtractedBytes || JsonSize(text).values <= maxValues else {
            throw tooLarge("\(maxValues) values")
        }
    }

    package static func tooLarge(_ limit: String) -> RasterError {
        RasterError("it is GeoJSON of more than \(limit); simplify it with ogr2ogr -simplify")
    }

    /// Whether GDAL streams a text with this beginning feature by feature, with a size limit for each.
    package static func isReadByFeature(_ start: [UInt8]) -> Bool {
        String(decoding: start.prefix(6000), as: UTF8.self).contains("\"features\"")
    }

    /// - Returns: the coordinates and their placeholder, or nil unless it is a large, valid polygon.
    private mutating func take(_ geometry: Json) -> (Json, String)? {
        guard let coordinates = geometry["coordinates"], coordinates.text.count > Self.minExtractedBytes,
            let type = GeoJSON.GeometryType(of: geometry), type == .polygon || type == .multiPolygon
        else { return nil }
        var isValid = true
        let polygons = GeoJSON.polygons(of: geometry) { _ in isValid = false }.map { polygon in
            GeoJSON.rings(polygon) { _ in isValid = false }.map { Ring(x: $0.map(\.x), y: $0.map(\.y)) }
        }
        guard isValid else { return nil }
        let ring =
            "[[[\(extracted.count),\(Self.placeholder)]"
            + String(repeating: ",[\(extracted.count),\(Self.placeholder)]", count: 3)
            + "]]"
        extracted.append(polygons)
        return (coordinates, type == .polygon ? ring : "[\(ring)]")
    }

    /// Returns the polygons that a placeholder replaces, or nil for any other geometry.
    func polygons(for geometry: OGRGeometryH) -> [[Ring]]? {
        guard !extracted.isEmpty else { return nil }
        let extent = Bounds(of: geometry)
        guard extent.bottom == Self.placeholder, let number = Int(exactly: extent.left),
            extracted.indices.contains(number)
        else { return nil }
        return extracted[number]
    }
}
