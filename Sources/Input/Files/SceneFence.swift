import Basics
import Foundation
import Threads

/// Restricts jobs to the local folders that they may read (the scene roots). Paths are checked after
/// resolving symbolic links and `..`, and errors do not reveal whether a file outside exists.
///
/// Every path of a request passes through `access(to:)`. The resulting `SourceAccess` carries this value to
/// `Dataset` and `VectorFile`, which also check referenced files and sidecar files.
public struct SceneFence: Codable, Hashable, Sendable {
    private let roots: [String]

    /// - Parameter roots: absolute paths. An empty list allows everything that the process can read.
    public init(_ roots: [String] = []) { self.roots = roots }

    /// Whether any restriction applies.
    public var isSet: Bool { !roots.isEmpty }

    /// Whether a job may read a file or folder. Files on other nodes and on servers are allowed.
    public func allows(_ address: String) -> Bool {
        guard isSet else { return true }
        var location = Location(fileOf: address)
        guard location.peer == nil, location.fileSystem != .job else { return true }
        for format in [Location.FileSystem.zip, .tar, .gzip] where location.fileSystem == format {
            location = location.unwrapping([format])
        }
        // GDAL writes a member of an archive as `{archive}/member`.
        if location.path.hasPrefix("{"), let end = location.path.lastIndex(of: "}") {
            location = Location(String(location.path[..<end].dropFirst()))
            guard !location.path.contains("}") else { return allows(location.path) && location.isVirtual }
        }
        guard !location.isVirtual else {
            return Self.isAtServer(location.fileSystem == .cache ? location.uncached : location)
        }
        let path = location.path
        guard path.hasPrefix("/"), let resolved = Self.resolved(path) else { return false }
        // The likely root comes first, because the disk of another one may hang.
        return (roots.filter(path.hasPrefix) + roots).contains { root in
            guard let root = Self.resolved(root) else { return false }
            return root == "/" || resolved == root || resolved.hasPrefix(root + "/")
        }
    }

    /// Returns the access to a file that jobs may read.
    ///
    /// - Throws: `RasterError` for an address that `allows` refuses.
    public func access(to address: String) throws -> SourceAccess { try admit(SourceAccess(address)) }

    /// Checks an existing access, and attaches these restrictions to it.
    ///
    /// - Throws: `RasterError` for a local file outside the roots.
    public func admit(_ access: SourceAccess) throws -> SourceAccess {
        var access = access
        access.fence = self
        if case .peer = access.way { return access }
        guard allows(access.address) else { throw RasterError(Self.refusal(access.address)) }
        return access
    }

    /// - Throws: `RasterError` for a CRS that names a file (`+nadgrids=/a.gsb`), which PROJ would open even
    ///   outside the roots.
    public func check(system text: String) throws {
        guard isSet, text.contains("../") || text.contains(/[=",@](\.|~)?\//) else { return }
        throw RasterError(
            "`crs` names a file, but this node restricts file access (work.scene_roots); if the file is a "
                + "datum grid, give its name without a path")
    }

    /// Returns the error message for a path outside the roots.
    package static func refusal(_ address: String) -> String {
        "cannot read \(address.onOneLine): it is outside this node's scene_roots; check the path, or add "
            + "its folder to the setting work.scene_roots"
    }

    /// Resolves a path like `realpath`, and a missing one from its nearest existing folder. Returns nil if
    /// that is impossible.
    private static func resolved(_ path: String) -> String? {
        var known = path[...]
        var rest = ""
        var links = 0
        while true {
            if let real = Waits.reading(path, { realpath(String(known), nil) }) {
                defer { free(real) }
                let folder = String(cString: real)
                return rest.isEmpty ? folder : (folder == "/" ? "" : folder) + rest
            }
            guard let slash = known.lastIndex(of: "/"), !known.hasSuffix("/.."), known != "/" else {
                return nil
            }
            // A dangling link is judged by its target, like any other link.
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

    /// Whether a GDAL virtual path is really remote. Some lead to local files, even through curl.
    private static func isAtServer(_ location: Location) -> Bool {
        if location.store != nil || location.httpURL != nil { return true }
        let path = location.path
        // `header_file` sends the lines of any file to the server.
        guard location.fileSystem == .webWithOptions,
            path.removingPercentEncoding?.lowercased().contains("header_file") == false
        else { return false }
        let fields = path.split(whereSeparator: { "?&".contains($0) }).filter { $0.hasPrefix("url=") }
        return fields.count == 1
            && fields[0].removingPercentEncoding?.firstMatch(of: compiled(/^url=(?i:https?):\/\//)) != nil
    }
}
