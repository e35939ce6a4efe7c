import Foundation
import Mosaic
import Raster

/// Addresses as users and items write them, in the form that GDAL opens.
enum SourceAddress {
    /// `https://…` → `/vsicurl/https://…`, `s3://bucket/key` → `/vsis3/bucket/key`, `x.zip` →
    /// `/vsizip/x.zip`; paths and GDAL's own virtual paths as they are, without trailing slashes.
    ///
    /// - Throws: `SceneError` for an empty address, one with control characters, and an unknown scheme.
    static func virtualPath(_ address: String) throws -> String {
        guard !address.isEmpty, !address.utf8.contains(where: { $0 < 32 || $0 == 127 })
        else {
            throw SceneError(
                "cannot read the scene \(address.quoted): it is not a path or URL; correct it")
        }
        var path = address
        while path.hasSuffix("/"), path.count > 1 { path.removeLast() }
        guard path.containsBytes(of: "://"),
            let match = path.firstMatch(of: compiled(/^([A-Za-z][A-Za-z0-9+.\-]*):\/\/(.+)$/))
        else {
            return path
        }
        switch match.1.lowercased() {
        case "http", "https": path = "/vsicurl/\(path)"
        case "s3": path = "/vsis3/\(match.2)"
        case "gs": path = "/vsigs/\(match.2)"
        case "file":
            guard match.2.hasPrefix("/"), let plain = String(match.2).removingPercentEncoding else {
                throw SceneError(
                    "cannot read \(address.quoted): a file URL starts with file:///; correct the address")
            }
            path = plain
        default:
            throw SceneError(
                "cannot read \(address.quoted): unknown scheme \(match.1); use a path, "
                    + "https://, s3:// or a GDAL virtual path (/vsi…)")
        }
        return path
    }

    /// Whether the address is on a disk, of this machine or of another node (a zip on it counts): what is
    /// found in a scene must not depend on which node looks.
    static func isLocal(_ path: String) -> Bool { PeerAddress.isOnDisk(path) }

    /// An address from an item, taken from the folder that holds the item.
    ///
    /// - Throws: `SceneError` when it is no address that a scene may name: GDAL's special files, unknown
    ///   schemes.
    static func resolve(_ href: String, in folder: String) throws -> String {
        // On a web server a path begins at the server, and not on this machine.
        if folder.hasPrefix("/vsicurl/http"), !ItemLinks.isWhole(href), !href.hasPrefix("/vsi"),
            let base = URL(string: String(folder.dropFirst("/vsicurl/".count)) + "/"),
            let whole = URL(string: href, relativeTo: base)?.absoluteString
        {
            return try virtualPath(whole)
        }
        let path = try virtualPath(href)
        if path.hasPrefix("/vsi") {
            let allowed = ["/vsicurl/", "/vsis3/", "/vsigs/", "/vsiaz/", "/vsizip/", "/vsitar/"]
            guard allowed.contains(where: path.hasPrefix) else {
                throw SceneError(
                    "the item refers to \(href.quoted), which is not allowed in items; give the "
                        + "file's path or URL")
            }
            return path
        }
        return path.hasPrefix("/")
            ? path : join(folder, path.hasPrefix("./") ? String(path.dropFirst(2)) : path)
    }

    /// A path below `folder` that metadata names; nil when it would leave it.
    static func inside(_ folder: String, _ relative: String) -> String? {
        let parts = relative.split(separator: "/", omittingEmptySubsequences: false)
        guard !parts.isEmpty, parts.allSatisfy({ !$0.isEmpty && $0 != "." && $0 != ".." }),
            !relative.contains("\\"),
            !relative.unicodeScalars.contains(where: { $0.value < 32 || $0.value == 127 })
        else { return nil }
        return join(folder, relative)
    }

    static func join(_ folder: String, _ name: String) -> String {
        folder.isEmpty ? name : folder.hasSuffix("/") ? folder + name : "\(folder)/\(name)"
    }

    static func folder(of path: String) -> String {
        let bare = withoutQuery(path)
        guard let slash = bare.lastIndex(of: "/") else { return "" }
        return slash == bare.startIndex ? "/" : String(bare[..<slash])
    }

    /// The last part of an address, without the query of a URL.
    static func name(of path: String) -> String {
        let (bare, slash) = (withoutQuery(path).utf8, UInt8(ascii: "/"))
        guard let end = bare.lastIndex(where: { $0 != slash }) else { return path }
        let start = bare[...end].lastIndex(of: slash).map(bare.index(after:)) ?? bare.startIndex
        return String(decoding: bare[start...end], as: UTF8.self)
    }

    /// The address at which GDAL opens an archive as a folder. One with a query it knows in braces only.
    static func archive(_ path: String) -> String {
        guard !PeerAddress.isArchived(path) else { return path }
        let kind = SceneArchive.isTar(name(of: path)) ? "/vsitar/" : "/vsizip/"
        return path.hasPrefix("/vsi") && path.contains("?") ? "\(kind){\(path)}" : kind + path
    }

    /// Files in an archive have no query, whatever the archive's URL has.
    private static func withoutQuery(_ path: String) -> Substring {
        guard path.containsBytes(of: "/vsicurl/"),
            let end = path.utf8.firstIndex(where: { $0 == UInt8(ascii: "?") || $0 == UInt8(ascii: "#") }),
            !path.contains("}/")
        else { return Substring(path) }
        return path[..<end]
    }
}
