import Basics
import Foundation
import Requests

/// Validates mosaic requests from the database. Users who can insert rows are less trusted than operators, so
/// they may read only configured catalogues and the scenes that nodes share (which the node enforces).
public struct RequestRules: Sendable {
    /// The names of the allowed catalogues.
    public var catalogues: [String]
    /// The largest allowed area, in square kilometres.
    public var largestArea: Double

    /// Creates the rules from the operator's settings.
    public init(catalogues: [String], largestArea: Double) {
        self.catalogues = catalogues
        self.largestArea = largestArea
    }

    /// The area of a Sentinel-2 granule, which a named scene counts as when the request has no area.
    private static let sceneArea = 12_000.0

    /// Reads and checks a request.
    ///
    /// - Throws: `RequestError` that says which part is not allowed, and what is.
    func request(_ text: String) throws(RequestError) -> MosaicRequest {
        var fields = try Self.fields(text)
        let geometry = fields.removeValue(forKey: "clip") ?? JSONValue.none
        let table = fields.removeValue(forKey: "fields") ?? JSONValue.none
        var request = try Self.decoded(fields)
        var geometryBounds: Area?
        if table != .none { (request.fields, geometryBounds) = try Self.table(table) }
        if geometry != .none { (request.clip, geometryBounds) = try Self.clip(geometry) }
        do { try request.validateNew() } catch let error as RequestError { throw error } catch {
            throw RequestError("\(error)")
        }
        try check(request, geometryBounds)
        return request
    }

    private static func fields(_ text: String) throws(RequestError) -> [String: JSONValue] {
        guard let fields = try? JSONValue(copying: Json(Array(text.utf8))).fields else {
            throw RequestError(#"the request is not a JSON object; use {"indices": ["ndvi"], …}"#)
        }
        return fields
    }

    private static func decoded(_ fields: [String: JSONValue]) throws(RequestError) -> MosaicRequest {
        do {
            let text = try JSONValue.object(fields).written()
            return try JSONDecoder().decode(MosaicRequest.self, from: Data(text.utf8))
        } catch let error as RequestError {
            throw error
        } catch {
            throw RequestError("invalid request: \(DecodingErrorText.message(error))")
        }
    }

    private func check(_ request: MosaicRequest, _ geometryBounds: Area?) throws(RequestError) {
        guard request.function == nil else {
            throw RequestError("a database request cannot have a `function`; use arbutus submit")
        }
        guard request.found == nil, request.items == nil else {
            throw RequestError(
                "`\(request.found == nil ? "items" : "found")` refers to remote files, which is not "
                    + "allowed; use `search` to let the nodes find scenes")
        }
        // GDAL's virtual paths (/vsi…) are refused, because they can lead to any file or server.
        for scene in request.scenes where !Location(scene).isAbsoluteLocal && ResultAddress(scene) == nil {
            throw RequestError(
                "scene \(RequestError.quoted(scene)) is not allowed; use the path of a file or "
                    + "folder below work.scene_roots")
        }
        for path in request.rasterPaths where !Location(path).isAbsoluteLocal && ResultAddress(path) == nil {
            throw RequestError(
                "raster \(RequestError.quoted(path)) is not allowed; use a path below work.scene_roots")
        }
        guard request.like == nil || request.search == nil || geometryBounds != nil else {
            throw RequestError(
                "a database request cannot take its search area from `like`; add a `clip`, or list the "
                    + "scenes")
        }
        if let mask = request.maskFile {
            let isPath = Location(mask).isAbsoluteLocal || ResultAddress(mask) != nil
            guard isPath || !mask.contains(where: "/:~".contains), !mask.contains("..") else {
                throw RequestError(
                    "mask \(RequestError.quoted(mask)) is not allowed; use a path below work.scene_roots, "
                        + "or the name of a file beside each scene")
            }
        }
        for name in request.search?.services ?? []
        where !catalogues.contains(where: { [name, name.lowercased()].contains($0) }) {
            throw RequestError(
                "catalogue \(RequestError.quoted(name)) is not allowed; use one of "
                    + catalogues.sorted().joined(separator: ", "))
        }
        if let crs = request.crs, crs.wholeMatch(of: /(?i)epsg:[0-9]{4,6}/) == nil {
            throw RequestError(
                "`crs` \(RequestError.quoted(crs)) is not allowed; use EPSG:CODE, such as EPSG:32633")
        }
        let size =
            (request.area ?? geometryBounds)?.squareKilometres ?? Double(request.scenes.count)
            * Self.sceneArea
        guard size <= largestArea else {
            throw RequestError(
                "the area is \(Int(size)) km², but the limit is \(Int(largestArea)) km²; split "
                    + "the request, or ask the operator to raise share.largest_area")
        }
    }

    // MARK: Geometry

    /// Returns a clip as GeoJSON, and its bounding box. Only the polygons' vertices are kept: no file path,
    /// and no `crs`, which GDAL may look up on a server.
    private static func clip(_ geometry: JSONValue) throws(RequestError) -> (text: String, area: Area) {
        let polygons = polygons(of: geometry)
        let clip: JSONValue = ["type": "MultiPolygon", "coordinates": .list(polygons)]
        guard let area = area(of: polygons), let text = try? clip.written(escapingSlashes: true) else {
            throw RequestError("`clip` is not a polygon; use a GeoJSON geometry in longitude and latitude")
        }
        return (text, area)
    }

    /// Returns the coordinates of the polygons in a GeoJSON object. The last geometry comes first, an order
    /// on which task keys depend.
    static func polygons(of object: JSONValue) -> [JSONValue] {
        GeoJSON.geometries(in: object).reversed().flatMap { GeoJSON.polygons(of: $0) { _ in } }
    }

    /// Returns the bounding box of all vertices, or nil if it is empty. Wrongly nested vertices count too, so
    /// that they cannot evade the limit on the area.
    static func area(of polygons: [JSONValue]) -> Area? {
        var (west, south, east, north) = (
            Double.infinity, Double.infinity, -Double.infinity, -Double.infinity
        )
        var pending = polygons
        while let next = pending.popLast() {
            guard let numbers = next.numbers, numbers.count >= 2 else {
                pending += next.list ?? []
                continue
            }
            (west, east) = (min(west, numbers[0]), max(east, numbers[0]))
            (south, north) = (min(south, numbers[1]), max(north, numbers[1]))
        }
        return west < east && south < north ? Area(west: west, south: south, east: east, north: north) : nil
    }
}

extension Area {
    /// The area on a sphere of the Earth's mean radius.
    var squareKilometres: Double {
        let width = (unwrappedEast - west) * .pi / 180
        let radius = 6371.0088
        return radius * radius * width * (sin(north * .pi / 180) - sin(south * .pi / 180))
    }
}
