public import Basics
public import Requests

/// Writes search results as a GeoJSON collection of STAC items, for maps, other programs and `arbutus run
/// FILE`.
public enum FoundItems {
    /// A collection of features as text, indented, with sorted keys.
    ///
    /// - Parameters:
    ///   - names: the display names of nodes, by id.
    ///   - others: further JSON members of the collection.
    /// - Throws: when a number is not finite; no item has one.
    public static func geoJSON(
        _ scenes: [FoundScene], nodes names: [String: String] = [:], others: [String: JSONValue] = [:]
    ) throws -> String {
        var collection = others
        collection["type"] = "FeatureCollection"
        collection["features"] = .list(scenes.map { feature($0, nodes: names) })
        collection["numberReturned"] = .integer(scenes.count)
        return try JSONValue.object(collection).written(indented: true)
    }

    /// Returns a scene as a STAC item.
    ///
    /// - Parameter names: the display names of nodes, by id.
    public static func feature(_ scene: FoundScene, nodes names: [String: String]) -> JSONValue {
        var assets = Dictionary(scene.bands.map { ($0.value.asset, asset($0.key, $0.value)) }) { first, _ in
            first
        }
        // A scene on a node's disk has only a path. Its files are found when it is read.
        if let address = scene.address { assets["scene"] = ["href": .text(address), "roles": ["data"]] }
        var properties = properties(scene)
        if let nodes = scene.nodes { properties["arbutus:nodes"] = .texts(nodes.map { names[$0] ?? $0 }) }
        if let bands = scene.bandNames { properties["arbutus:bands"] = .texts(bands) }
        var feature: [String: JSONValue] = [
            "type": "Feature", "stac_version": "1.0.0", "id": .text(scene.id),
            "collection": .text(scene.collection), "links": [], "properties": .object(properties),
            "geometry": .none, "assets": .object(assets),
        ]
        guard let rings = scene.footprint?.rings, !rings.isEmpty else { return .object(feature) }
        let closedRings = rings.map { ring -> [[Double]] in
            let vertices = stride(from: 0, to: ring.count - 1, by: 2).map { [ring[$0], ring[$0 + 1]] }
            return vertices.first == vertices.last ? vertices : vertices + vertices.prefix(1)
        }
        let polygons = closedRings.map { JSONValue.list([.list($0.map(JSONValue.numbers))]) }
        feature["geometry"] = ["type": "MultiPolygon", "coordinates": .list(polygons)]
        let (x, y) = (closedRings.joined().map { $0[0] }, closedRings.joined().map { $0[1] })
        feature["bbox"] = .numbers([x.min() ?? 0, y.min() ?? 0, x.max() ?? 0, y.max() ?? 0])
        return .object(feature)
    }

    /// Returns a scene's STAC properties. `datetime` is null if the scene has no date.
    public static func properties(_ scene: FoundScene) -> [String: JSONValue] {
        let constellation: [Scene.Sensor: String] = [.sentinel2: "sentinel-2", .landsat: "landsat"]
        let satellites: [String: String] = ["landsat7": "landsat-7", "landsat8": "landsat-8"]
        let texts: [String: String?] = [
            "constellation": constellation[scene.sensor],
            "platform": scene.satellite.flatMap { satellites[$0] },
            "start_datetime": scene.period?.start.map(Timestamp.text),
            "end_datetime": scene.period?.end.map(Timestamp.text),
            "grid:code": scene.tile.map { "MGRS-\($0)" }, "s2:datatake_id": scene.datatake,
            "s2:datastrip_id": scene.strip.map { "S\($0)" },
            "s2:generation_time": scene.generated.map(Timestamp.text),
            "s2:product_type": scene.sensor == .sentinel2
                ? scene.level.map { "S2MSI\($0.dropFirst())" } : nil,
        ]
        var properties = texts.compactMapValues { $0.map(JSONValue.text) }
        properties["datetime"] = scene.datetime.map { JSONValue.text($0.text) } ?? JSONValue.none
        properties["eo:cloud_cover"] = scene.cloudCover.map(JSONValue.number)
        properties["processing:version"] = scene.baseline.map(JSONValue.number)
        properties["earthsearch:boa_offset_applied"] = scene.isOffsetApplied.map(JSONValue.flag)
        return properties
    }

    private static func asset(_ name: String, _ band: FoundBand) -> JSONValue {
        var asset: [String: JSONValue] = ["href": .text(band.href), "roles": ["data"]]
        var raster: [String: JSONValue] = [:]
        if let scale = band.scale { raster["scale"] = .number(scale) }
        if let offset = band.offset { raster["offset"] = .number(offset) }
        if let nodata = band.nodata { raster["nodata"] = .number(nodata) }
        if let unit = band.facts?.unit { raster["unit"] = .text(unit) }
        if band.isFloat == true { raster["data_type"] = "float32" }
        if !raster.isEmpty { asset["raster:bands"] = [.object(raster)] }
        if BandName.common.contains(name) {
            asset["eo:bands"] = [["name": .text(name), "common_name": .text(name)]]
        }
        return .object(asset)
    }
}
