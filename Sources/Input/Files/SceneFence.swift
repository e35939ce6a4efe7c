import Foundation
import Mosaic
import Threads

/// The folders of this machine's disk from which jobs may read. What counts is where an address leads,
/// through links and `..`; nothing is told of what lies outside, not even whether something does.
///
/// Every address of a request becomes a `SourceAccess` through `access(to:)`. The access carries the fence to
/// `Dataset` and `VectorFile`, which also hold it against what the file names and what lies beside it.
public struct SceneFence: Codable, Hashable, Sendable {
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
        // An archive in braces, and a name in it.
        if path.hasPrefix("{"), let end = path.lastIndex(of: "}") {
            path = String(path[..<end].dropFirst())
            guard !path.contains("}") else { return allows(path) && path.hasPrefix("/vsi") }
        }
        guard !path.hasPrefix("/vsi") else {
            return Self.isAtServer(path.hasPrefix(ServerPath.kept) ? ServerPath.plain(path) : path)
        }
        guard path.hasPrefix("/"), let place = Self.place(path) else { return false }
        // The likely root comes first, because the disk of another one may hang.
        return (roots.filter(path.hasPrefix) + roots).contains { root in
            guard let root = Self.place(root) else { return false }
            return root == "/" || place == root || place.hasPrefix(root + "/")
        }
    }

    /// The way to a file that jobs may read.
    ///
    /// - Throws: `RasterError` for an address that `allows` refuses.
    public func access(to address: String) throws -> SourceAccess { try admit(SourceAccess(address)) }

    /// The same for a file whose way is known.
    ///
    /// - Throws: `RasterError` when it lies on this machine's disk, outside.
    public func admit(_ access: SourceAccess) throws -> SourceAccess {
        var access = access
        access.fence = self
        if case .peer = access.way { return access }
        guard allows(access.address) else { throw RasterError(Self.refusal(access.address)) }
        return access
    }

    /// - Throws: `RasterError` for a coordinate system that names a file (`+nadgrids=/a.gsb`), which PROJ
    ///   would open wherever it lies.
    public func check(system text: String) throws {
        guard isSet, text.contains("../") || text.contains(/[=",@](\.|~)?\//) else { return }
        throw RasterError(
            "`crs` names a file, which a node with scene_roots does not open; name a grid by its name alone")
    }

    /// What people are told of an address outside.
    static func refusal(_ address: String) -> String {
        "cannot read \(address.onOneLine): it is outside this node's scene_roots; check the path, or add its "
            + "folder to work.scene_roots"
    }

    /// Where a path leads; what does not exist is taken from its nearest folder that does. Nil where that
    /// cannot be told.
    private static func place(_ path: String) -> String? {
        var (known, rest, links) = (path[...], "", 0)
        while true {
            if let real = Waits.reading(path, { realpath(String(known), nil) }) {
                defer { free(real) }
                let folder = String(cString: real)
                return rest.isEmpty ? folder : (folder == "/" ? "" : folder) + rest
            }
            guard let slash = known.lastIndex(of: "/"), !known.hasSuffix("/.."), known != "/" else {
                return nil
            }
            // A link to nothing is judged as one to something.
            if let target = try? FileManager.default.destinationOfSymbolicLink(atPath: String(known)) {
                links += 1
                guard links < 40 else { return nil }
                known = target.hasPrefix("/") ? target[...] : known[...slash] + target
                continue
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
        // `header_file` sends the lines of any file to the server.
        guard path.hasPrefix("/vsicurl?"),
            path.removingPercentEncoding?.lowercased().contains("header_file") == false
        else { return false }
        let fields = path.split(whereSeparator: { "?&".contains($0) }).filter { $0.hasPrefix("url=") }
        return fields.count == 1
            && fields[0].removingPercentEncoding?.firstMatch(of: compiled(/^url=(?i:https?):\/\//)) != nil
    }
}
