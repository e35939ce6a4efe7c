import Foundation
import Mosaic

// A path on some node's disk has two forms: as the user wrote it, which is what keys and outputs are made of,
// and the one by which another node reaches it. Here one becomes the other.

/// Paths on nodes' disks, plain (`/data/B04.jp2`, `/vsizip//data/x.zip/B04.jp2`) and as a peer reaches them
/// (`/vsipeer/5f1c…/data/B04.jp2`, `/vsizip//vsipeer/5f1c…/data/x.zip/B04.jp2`).
public enum PeerAddress {
    /// The paths of peers' files begin with this.
    static let prefix = "/vsipeer/"

    /// The node in a path's first part, without the number of the source that is to be asked.
    static func node(_ name: some StringProtocol) -> String { String(name.prefix { $0 != "@" }) }

    /// GDAL's words with the addresses that files have on their own node: it names peers' files by the paths
    /// at which it reads them.
    static func named(_ words: String) -> String {
        guard words.contains(prefix) else { return ServerPath.plain(words) }
        return words.replacing(/\/vsipeer\/[^\/\s]+\//, with: "/")
    }

    /// Whether it names a file on a disk, of this machine or of a peer (one in a zip on it counts), and not
    /// one that a server gives.
    public static func isOnDisk(_ address: String) -> Bool {
        if isPlainPath(address) { return true }
        let rest = unzipped(SubdatasetName(address)?.file ?? address).rest
        return !rest.hasPrefix("/vsi") || rest.hasPrefix(prefix)
    }

    /// The form in which others reach a plain path on this node's disk; nil for an address that is none, or
    /// is not absolute.
    ///
    /// - Parameter node: its id, and perhaps the number of the source to ask (`PeerFileSystem.begin`).
    public static func reaching(_ address: String, on node: String) -> String? {
        let (zip, rest) = unzipped(address)
        guard rest.hasPrefix("/"), !rest.hasPrefix("/vsi") else { return nil }
        return zip + prefix + node + rest
    }

    /// The node and the plain path; nil for an address that names no peer.
    public static func split(_ address: String) -> (node: String, plain: String)? {
        let (zip, rest) = unzipped(address)
        guard rest.hasPrefix(prefix) else { return nil }
        let place = rest.dropFirst(prefix.count)
        guard let slash = place.firstIndex(of: "/"), slash > place.startIndex else { return nil }
        return (node(place[..<slash]), zip + place[slash...])
    }

    /// The first part of a peer's path as it stands, source's number and all; nil for other addresses.
    public static func holder(_ address: String) -> String? {
        let rest = unzipped(address).rest
        guard rest.hasPrefix(prefix) else { return nil }
        return String(rest.dropFirst(prefix.count).prefix { $0 != "/" })
    }

    /// The file on the disk itself: the archive, for a file in one; nil for what lies on no disk of this
    /// machine, and for relative paths.
    public static func file(_ address: String) -> String? {
        if isPlainPath(address) { return address }
        let address = SubdatasetName(address)?.file ?? address
        let rest = unzipped(address).rest
        guard rest.hasPrefix("/"), !rest.hasPrefix("/vsi") else { return nil }
        return archive(address) ?? String(rest)
    }

    /// Whether it is an absolute path that the operating system understands.
    public static func isPlainPath(_ address: String) -> Bool {
        address.hasPrefix("/") && !address.hasPrefix("/vsi")
    }

    /// Whether it names an archive as a folder, or a file in one.
    public static func isArchived(_ address: String) -> Bool { archives.contains(where: address.hasPrefix) }

    /// GDAL's names for archives that it reads as folders.
    private static let archives = ["/vsizip/", "/vsitar/"]

    /// The archive in which a file lies, at the address by which the file is reached; nil for one in none.
    public static func archive(_ address: String) -> String? {
        let (zip, rest) = unzipped(address)
        guard !zip.isEmpty else { return nil }
        if zip.hasSuffix("{") { return String(rest.prefix { $0 != "}" }) }
        return rest.firstMatch(of: compiled(/^.*?\.(?i:zip|tar|tar\.gz|tgz)(?=\/|$)/)).map {
            String($0.output)
        }
    }

    private static func unzipped(_ address: String) -> (zip: String, rest: Substring) {
        guard address.hasPrefix("/vsi") || address.hasPrefix("{") else { return ("", address[...]) }
        var rest = address[...]
        while let prefix = archives.first(where: rest.hasPrefix) { rest = rest.dropFirst(prefix.count) }
        if rest.hasPrefix("{") { rest = rest.dropFirst() }
        return (String(address[..<rest.startIndex]), rest)
    }
}
