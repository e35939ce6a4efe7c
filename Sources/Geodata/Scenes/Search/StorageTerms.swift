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

    private func isSold(_ place: Json) -> Bool {
        if let isPaid = place["storage:requester_pays"]?.bool { return isPaid }
        let names = (place["storage:refs"]?.array ?? []).compactMap(\.string)
        let schemes = names.compactMap { properties?["storage:schemes"]?[$0] }
        if !schemes.isEmpty { return schemes.contains { $0["requester_pays"]?.bool == true } }
        return properties?["storage:requester_pays"]?.bool == true
    }
}
