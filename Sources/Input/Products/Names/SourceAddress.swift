import Basics
import Files
import Foundation

/// Converts the paths and URLs in requests and STAC items to GDAL paths, and splits and joins them.
package enum SourceAddress {
    /// `https://…` → `/vsicurl/https://…`, `s3://bucket/key` → `/vsis3/bucket/key`, `x.zip` →
    /// `/vsizip/x.zip`; paths and GDAL's own virtual paths as they are, without trailing slashes.
    ///
    /// - Throws: `SceneError` for an empty address, one with control characters, and an unknown scheme.
    package static func virtualPath(_ address: String) throws -> String {
        guard !address.isEmpty, !address.utf8.contains(where: { $0 < 32 || $0 == 127 })
        else {
            throw SceneError(
                "cannot read the scene \(address.quoted): it is not a path or URL; correct it")
        }
        var path = address
        while path.hasSuffix("/"), path.count > 1 { path.removeLast() }
        guard let scheme = Location.scheme(of: path) else { return path }
        guard ["http", "https", "s3", "gs", "az", "abfs", "abfss", "file"].contains(scheme.lowercased())
        else {
            throw SceneError(
                "cannot read \(address.quoted): unknown scheme \(scheme); use a path, "
                    + "https://, s3:// or a GDAL virtual path (/vsi…)")
        }
        guard let location = Location(url: path) else {
            throw SceneError(
                "cannot read \(address.quoted): a file URL starts with file:///; correct the URL")
        }
        let authority = location.name.prefix { $0 != "/" }
        guard [.azure, .dataLake].contains(location.store), authority.contains("@") else {
            return location.path
        }
        guard let (container, account) = AzureAccount.named(in: authority) else {
            throw SceneError("invalid Azure URL of a scene; write \(scheme)://CONTAINER/PATH")
        }
        // GDAL's paths have no account, so the container of another account would be read instead.
        guard AzureAccount.configured(for: container).name == account else {
            throw SceneError(
                "cannot read a scene of the Azure account \(account), which is not the configured one; "
                    + "set its AZURE_STORAGE_CONNECTION_STRING, or else AZURE_STORAGE_ACCOUNT=\(account)")
        }
        return Location(location.fileSystem, container + location.name.dropFirst(authority.count)).path
    }

    /// Returns whether a path is on a disk of this machine or another node, even inside a zip file. Both
    /// count as local, because the scenes that are found must not depend on which node looks for them.
    package static func isLocal(_ path: String) -> Bool { Location(fileOf: path).isOnDisk }

    /// Returns whether the folders around a path can be listed, as on a disk or in a bucket. The listing of a
    /// web server is only a page of links.
    package static func isListable(_ path: String) -> Bool {
        isLocal(path) || Location(fileOf: path).unwrapping([.zip, .tar], andBraces: true).store != nil
    }

    package static let wildcards = "*?["

    /// Returns whether an address has a shell's wildcards in the key of a bucket.
    package static func isPattern(_ address: String) -> Bool {
        guard address.utf8.contains(where: wildcards.utf8.contains) else { return false }
        let location = Location(url: address) ?? Location(address)
        return location.store != nil
            && !location.name.prefix { $0 != "/" }.contains(where: wildcards.contains)
    }

    /// Removes the credentials from an address. The question mark of a pattern begins no query, and stays.
    package static func withoutSecrets(_ address: String) -> String {
        let mayHaveSecrets = address.contains("@") || address.drop { $0 != "?" }.contains("=")
        return isPattern(address) && !mayHaveSecrets ? address : address.withoutSecrets
    }

    /// Returns whether a path may be `FOLDER/OUTPUT`, which names one output of a result and is not a file.
    package static func mayNameOutput(_ path: String) -> Bool {
        isListable(path) && path.contains("/") && !name(of: path).contains(".")
    }

    /// Resolves an item's href against the folder that holds the item.
    ///
    /// - Throws: `SceneError` for addresses that items may not use: GDAL's special files and unknown schemes.
    package static func resolve(_ href: String, in folder: String) throws -> String {
        // In an item on a web server, an absolute path refers to that server, and not to this machine.
        if let url = Location(folder).httpURL, url.hasPrefix("http"), !ItemLinks.isAbsolute(href),
            !Location(href).isVirtual, let base = URL(string: url + "/"),
            let whole = URL(string: href, relativeTo: base)?.absoluteString
        {
            return try virtualPath(whole)
        }
        let path = try virtualPath(href)
        let location = Location(path)
        if location.isVirtual {
            guard
                location.fileSystem == .web || location.isArchived
                    || [.s3, .google, .azure, .dataLake].contains(location.store)
            else {
                throw SceneError(
                    "the item refers to \(href.quoted), which is not allowed in items; give the "
                        + "file's path or URL")
            }
            return path
        }
        return path.hasPrefix("/")
            ? path : join(folder, path.hasPrefix("./") ? String(path.dropFirst(2)) : path)
    }

    /// Resolves a relative path from metadata against `folder`. Returns nil if it would leave the folder.
    package static func inside(_ folder: String, _ relative: String) -> String? {
        let parts = relative.split(separator: "/", omittingEmptySubsequences: false)
        guard !parts.isEmpty, parts.allSatisfy({ !$0.isEmpty && $0 != "." && $0 != ".." }),
            !relative.contains("\\"),
            !relative.unicodeScalars.contains(where: { $0.value < 32 || $0.value == 127 })
        else { return nil }
        return join(folder, relative)
    }

    package static func join(_ folder: String, _ name: String) -> String {
        folder.isEmpty ? name : folder.hasSuffix("/") ? folder + name : "\(folder)/\(name)"
    }

    package static func folder(of path: String) -> String {
        let bare = withoutQuery(path)
        guard let slash = bare.lastIndex(of: "/") else { return "" }
        return slash == bare.startIndex ? "/" : String(bare[..<slash])
    }

    /// The last part of an address, without the query of a URL.
    package static func name(of path: String) -> String {
        let bare = withoutQuery(path).utf8
        let slash = UInt8(ascii: "/")
        guard let end = bare.lastIndex(where: { $0 != slash }) else { return path }
        let start = bare[...end].lastIndex(of: slash).map(bare.index(after:)) ?? bare.startIndex
        return String(decoding: bare[start...end], as: UTF8.self)
    }

    /// The address at which GDAL opens an archive as a folder.
    package static func archive(_ path: String) -> String {
        let location = Location(path)
        return location.isArchived
            ? path : location.opened(as: SceneArchive.isTar(name(of: path)) ? .tar : .zip).path
    }

    /// Removes the query from a URL, but leaves the path of an archive member unchanged.
    private static func withoutQuery(_ path: String) -> Substring {
        guard path.containsBytes(of: "/vsicurl/"),
            let end = path.utf8.firstIndex(where: { $0 == UInt8(ascii: "?") || $0 == UInt8(ascii: "#") }),
            !path.contains("}/")
        else { return Substring(path) }
        return path[..<end]
    }
}
