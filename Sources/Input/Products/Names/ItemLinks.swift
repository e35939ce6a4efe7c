package import Basics
import Foundation

/// Resolves the relative asset hrefs of a STAC item against the item's URL.
package struct ItemLinks {
    package let item: Json
    /// The API that returned the item. If nil, only the item's self link is used.
    package let root: APIRoot?

    package init(item: Json, root: APIRoot?) {
        self.item = item
        self.root = root
    }

    /// Returns an absolute URL. Searches return thousands of hrefs, so absolute ones take a fast path.
    package func resolve(_ href: String) -> String {
        guard !Self.isAbsolute(href), !href.isEmpty, let base, base.scheme != nil else { return href }
        return URL(string: href, relativeTo: base)?.absoluteString ?? href
    }

    /// The URL of the item.
    private var base: URL? {
        let selfLink = item["links"]?.array?.first { $0["rel"]?.string == "self" }?["href"]?.string
        guard let root else { return selfLink.flatMap { URL(string: $0) } }
        let names = ["collections", item["collection"]?.string, "items", item["id"]?.string]
        let allowed = CharacterSet.alphanumerics.union(CharacterSet(charactersIn: "-._~"))
        let path = names.compactMap { $0?.addingPercentEncoding(withAllowedCharacters: allowed) }
        let apiURL = root.endpoint("/" + path.joined(separator: "/")).url
        guard let written = selfLink.flatMap({ URL(string: $0, relativeTo: apiURL)?.absoluteURL }) else {
            return apiURL
        }
        // The self link may use a host name that is internal to the server.
        return root.rebasedPath(written.path) == apiURL?.path ? apiURL : written
    }

    /// Whether an address begins with a scheme.
    static func isAbsolute(_ href: String) -> Bool {
        guard let colon = href.utf8.firstIndex(of: UInt8(ascii: ":")) else { return false }
        return href.utf8[colon...].starts(with: "://".utf8)
            && href.utf8[..<colon].allSatisfy { (97...122).contains($0 | 32) || (43...57).contains($0) }
    }
}

extension DateRange {
    /// The interval with open ends replaced by 1970 and 2100, for servers that reject open intervals. They
    /// move to 1700 and 2300 if the other end lies beyond them.
    package var closedInterval: String {
        let (first, last) = (end ?? 0 < 0 ? 1700 : 1970, start ?? 0 > 4_102_444_800 ? 2300 : 2100)
        return interval.replacing("../", with: "\(first)-01-01T00:00:00Z/").replacing(
            "/..", with: "/\(last)-01-01T00:00:00Z")
    }

    /// Reads the instant of an item, or the period of a composite. Returns nil if it has neither.
    package init?(of item: Json) {
        let properties = item["properties"]
        let times = ["start_datetime", "datetime", "end_datetime"].compactMap { name in
            properties?[name]?.string.flatMap(Timestamp.seconds)
        }
        guard let first = times.min(), let last = times.max() else { return nil }
        // A period that ends at midnight excludes the day that begins then.
        self.init(from: first, to: last > first && last.remainder(dividingBy: 86_400) == 0 ? last - 1 : last)
    }
}
