import Foundation
import Mosaic
import Raster

/// The folders of this machine's disk from which jobs may read. What counts is where an address leads,
/// through links and `..`; nothing is told of what lies outside, not even whether something does.
public struct SceneFence: Equatable, Sendable {
    private let roots: [String]

    /// - Parameter roots: absolute paths; none: jobs may read all that this process can.
    public init(_ roots: [String] = []) { self.roots = roots }

    /// Whether there are places from which jobs may not read.
    public var isSet: Bool { !roots.isEmpty }

    /// Whether a job may read a file or folder here; true for what other nodes and servers give.
    public func allows(_ address: String) -> Bool {
        guard isSet else { return true }
        var path = SubdatasetName(address)?.file ?? address
        guard PeerAddress.split(path) == nil else { return true }
        for archive in ["/vsizip/", "/vsitar/", "/vsigzip/"] {
            while path.hasPrefix(archive) { path.removeFirst(archive.count) }
        }
        if path.hasPrefix("{") { path = path.dropFirst().filter { $0 != "}" } }
        guard !path.hasPrefix("/vsi") else { return Self.isAtServer(path) }
        guard path.hasPrefix("/"), let place = Self.place(path) else { return false }
        return roots.contains { root in
            guard let root = Self.place(root) else { return false }
            return root == "/" || place == root || place.hasPrefix(root + "/")
        }
    }

    /// - Throws: `SceneError` for an address that `allows` refuses.
    func check(_ address: String) throws {
        if !allows(address) { throw Self.refusal(address) }
    }

    /// - Throws: `SceneError` for a VRT that names a file which `allows` refuses.
    func check(_ dataset: Dataset) throws {
        guard isSet, let named = dataset.namedFiles.first(where: { !allows($0) }) else { return }
        throw SceneError(
            "cannot read \(dataset.address.onOneLine): it refers to \(named.onOneLine), which is outside "
                + "this node's scene_roots; add that folder to work.scene_roots")
    }

    /// What people are told of an address outside.
    static func refusal(_ address: String) -> SceneError {
        SceneError(
            "cannot read \(address.onOneLine): it is outside this node's scene_roots; check the path, or "
                + "add its folder to work.scene_roots")
    }

    /// Where a path leads; what does not exist is taken from its nearest folder that does. Nil where that
    /// cannot be told.
    private static func place(_ path: String) -> String? {
        var (known, rest) = (path[...], "")
        while true {
            if let real = realpath(String(known), nil) {
                defer { free(real) }
                let folder = String(cString: real)
                return rest.isEmpty ? folder : (folder == "/" ? "" : folder) + rest
            }
            guard let slash = known.lastIndex(of: "/"), !known.hasSuffix("/.."), known != "/" else {
                return nil
            }
            rest = String(known[slash...]) + rest
            known = slash == known.startIndex ? "/" : known[..<slash]
        }
    }

    /// Whether one of GDAL's names is of a file at a server: some of them lead to disks, also by way of curl.
    private static func isAtServer(_ path: String) -> Bool {
        let stores = ["/vsis3/", "/vsigs/", "/vsiaz/", "/vsiadls/", "/vsioss/", "/vsiswift/"]
        if stores.contains(where: path.hasPrefix) { return true }
        if path.hasPrefix("/vsicurl/") {
            return path.dropFirst("/vsicurl/".count).firstMatch(of: compiled(/^(?i:https?):\/\//)) != nil
        }
        guard path.hasPrefix("/vsicurl?") else { return false }
        let fields = path.split(whereSeparator: { "?&".contains($0) }).filter { $0.hasPrefix("url=") }
        return fields.count == 1
            && fields[0].removingPercentEncoding?.firstMatch(of: compiled(/^url=(?i:https?):\/\//)) != nil
    }
}
