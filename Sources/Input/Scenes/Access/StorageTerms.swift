import Basics

/// Determines which assets of an item are in requester-pays buckets (STAC storage extension, versions 1 and
/// 2).
struct StorageTerms {
    private let properties: Json?

    init(_ item: Json) { properties = item["properties"] }

    /// Returns the bucket URLs of the assets or alternate assets that are requester-pays.
    func requesterPaysURLs(among assets: [Json]) -> [String] {
        assets.filter(isRequesterPays).compactMap { $0["href"]?.string }.filter {
            !$0.lowercased().hasPrefix("http")
        }
    }

    /// Whether an item says that an asset's own address costs nothing.
    func isFree(_ asset: Json?) -> Bool {
        guard let asset, asset["storage:requester_pays"] != nil || asset["storage:refs"] != nil else {
            return false
        }
        return !isRequesterPays(asset)
    }

    private func isRequesterPays(_ asset: Json) -> Bool {
        if let isPaid = asset["storage:requester_pays"]?.bool { return isPaid }
        let names = (asset["storage:refs"]?.array ?? []).compactMap(\.string)
        let schemes = names.compactMap { properties?["storage:schemes"]?[$0] }
        if !schemes.isEmpty { return schemes.allSatisfy { $0["requester_pays"]?.bool == true } }
        return properties?["storage:requester_pays"]?.bool == true
    }
}
