import Foundation

/// The paths under which GDAL reads servers' files through `Downloads`. Those of web servers stay as they
/// are. `/vsis3/a` becomes `/vsikept/s3/a`, because GDAL's own file system still has to log in and fetch.
enum ServerPath {
    static let web = "/vsicurl/"
    static let kept = "/vsikept/"
    private static let others = [
        "/vsis3/", "/vsigs/", "/vsiaz/", "/vsiadls/", "/vsioss/", "/vsiswift/", "/vsicurl?",
    ]

    /// Whether `Downloads` has the file at this very path.
    static func isServed(_ path: String) -> Bool {
        path.hasPrefix(web) || path.hasPrefix(kept) && others.contains(where: plain(path).hasPrefix)
    }

    /// The path for an address, also for one in an archive or a variable.
    static func served(_ address: String) -> String {
        if others.contains(where: address.hasPrefix) { return kept + address.dropFirst("/vsi".count) }
        if PeerAddress.isArchived(address) {
            let rest = address.dropFirst("/vsizip/".count).drop { $0 == "{" }
            return address[..<rest.startIndex] + served(String(rest))
        }
        guard !address.hasPrefix("/"), let part = SubdatasetName(address), served(part.file) != part.file
        else { return address }
        return part.moved(to: served(part.file))
    }

    /// A text with the paths as users write them.
    static func plain(_ text: String) -> String {
        strstr(text, kept) == nil ? text : text.replacing(kept, with: "/vsi")
    }

    /// Host and port of a path; for object storage, the file system and the bucket.
    static func host(of path: String) -> String {
        guard let mark = path.firstRange(of: "://") else {
            return plain(path).split(separator: "/").prefix(2).joined(separator: "/")
        }
        let place = path[mark.upperBound...].prefix { !"/?".contains($0) }
        return (place.split(separator: "@").last ?? place).lowercased()
    }

    /// GDAL makes a bucket's name a part of the host name, where `#` or `@` would send the keys elsewhere.
    static func hasInvalidBucket(_ path: String) -> Bool {
        !path.hasPrefix("/vsicurl")
            && path.utf8.split(separator: 0x2F).prefix(2).joined().contains(where: "#?@\\".utf8.contains)
    }

    /// The path in GDAL's own file system.
    static func ofGDAL(_ path: String) -> String {
        guard path.hasPrefix(web) else { return plain(path) }
        let rest = path.dropFirst(web.count)
        if rest.prefix(while: { $0 != ":" }).contains("url=") { return "/vsicurl?" + rest }
        return "/vsicurl?url="
            + (rest.addingPercentEncoding(
                withAllowedCharacters: .alphanumerics.union(.init(charactersIn: "./:-_"))) ?? "")
    }
}
