import Mosaic

/// Which files of an item are in buckets whose reader pays for the transfer (STAC's storage extension,
/// versions 1 and 2).
struct StorageTerms {
    private let properties: Json?

    init(_ item: Json) { properties = item["properties"] }

    /// The addresses of those assets, or other ways to one, that cost their reader something.
    func sold(among places: [Json]) -> [String] {
        places.filter(isSold).compactMap { $0["href"]?.string }.filter { !$0.lowercased().hasPrefix("http") }
    }

    /// Whether an item says that an asset's own address costs nothing.
    func isFree(_ asset: Json?) -> Bool {
        guard let asset, asset["storage:requester_pays"] != nil || asset["storage:refs"] != nil else {
            return false
        }
        return !isSold(asset)
    }

    private func isSold(_ place: Json) -> Bool {
        if let isPaid = place["storage:requester_pays"]?.bool { return isPaid }
        let names = (place["storage:refs"]?.array ?? []).compactMap(\.string)
        let schemes = names.compactMap { properties?["storage:schemes"]?[$0] }
        if !schemes.isEmpty { return schemes.allSatisfy { $0["requester_pays"]?.bool == true } }
        return properties?["storage:requester_pays"]?.bool == true
    }
}
