import Basics
import Foundation

/// Reads GeoJSON: collections, single features, bare geometries, and sequences with one feature per line.
enum GeoJSONReader {
    /// An attribute that is a list or an object is truncated to this length.
    private static let maxValueBytes = 10_000

    static func read(_ text: [UInt8], limit: Int) throws -> FeatureFile {
        var layers: [FeatureLayer] = []
        var remaining = limit
        for json in try documents(text) where remaining >= 0 {
            let crs = try declaredCRS(of: json)
            if layers.last.map({ $0.crs != crs }) ?? true {
                var layer = FeatureLayer()
                layer.crs = crs
                // `fractional` collects the names of the columns that hold non-integer numbers.
                layer.fractional = []
                layers.append(layer)
            }
            let last = layers.count - 1
            let features = json["features"]?.array ?? json.array
            if features == nil { layers[last].isTable = false }
            for (index, feature) in (features ?? [json]).enumerated() where remaining >= 0 {
                add(feature, at: features == nil ? "the feature" : "feature \(index + 1)", to: &layers[last])
                remaining -= 1
            }
            // Arbutus writes all values as text, and records their original types in this member.
            if let declaredTypes = json["arbutus:kinds"]?.fields {
                layers[last].kinds = declaredTypes.reduce(into: [:]) { $0[$1.0] = $1.1.string }
            }
        }
        return try FeatureFile(.geoJSON, layers, else: "it has no features")
    }

    /// Parses the text as one document, or as one per line (RFC 8142 and newline-delimited).
    private static func documents(_ text: [UInt8]) throws -> [Json] {
        do { return [try Json(text)] } catch let fault as JsonSyntaxError {
            let lines = text.split { $0 == 0x0A || $0 == 0x0D || $0 == 0x1E }
            // The text is a sequence only if its first line is valid JSON. Otherwise report the first error.
            guard let first = lines.first, (try? Json(Array(first))) != nil
            else { throw located(fault, text) }
            return try lines.enumerated().compactMap { index, line -> Json? in
                guard line.contains(where: { $0 > 0x20 }) else { return nil }
                do { return try Json(Array(line)) } catch {
                    throw FeatureError("record \(index + 1) is not valid JSON (\(error))")
                }
            }
        }
    }

    private static func located(_ fault: JsonSyntaxError, _ text: [UInt8]) -> FeatureError {
        let line = text.prefix(fault.byte).count(where: { $0 == 0x0A }) + 1
        return FeatureError("line \(line) is not valid JSON: \(fault.reason)")
    }

    /// Returns the CRS in the `crs` member of older files (GeoJSON 2008, section 3), or nil for WGS 84.
    private static func declaredCRS(of json: Json) throws -> String? {
        if json["type"]?.string == "Topology" { throw FeatureError("it is TopoJSON; save it as GeoJSON") }
        if json["geometryType"] != nil, json["features"] != nil {
            throw FeatureError("it is Esri JSON; save it as GeoJSON (f=geojson)")
        }
        guard let named = json["crs"]?["properties"]?[first: "name", "code", "urn"] else { return nil }
        let name = named.string ?? String(decoding: named.text, as: UTF8.self)
        guard !name.contains("["), !name.hasPrefix("+") else { return name }
        let components = name.uppercased().split { $0 == ":" || $0 == "/" }.map(String.init)
        guard let code = components.last, !["CRS84", "4326", "CRS84H", "4979"].contains(code) else {
            return nil
        }
        if ["900913", "102100"].contains(code) { return "EPSG:3857" }
        let authority = ["EPSG", "ESRI", "IGNF", "OGC"].first(where: components.contains) ?? "EPSG"
        return "\(authority):\(code)"
    }

    private static func add(_ json: Json, at position: String, to layer: inout FeatureLayer) {
        let isFeature = json["type"]?.string == "Feature" || json["geometry"] != nil
        var attributes: [Feature.Attribute] = []
        for (key, value) in isFeature ? json["properties"]?.fields ?? [] : [] {
            if let number = value.number, number != number.rounded() { layer.fractional?.insert(key) }
            if !value.isNull {
                let kind =
                    value.string != nil
                    ? "text"
                    : value.number != nil
                        ? "number" : ["true", "false"].contains(text(value)) ? "boolean" : "text"
                layer.kinds[key] = layer.kinds[key] ?? kind == kind ? kind : "text"
            }
            attributes.append((key, text(value) ?? ""))
        }
        var feature = Feature(at: position, attributes) {
            try (isFeature ? json[first: "geometry"] : json).map { try FeatureShape(geoJSON: $0) }
        }
        if isFeature, let id = json[first: "id"] {
            feature.id = text(id)
            if id.number == nil { layer.hasNumberedIDs = false }
        }
        layer.features.append(feature)
    }

    private static func text(_ json: Json) -> String? {
        if json.isNull { return nil }
        if let text = json.string { return text }
        let written = String(decoding: json.text.prefix(maxValueBytes), as: UTF8.self)
        return written.asIntegerText ?? written
    }
}
