import Basics
import Foundation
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
        _ scenes: [FoundScene], nodes names: [String: String] = [:], others: [String: Any] = [:]
    ) throws -> String {
        var collection = others
        collection["type"] = "FeatureCollection"
        collection["features"] = scenes.map { feature($0, names) }
        collection["numberReturned"] = scenes.count
        let bytes = try JSONSerialization.data(
            withJSONObject: collection, options: [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes])
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func feature(_ scene: FoundScene, _ names: [String: String]) -> [String: Any] {
        var assets = Dictionary(scene.bands.map { ($0.value.asset, asset($0.key, $0.value)) }) { first, _ in
            first
        }
        // A scene on a node's disk has only a path. Its files are found when it is read.
        if let address = scene.address { assets["scene"] = ["href": address, "roles": ["data"]] }
        var properties = properties(scene)
        if let nodes = scene.nodes { properties["arbutus:nodes"] = nodes.map { names[$0] ?? $0 } }
        if let bands = scene.bandNames { properties["arbutus:bands"] = bands }
        var feature: [String: Any] = [
            "type": "Feature", "stac_version": "1.0.0", "id": scene.id, "collection": scene.collection,
            "links": [Any](), "properties": properties, "geometry": NSNull(), "assets": assets,
        ]
        guard let rings = scene.footprint?.rings, !rings.isEmpty else { return feature }
        let polygons = rings.map { ring -> [[[Double]]] in
            let vertices = stride(from: 0, to: ring.count - 1, by: 2).map { [ring[$0], ring[$0 + 1]] }
            return [vertices.first == vertices.last ? vertices : vertices + vertices.prefix(1)]
        }
        feature["geometry"] = ["type": "MultiPolygon", "coordinates": polygons]
        let (x, y) = (polygons.joined().joined().map { $0[0] }, polygons.joined().joined().map { $0[1] })
        feature["bbox"] = [x.min() ?? 0, y.min() ?? 0, x.max() ?? 0, y.max() ?? 0]
        return feature
    }

    /// Returns a scene's STAC properties as strings, numbers and booleans.
    public static func properties(_ scene: FoundScene) -> [String: Any] {
        let constellation: [Scene.Sensor: String] = [.sentinel2: "sentinel-2", .landsat: "landsat"]
        let satellites: [String: String] = ["landsat7": "landsat-7", "landsat8": "landsat-8"]
        let values: [String: Any?] = [
            "datetime": scene.datetime?.text ?? NSNull(), "constellation": constellation[scene.sensor],
            "platform": scene.satellite.flatMap { satellites[$0] }, "eo:cloud_cover": scene.cloudCover,
            "start_datetime": scene.period?.start.map(Timestamp.text),
            "end_datetime": scene.period?.end.map(Timestamp.text),
            "grid:code": scene.tile.map { "MGRS-\($0)" }, "s2:datatake_id": scene.datatake,
            "s2:datastrip_id": scene.strip.map { "S\($0)" },
            "s2:generation_time": scene.generated.map(Timestamp.text), "processing:version": scene.baseline,
            "s2:product_type": scene.sensor == .sentinel2
                ? scene.level.map { "S2MSI\($0.dropFirst())" } : nil,
            "earthsearch:boa_offset_applied": scene.isOffsetApplied,
        ]
        return values.compactMapValues { $0 }
    }

    private static func asset(_ name: String, _ band: FoundBand) -> [String: Any] {
        var asset: [String: Any] = ["href": band.href, "roles": ["data"]]
        var raster: [String: Any] = [:]
        if let scale = band.scale { raster["scale"] = scale }
        if let offset = band.offset { raster["offset"] = offset }
        if let nodata = band.nodata { raster["nodata"] = nodata }
        raster["unit"] = band.facts?.unit
        if band.isFloat == true { raster["data_type"] = "float32" }
        if !raster.isEmpty { asset["raster:bands"] = [raster] }
        if BandName.common.contains(name) { asset["eo:bands"] = [["name": name, "common_name": name]] }
        return asset
    }
}
