import Basics
public import Foundation
import Products
import Requests

/// Finds the thumbnail of a scene among the assets of its STAC item.
public enum ItemThumbnail {
    private static let types = ["image/jpeg", "image/jpg", "image/png", "image/webp"]
    private static let extensions = [".jpg", ".jpeg", ".png", ".webp"]

    /// Returns the URL of a thumbnail, or else of an overview that browsers can show.
    ///
    /// - Returns: nil when the item has no such image.
    /// - Throws: `SceneError` when the answer is not JSON.
    public static func address(in item: Data, from service: String) throws -> String? {
        let json = try Json(stacResponse: item, called: "the item of \(service)")
        let images = (json["assets"]?.members ?? []).compactMap { key, asset -> (rank: Int, url: String)? in
            guard let rank = rank(key, asset), let address = address(of: asset) else { return nil }
            return (rank, address)
        }
        return images.min { $0.rank < $1.rank }?.url
    }

    /// Ranks thumbnails before overviews, which may be large. Returns nil for other assets.
    private static func rank(_ key: String, _ asset: Json) -> Int? {
        let keyAndRoles = [key] + (asset["roles"]?.array ?? []).compactMap(\.string)
        let ranks = [["thumbnail"], ["overview", "preview", "quicklook", "browse"]]
        return ranks.firstIndex { $0.contains(where: keyAndRoles.contains) }
    }

    /// Returns an asset's public or signed HTTP URL, if it is an image.
    private static func address(of asset: Json) -> String? {
        let type = asset["type"]?.string?.prefix { $0 != ";" }.lowercased()
        let alternates = asset["alternate"]
        let others = (alternates?.members ?? []).map(\.value)
        let hrefs = ([alternates?["download"], asset].compactMap(\.self) + others).compactMap {
            $0["href"]?.string
        }
        return hrefs.first { href in
            let name = href.prefix { $0 != "?" }.lowercased()
            return href.lowercased().hasPrefix("http") && ServerAddress.isAllowed(href)
                && (type.map(types.contains) ?? extensions.contains(where: name.hasSuffix))
        }
    }
}
