import Foundation
public import Mosaic

/// What one search asks a STAC API for (STAC API 1.0, Item Search; the `query` and `fields` extensions).
public struct ItemSearch: Hashable, Sendable {
    public var collections: [String]
    /// One that does not cross 180°: not every server knows better.
    public var area: Area
    public var dates: DateRange?
    /// Percent.
    public var maxCloud: Double?
    /// Keys of the assets that are wanted; empty: all.
    public var assets: [String] = []
    /// Those that are wanted beside the usual ones; nil: all.
    var properties: [String]? = []
    /// Items of a page.
    public var pageSize = Self.largestPage

    /// What `StacItem` reads. Whole items have ten times the bytes.
    private static let fields =
        ["id", "type", "collection", "geometry", "bbox"]
        + [
            "datetime", "start_datetime", "end_datetime", "eo:cloud_cover", "cloud_cover", "cloudCover",
            "constellation", "platform", "instruments",
            "grid:code", "processing:version", "s2:mgrs_tile", "s2:processing_baseline", "s2:product_type",
            "s2:product_uri", "s2:product_title", "s2:datatake_id", "s2:datastrip_id", "s2:generation_time",
            "eopf:datatake_id", "eopf:datastrip_id", "landsat:correction", "earthsearch:boa_offset_applied",
            "storage:requester_pays", "storage:schemes",
        ].map { "properties.\($0)" }

    /// More items make pages that servers cannot send.
    public static let largestPage = 500

    /// Searches for a filter, one a rectangle: an area across 180° is two.
    public static func all(_ filter: SceneFilter, collections: [String], assets: [String] = [])
        -> [ItemSearch]
    {
        let area = filter.area ?? Area(west: -180, south: -90, east: 180, north: 90)
        var parts = [area]
        if area.crossesAntimeridian {
            parts = [
                Area(west: area.west, south: area.south, east: 180, north: area.north),
                Area(west: -180, south: area.south, east: area.east, north: area.north),
            ].filter { $0.west < $0.east }
        }
        return parts.map {
            ItemSearch(
                collections: collections, area: $0, dates: filter.dates, maxCloud: filter.maxCloud,
                assets: assets)
        }
    }

    /// The search as the members of a JSON body.
    ///
    /// - Parameter isPlain: leave out the extensions, which some servers refuse. Clouds are looked at again
    ///   when items arrive.
    func members(isPlain: Bool) -> [String: Any] {
        var members: [String: Any] = [
            "bbox": [area.west, area.south, area.east, area.north], "limit": pageSize,
        ]
        if !collections.isEmpty { members["collections"] = collections }
        if let dates { members["datetime"] = isPlain ? dates.closedInterval : dates.interval }
        guard !isPlain else { return members }
        if let maxCloud { members["query"] = ["eo:cloud_cover": ["lte": maxCloud]] }
        guard let properties else { return members }
        let parts = [
            "href", "alternate", "raster:bands", "bands", "data_type", "storage:requester_pays",
            "storage:refs",
        ]
        let files = assets.flatMap { asset in parts.map { "assets.\(asset).\($0)" } }
        // Whose assets are not known, may name files relative to the item.
        members["fields"] = [
            "include": Self.fields + properties.map { "properties.\($0)" }
                + (assets.isEmpty ? ["assets", "links"] : files)
        ]
        return members
    }

    /// Whether an item can be an answer, by its rectangle and its dates.
    func fits(_ item: Json) -> Bool {
        let box = item["bbox"]?.array?.compactMap(\.number) ?? []
        if box.count == 4 || box.count == 6, box[0] <= box[box.count / 2] {
            let (east, north) = (box[box.count / 2], box[box.count / 2 + 1])
            // Corners are rounded.
            let edge = 0.01
            guard box[0] <= area.east + edge, east >= area.west - edge, box[1] <= area.north + edge,
                north >= area.south - edge
            else { return false }
        }
        guard let dates, let time = DateRange(of: item) else { return true }
        return dates.overlaps(time)
    }
}
