public import Features
import Foundation

/// Imports and exports map entries in the file formats of GIS programs, spreadsheets and GPS devices.
public enum EntryFile {
    /// An export format.
    public enum Format: String, CaseIterable, Sendable {
        case geojson, csv, kml, gpx

        /// The value for `Content-Type`.
        public var mediaType: String {
            switch self {
            case .geojson: "application/geo+json"
            case .csv: "text/csv; charset=utf-8"
            case .kml: "application/vnd.google-earth.kml+xml"
            case .gpx: "application/gpx+xml"
            }
        }
    }

    /// Reads a GeoPackage or Shapefile up to a number of features. Returns layers in degrees, and warnings.
    public typealias MapReader = (VectorFileSet, Int) throws -> (layers: [FeatureLayer], warnings: [String])
    /// Reprojects a layer from its CRS to degrees.
    public typealias Projection = (FeatureLayer) throws -> FeatureLayer

    /// The maximum file size in bytes.
    public static let sizeLimit = FeatureFile.maxBytes

    /// Reads GeoJSON, CSV with coordinates, workbooks, KML, KMZ, GPX, GeoPackage and Shapefile. The format is
    /// detected from the content.
    ///
    /// - Parameters:
    ///   - name: the file's name, for messages.
    ///   - maps: reads GeoPackages and Shapefiles.
    ///   - projection: reprojects layers that are not in degrees.
    /// - Throws: `EntryError` with the line or the element that is wrong.
    public static func read(_ bytes: [UInt8], name: String, maps: MapReader, projection: Projection) throws
        -> ImportedEntries
    {
        let name = String(name.tidyLine.prefix(100))
        do {
            guard bytes.count <= sizeLimit else {
                throw EntryError("it is larger than \(sizeLimit >> 20) MiB; split the file")
            }
            return try read(bytes, maps, projection)
        } catch { throw EntryError("cannot read “\(name)”: \(error)") }
    }

    private static func read(_ bytes: [UInt8], _ maps: MapReader, _ projection: Projection) throws
        -> ImportedEntries
    {
        if let advice = imageAdvice(bytes) { throw EntryError(advice) }
        var collector = EntryCollector()
        switch try FeatureFile.Content(bytes) {
        case .maps(let all):
            for (_, files) in all {
                let (layers, warnings) = try maps(files, EntryLimits.entries)
                for warning in warnings { collector.warn(warning) }
                for layer in layers { try collector.add(layer) }
            }
        case .text(let text, let warnings):
            let file = try FeatureFile(text: text, limit: EntryLimits.entries)
            guard file.layers.reduce(0, { $0 + $1.features.count }) <= EntryLimits.entries else {
                throw EntryError("it has more than \(EntryLimits.entries) entries; split the file")
            }
            for warning in warnings + file.warnings { collector.warn(warning) }
            // GPX has no multipart geometries, so the parts of one entry share an id.
            collector.joinsParts = file.kind == .gpx
            for var layer in file.layers {
                if layer.crs != nil { layer = try projection(layer) }
                for index in layer.features.indices where file.kind == .geoJSON {
                    layer.features[index].attributes = fields(ofGeoJSON: layer.features[index], &collector)
                }
                try collector.add(layer)
            }
        }
        return try collector.finished("it has no features; export a layer that contains features")
    }

    /// The id and the properties, without those that `EntryFeature` derives from the others.
    private static func fields(ofGeoJSON feature: Feature, _ collector: inout EntryCollector)
        -> [EntryCollector.Field]
    {
        let isExport = ["kind", "shared"].allSatisfy { key in
            feature.attributes.contains { $0.name == key }
        }
        var fields: [EntryCollector.Field] = feature.id.map { [("id", $0)] } ?? []
        for (key, value) in feature.attributes where key != "id" || value != feature.id {
            guard isExport, EntryFeature.generatedProperties.contains(key) else {
                fields.append((key, value.trimmingCharacters(in: .whitespacesAndNewlines)))
                continue
            }
            if key == "photos" || key == "overlay", value.contains("\"") {
                collector.warn("GeoJSON files cannot contain photos or overlays, so these were left out.")
            }
        }
        return fields
    }

    /// Returns an error message with advice if the file is an image.
    private static func imageAdvice(_ bytes: [UInt8]) -> String? {
        let kinds: [(start: [UInt8], reason: String)] = [
            ([0xFF, 0xD8, 0xFF], "it is a photo; add it to an entry"),
            ([0x89, 0x50, 0x4E, 0x47], "it is an image; add it to an entry, or as an overlay"),
            ([0x49, 0x49, 0x2A, 0], "it is a TIFF; add it as an overlay"),
            ([0x4D, 0x4D, 0, 0x2A], "it is a TIFF; add it as an overlay"),
        ]
        return kinds.first { bytes.starts(with: $0.start) }?.reason
    }

    /// Writes entries as a file. Photos and overlays are no part of it.
    public static func write(_ entries: [Entry], as format: Format) -> [UInt8] {
        switch format {
        case .geojson: GeoJSONWriter.write(entries)
        case .csv: TableWriter.write(entries)
        case .kml: KmlWriter.write(entries)
        case .gpx: GpxWriter.write(entries)
        }
    }
}
