public import Basics
import Foundation
import Products
public import Requests

/// Holds the parameters of a STAC search (STAC API 1.0, Item Search; the `query` and `fields` extensions).
public struct ItemSearch: Hashable, Sendable {
    public var collections: [String]
    /// The bounding box. It never crosses the antimeridian, which some servers cannot handle.
    public var area: Area
    public var dates: DateRange?
    /// The maximum cloud cover in percent.
    public var maxCloud: Double?
    /// The keys of the assets to request. An empty list requests all assets.
    public var assets: [String] = []
    /// The number of items per page.
    public var pageSize = Self.largestPage

    /// The fields of a known asset that `StacItem` reads. Complete items are several times as large.
    private static let assetFields = [
        "href", "alternate", "raster:bands", "bands", "data_type", "storage:requester_pays", "storage:refs",
        "raster:scale", "raster:offset", "nodata",
    ]

    /// Servers fail to send pages with more items than this.
    public static let largestPage = 500

    /// Returns one search for a filter, or two if its area crosses the antimeridian.
    public static func all(_ filter: SceneFilter, collections: [String], assets: [String] = [])
        -> [ItemSearch]
    {
        let area = filter.area ?? Area(west: -180, south: -90, east: 180, north: 90)
        var areas = [area]
        if area.crossesAntimeridian {
            areas = [
                Area(west: area.west, south: area.south, east: 180, north: area.north),
                Area(west: -180, south: area.south, east: area.east, north: area.north),
            ].filter { $0.west < $0.east }
        }
        return areas.map {
            ItemSearch(
                collections: collections, area: $0, dates: filter.dates, maxCloud: filter.maxCloud,
                assets: assets)
        }
    }

    /// Returns the search as the members of a JSON body.
    ///
    /// - Parameter isPlain: whether to omit the STAC API extensions, which some servers reject. The cloud
    ///   limit is checked again when the items arrive.
    func members(isPlain: Bool) -> [String: JSONValue] {
        var members: [String: JSONValue] = [
            "bbox": .numbers([area.west, area.south, area.east, area.north]), "limit": .integer(pageSize),
        ]
        if !collections.isEmpty { members["collections"] = .texts(collections) }
        if let dates { members["datetime"] = .text(isPlain ? dates.closedInterval : dates.interval) }
        guard !isPlain else { return members }
        if let maxCloud { members["query"] = ["eo:cloud_cover": ["lte": .number(maxCloud)]] }
        guard !assets.isEmpty else { return members }
        // Only assets are left out, because a missing property can change values without a sign.
        let files = assets.flatMap { asset in Self.assetFields.map { "assets.\(asset).\($0)" } }
        members["fields"] = [
            "include": .texts(["id", "type", "collection", "geometry", "bbox", "properties"] + files)
        ]
        return members
    }

    /// Returns the collection of an item that the search did not ask for. NASA's catalogue takes `NAME.v2.0`
    /// for `NAME_2.0`, and some servers ignore the case.
    func otherCollection(of item: Json) -> String? {
        func key(_ name: String) -> String { name.lowercased().replacing(".v", with: "_") }
        guard let name = item["collection"]?.string, !name.isEmpty, !collections.isEmpty,
            !collections.contains(name), !collections.map(key).contains(key(name))
        else { return nil }
        return name
    }

    /// Returns whether an item's bounding box and dates match the search.
    func fits(_ item: Json) -> Bool {
        let box = item["bbox"]?.array?.compactMap(\.number) ?? []
        if box.count == 4 || box.count == 6, box[0] <= box[box.count / 2] {
            let (east, north) = (box[box.count / 2], box[box.count / 2 + 1])
            // Allow for rounded coordinates.
            let tolerance = 0.01
            guard box[0] <= area.east + tolerance, east >= area.west - tolerance,
                box[1] <= area.north + tolerance,
                north >= area.south - tolerance
            else { return false }
        }
        guard let dates, let time = DateRange(of: item) else { return true }
        return dates.overlaps(time)
    }
}
