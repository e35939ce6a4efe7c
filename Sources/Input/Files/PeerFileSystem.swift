import CGDAL
import CKernels
import Foundation
import Synchronization

// GDAL's side of /vsipeer: callbacks that turn its paths and positions into questions to the source. GDAL
// keeps a handler for the life of the process, so the handler is installed once and the source behind it can
// change.

/// The GDAL file system `/vsipeer/<node>/<path>`, read-only: `/vsipeer/5f1c…/data/sentinel/B04.jp2` is
/// `/data/sentinel/B04.jp2` on that node.
public enum PeerFileSystem {
    private static let prefix = PeerAddress.prefix

    private struct Services {
        var last: UInt64 = 0
        /// Those that know all nodes, by their number; the newest answers.
        var forAll: [(number: UInt64, service: any PeerFileSource)] = []
        var forOne: [String: any PeerFileSource] = [:]
    }

    private static let services = Mutex(Services())

    /// `5f1c…@3` asks the source with that number, `5f1c…` the newest.
    private static func service(for node: String) -> (any PeerFileSource)? {
        services.withLock { services in
            if let one = services.forOne[node] { return one }
            guard let mark = node.lastIndex(of: "@") else { return services.forAll.last?.service }
            let number = UInt64(node[node.index(after: mark)...])
            return services.forAll.first { $0.number == number }?.service
        }
    }

    /// Lets GDAL read peers' files from a source that knows all nodes, until `end`.
    ///
    /// - Returns: the source's number: several nodes of one process each read through their own, by paths
    ///   such as `/vsipeer/5f1c…@3/data/B04.jp2`.
    public static func begin(_ source: any PeerFileSource) -> UInt64 {
        GDALRuntime.start()
        _ = installed
        return services.withLock { services in
            services.last += 1
            services.forAll.append((services.last, source))
            return services.last
        }
    }

    /// The source that got this number from `begin` is asked no more.
    public static func end(_ number: UInt64) {
        services.withLock { $0.forAll.removeAll { $0.number == number } }
    }

    /// Lets GDAL read the files of one node from this source; nil ends it.
    ///
    /// - Parameter node: the only node that the source knows.
    public static func use(
        _ source: (any PeerFileSource)?, onlyFor node: String
    ) {
        GDALRuntime.start()
        _ = installed
        services.withLock { $0.forOne[node] = source }
    }

    /// The path under which GDAL finds a peer's file.
    ///
    /// - Parameters:
    ///   - node: the owner's id.
    ///   - path: absolute, on the owner.
    public static func address(node: String, path: String) -> String { prefix + node + path }

    /// Node and path of an address, which GDAL hands over without its prefix; nil if it names neither.
    static func parts(_ name: UnsafePointer<CChar>?) -> (node: String, path: String)? {
        guard let name else { return nil }
        let rest = String(cString: name)
        guard let slash = rest.firstIndex(of: "/"), slash > rest.startIndex else { return nil }
        var path = rest[slash...]
        while path.count > 1, path.hasSuffix("/") { path = path.dropLast() }
        return (String(rest[..<slash]), String(path))
    }

    private static let installed: Void = PluginFile.install(prefix) { callbacks in
        callbacks.stat = { _, name, buffer, _ in PeerFileSystem.stat(name, buffer) }
        callbacks.read_dir = { _, name, _ in PeerFileSystem.list(name) }
        callbacks.open = { _, name, access in PeerFileSystem.open(name, access) }
    }

    // MARK: GDAL calls

    private static func stat(_ name: UnsafePointer<CChar>?, _ buffer: OpaquePointer?) -> Int32 {
        guard let buffer, let status = found(name) else { return -1 }
        arb_fill_file_status(
            UnsafeMutableRawPointer(buffer), status.isFolder ? 1 : 0, Int64(status.size),
            Int64(status.modified / 1_000_000_000),
            Int64(status.modified % 1_000_000_000))
        return 0
    }

    private static func list(_ name: UnsafePointer<CChar>?) -> UnsafeMutablePointer<
        UnsafeMutablePointer<CChar>?
    >? {
        guard let (node, path) = parts(name), let service = service(for: node) else { return nil }
        do {
            var names: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?
            for entry in try service.list(node: PeerAddress.node(node), path: path) {
                names = CSLAddString(names, entry)
            }
            return names
        } catch {
            PluginFile.say(error)
            return nil
        }
    }

    private static func open(_ name: UnsafePointer<CChar>?, _ access: UnsafePointer<CChar>?)
        -> UnsafeMutableRawPointer?
    {
        guard let access, let (node, path) = parts(name), let service = service(for: node) else { return nil }
        guard !String(cString: access).contains(where: { "wa+".contains($0) }) else {
            PluginFile.say(
                RasterError(
                    "cannot write \(path.onOneLine) on node \(node): files of other nodes are read-only"))
            return nil
        }
        guard let status = found(name), !status.isFolder else { return nil }
        let peer = PeerFetch(source: service, node: PeerAddress.node(node), path: path, status: status)
        return ServerFileSystem.reader(
            of: RemoteFile(address(node: node, path: path), from: peer), peer.facts
        ).handle
    }

    /// Returns the present version of a peer's file. Returns nil for other paths, and after a failure, which
    /// the reader of the file will meet and report.
    static func file(at address: String) -> RemoteFile? {
        guard address.hasPrefix(prefix), let (node, path) = parts(String(address.dropFirst(prefix.count))),
            let source = service(for: node),
            let status = try? source.status(node: PeerAddress.node(node), path: path)
        else { return nil }
        return RemoteFile(
            address, from: PeerFetch(source: source, node: PeerAddress.node(node), path: path, status: status)
        )
    }

    private static func found(_ name: UnsafePointer<CChar>?) -> PeerFileStatus? {
        guard let (node, path) = parts(name), let service = service(for: node) else { return nil }
        do {
            return try service.status(node: PeerAddress.node(node), path: path)
        } catch {
            PluginFile.say(error)
            return nil
        }
    }
}
