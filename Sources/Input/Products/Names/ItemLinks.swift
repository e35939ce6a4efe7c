import Foundation
import Mosaic

/// Where the files of an item are whose addresses are relative: to the item's own address, or to its server.
struct ItemLinks {
    let item: Json
    /// The API that gave the item; nil: its own word alone counts.
    let root: APIRoot?

    /// The whole address of a file. Searches bring thousands, and hardly any is relative.
    func resolve(_ href: String) -> String {
        guard !Self.isWhole(href), !href.isEmpty, let base, base.scheme != nil else { return href }
        return URL(string: href, relativeTo: base)?.absoluteString ?? href
    }

    /// The item's own address.
    private var base: URL? {
        let own = item["links"]?.array?.first { $0["rel"]?.string == "self" }?["href"]?.string
        guard let root else { return own.flatMap { URL(string: $0) } }
        let names = ["collections", item["collection"]?.string, "items", item["id"]?.string]
        let allowed = CharacterSet.alphanumerics.union(CharacterSet(charactersIn: "-._~"))
        let path = names.compactMap { $0?.addingPercentEncoding(withAllowedCharacters: allowed) }
        let home = root.place("/" + path.joined(separator: "/")).url
        guard let written = own.flatMap({ URL(string: $0, relativeTo: home)?.absoluteURL }) else {
            return home
        }
        // The API's own page may be written as only the server itself knows it.
        return root.ownPath(written.path) == home?.path ? home : written
    }

    /// Whether an address begins with a scheme.
    static func isWhole(_ href: String) -> Bool {
        guard let colon = href.utf8.firstIndex(of: UInt8(ascii: ":")) else { return false }
        return href.utf8[colon...].starts(with: "://".utf8)
            && href.utf8[..<colon].allSatisfy { (97...122).contains($0 | 32) || (43...57).contains($0) }
    }
}

extension DateRange {
    /// The same for servers that know no open ends: from the first satellite pictures to a far day.
    var closedInterval: String {
        interval.replacing("../", with: "1970-01-01T00:00:00Z/").replacing(
            "/..", with: "/2100-01-01T00:00:00Z")
    }

    /// The time of an item: a moment, or the period that a composite was made of; nil when it tells none.
    init?(of item: Json) {
        let properties = item["properties"]
        let times = ["start_datetime", "datetime", "end_datetime"].compactMap { name in
            properties?[name]?.string.flatMap(Timestamp.seconds)
        }
        guard let first = times.min(), let last = times.max() else { return nil }
        // A period that ends at midnight has no part in the day that begins then.
        self.init(from: first, to: last > first && last.remainder(dividingBy: 86_400) == 0 ? last - 1 : last)
    }
}
