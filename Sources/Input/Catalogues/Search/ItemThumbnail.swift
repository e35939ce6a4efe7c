public import Foundation
import Mosaic

/// Finds the small picture of a scene in its STAC item.
public enum ItemPicture {
    private static let types = ["image/jpeg", "image/jpg", "image/png", "image/webp"]
    private static let endings = [".jpg", ".jpeg", ".png", ".webp"]

    /// The picture's address: of a thumbnail, else of an overview that browsers can show.
    ///
    /// - Returns: nil when the item has no such picture.
    /// - Throws: `SceneError` when the answer is no JSON.
    public static func address(in item: Data, from service: String) throws -> String? {
        let json = try Json(
            parsing: Array(item), called: "the item of \(service)",
            remedy: "check that the address is that of a STAC API")
        let pictures = (json["assets"]?.members ?? []).compactMap { key, asset -> (Int, String)? in
            guard let rank = rank(key, asset), let address = address(of: asset) else { return nil }
            return (rank, address)
        }
        return pictures.min { $0.0 < $1.0 }?.1
    }

    /// Thumbnails are small, overviews may be large; nil for anything else.
    private static func rank(_ key: String, _ asset: Json) -> Int? {
        let words = [key] + (asset["roles"]?.array ?? []).compactMap(\.string)
        let ranks = [["thumbnail"], ["overview", "preview", "quicklook", "browse"]]
        return ranks.firstIndex { $0.contains(where: words.contains) }
    }

    /// Where a server gives it to everybody, or signed.
    private static func address(of asset: Json) -> String? {
        let type = asset["type"]?.string?.prefix { $0 != ";" }.lowercased()
        let ways = asset["alternate"]
        let others = (ways?.members ?? []).map(\.value)
        let hrefs = ([ways?["download"], asset].compactMap(\.self) + others).compactMap { $0["href"]?.string }
        return hrefs.first { href in
            let name = href.prefix { $0 != "?" }.lowercased()
            return href.lowercased().hasPrefix("http") && ServerAddress.isAllowed(href)
                && (type.map(types.contains) ?? endings.contains(where: name.hasSuffix))
        }
    }
}
