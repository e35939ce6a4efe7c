import Foundation
import Mosaic

/// Reads GeoJSON: collections, single features, bare geometries, and a feature a line.
enum GeoJSONReader {
    static func read(_ text: [UInt8], _ collector: EntryCollector) throws -> ReadEntries {
        var collector = collector
        for document in try documents(text) {
            try readDocument(document, &collector)
        }
        return try collector.finished("it has no features")
    }

    /// The text as one document, or as one each line (RFC 8142 and newline-delimited).
    private static func documents(_ text: [UInt8]) throws -> [Json] {
        do { return [try Json(text)] } catch let fault as JsonFault {
            let lines = text.split { $0 == 0x0A || $0 == 0x0D || $0 == 0x1E }
            // Only whole lines make a sequence; otherwise the first fault is the one to tell.
            guard let first = lines.first, (try? Json(Array(first))) != nil
            else { throw located(fault, text) }
            return try lines.enumerated().compactMap { index, line -> Json? in
                guard line.contains(where: { $0 > 0x20 }) else { return nil }
                do { return try Json(Array(line)) } catch {
                    throw EntryError("record \(index + 1) is not valid JSON (\(error))")
                }
            }
        }
    }

    private static func located(_ fault: JsonFault, _ text: [UInt8]) -> EntryError {
        let line = text.prefix(fault.byte).count(where: { $0 == 0x0A }) + 1
        return EntryError("line \(line) is not valid JSON: \(fault.reason)")
    }

    private static func readDocument(_ json: Json, _ collector: inout EntryCollector) throws {
        let type = json["type"]?.string
        if type == "Topology" { throw EntryError("it is TopoJSON; save it as GeoJSON") }
        if json["geometryType"] != nil, json["features"] != nil {
            throw EntryError("it is Esri JSON; save it as GeoJSON (f=geojson)")
        }
        let plane = try Plane(json["crs"])
        guard let features = json["features"]?.array ?? json.array else {
            return try readFeature(json, at: "the feature", plane, &collector)
        }
        // Warnings come from the second reading.
        var unheard = collector
        collector.chooseName(among: features.lazy.map { fields($0, &unheard) })
        for (index, feature) in features.enumerated() {
            try readFeature(feature, at: "feature \(index + 1)", plane, &collector)
        }
    }

    private static func readFeature(
        _ json: Json, at place: String, _ plane: Plane, _ collector: inout EntryCollector
    ) throws {
        let isFeature = json["type"]?.string == "Feature" || json["geometry"] != nil
        guard !isFeature || json[first: "geometry"] != nil else {
            return collector.passOver("\(place) has no geometry")
        }
        let shape: Entry.Shape
        do { shape = plane.degrees(try Entry.Shape(geoJSON: json["geometry"] ?? json)) } catch {
            return collector.passOver("\(place): \(error)")
        }
        try collector.add(shape, isFeature ? fields(json, &collector) : [], at: place)
    }

    private static func fields(_ json: Json, _ collector: inout EntryCollector) -> [EntryCollector.Field] {
        var fields: [EntryCollector.Field] = []
        let id = json[first: "id"].flatMap(text)
        if let id { fields.append(("id", id)) }
        let properties = json["properties"]?.fields ?? []
        let isOurs = properties.contains { $0.key == "kind" } && properties.contains { $0.key == "shared" }
        for (key, value) in properties {
            if isOurs, EntryFeature.known.contains(key) {
                let isPicture = key == "photos" || key == "overlay"
                if isPicture, value.array?.isEmpty == false || value.fields?.isEmpty == false {
                    collector.warn("GeoJSON files cannot contain photos and overlays; they were left out.")
                }
                continue
            }
            if let value = text(value), key != "id" || value != id { fields.append((key, value)) }
        }
        return fields
    }

    /// A property as people read it.
    private static func text(_ json: Json) -> String? {
        if json.isNull { return nil }
        return json.string?.trimmingCharacters(in: .whitespacesAndNewlines)
            ?? String(decoding: json.text.prefix(Entry.noteLimit), as: UTF8.self)
    }
}

/// What a file's coordinates are: degrees, or the metres of web maps.
private struct Plane {
    private let isWebMercator: Bool

    /// - Parameter json: the member `crs` of older files.
    init(_ json: Json?) throws {
        guard let json, let name = json["properties"]?["name"]?.string ?? json["properties"]?["code"]?.string
        else {
            isWebMercator = false
            return
        }
        let code = name.split { $0 == ":" || $0 == "/" }.last.map(String.init) ?? ""
        isWebMercator = ["3857", "900913", "102100"].contains(code)
        guard isWebMercator || ["CRS84", "4326", "CRS84h", "4979", "4258"].contains(code) else {
            throw EntryError(
                "its coordinates are in \(name.tidyLine.prefix(60)); save it in WGS 84 (EPSG:4326)")
        }
    }

    func degrees(_ shape: Entry.Shape) -> Entry.Shape {
        guard isWebMercator else { return shape }
        return switch shape {
        case .point(let position): .point(degrees(position))
        case .line(let positions): .line(positions.map(degrees))
        case .area(let rings): .area(rings.map { $0.map(degrees) })
        case .several(let parts): .several(parts.map(degrees))
        }
    }

    private func degrees(_ position: Entry.Position) -> Entry.Position {
        let radius = 6_378_137.0
        return Entry.Position(
            position.longitude / radius * 180 / .pi, atan(sinh(position.latitude / radius)) * 180 / .pi)
    }
}
