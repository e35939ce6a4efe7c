import Basics
import Foundation
import NodeRuntime
import NodeState
import Requests
import Wire

/// Describes a job's tile layer to map clients, as TileJSON 3.0.0 (https://github.com/mapbox/tilejson-spec).
struct TileJSON: Codable {
    let tilejson: String
    let name: String
    let scheme: String
    let tiles: [String]
    let minzoom: Int
    let maxzoom: Int
    let bounds: [Double]?
    let center: [Double]?
    let attribution: String

    /// - Parameters:
    ///   - colours: overrides the job's value range and colour map.
    ///   - alias: replaces the layer's name in the URL of the tiles.
    init(
        _ job: JobView, _ grid: JobGrid, _ index: Int, _ colours: MapColours? = nil, tiles address: String,
        alias: String? = nil
    ) {
        tilejson = "3.0.0"
        scheme = "xyz"
        minzoom = 0
        name = "\(job.title): \(grid.layers[index].title)"
        var query = alias != nil || grid.layers.count > 1 ? ["index=\(alias ?? grid.layers[index].name)"] : []
        if let colours { query += ["range=\(colours.low),\(colours.high)", "colormap=\(colours.colormap)"] }
        tiles = [address + (query.isEmpty ? "" : "?") + query.joined(separator: "&")]
        bounds = grid.area.map(Self.bounds)
        attribution = "arbutus"
        guard let area = grid.area else {
            maxzoom = 18
            center = nil
            return
        }
        let width = max(1e-9, area.unwrappedEast - area.west)
        // At this zoom, a tile's pixel is no larger than a pixel of the mosaic.
        let zoom = log2(360 / width * Double(grid.grid.columns * grid.finestScale) / 256).rounded(.up)
        maxzoom = min(MapTileName.maxZoom, max(0, Int(zoom.isFinite ? zoom : 18) + 1))
        // Longitude, latitude, and a zoom at which the whole mosaic spans about 512 pixels.
        center = [
            Self.middle(of: area), (area.south + area.north) / 2,
            max(0, Double(maxzoom) - log2(max(1, Double(max(grid.grid.columns, grid.grid.rows)) / 512)) - 1)
                .rounded(),
        ]
    }

    /// Returns west, south, east and north. TileJSON bounds must not cross the antimeridian, so an area that
    /// does gets the full range of longitudes.
    static func bounds(of area: Area) -> [Double] {
        let (west, east) = area.crossesAntimeridian ? (-180, 180) : (area.west, area.east)
        return [west, area.south, east, area.north]
    }

    /// The longitude in the middle of an area.
    static func middle(of area: Area) -> Double {
        let middle = (area.west + area.unwrappedEast) / 2
        return middle > 180 ? middle - 360 : middle
    }
}
