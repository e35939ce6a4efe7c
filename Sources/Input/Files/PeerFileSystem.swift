import Basics
import CGDAL
import CKernels
import Foundation
import Synchronization

/// A read-only GDAL virtual file system for files on other nodes: `/vsipeer/5f1c…/data/B04.jp2` is
/// `/data/B04.jp2` on node `5f1c…`. GDAL keeps a handler for the life of the process, so the handler is
/// installed once and forwards to a replaceable `PeerFileSource`.
public enum PeerFileSystem {
    private static let prefix = Location.FileSystem.peer.prefix

    private struct Services {
        var lastNumber: UInt64 = 0
        /// The sources that can reach every node, with their registration numbers. The newest is the default.
        var forAllNodes: [(number: UInt64, service: any PeerFileSource)] = []
        var byNode: [String: any PeerFileSource] = [:]
    }

    private static let services = Mutex(Services())

    /// Returns source number 3 for the node name `5f1c…@3`, and the newest source for a plain `5f1c…`.
    private static func service(for node: String) -> (any PeerFileSource)? {
        services.withLock { services in
            if let one = services.byNode[node] { return one }
            guard let mark = node.lastIndex(of: "@") else { return services.forAllNodes.last?.service }
            let number = UInt64(node[node.index(after: mark)...])
            return services.forAllNodes.first { $0.number == number }?.service
        }
    }

    /// Registers a source that can reach every node, until `end` is called.
    ///
    /// - Returns: the source's number: several nodes of one process each read through their own, by paths
    ///   such as `/vsipeer/5f1c…@3/data/B04.jp2`.
    public static func begin(_ source: any PeerFileSource) -> UInt64 {
        GDALRuntime.start()
        _ = installed
        return services.withLock { services in
            services.lastNumber += 1
            services.forAllNodes.append((services.lastNumber, source))
            return services.lastNumber
        }
    }

    /// Unregisters the source that got this number from `begin`.
    public static func end(_ number: UInt64) {
        services.withLock { $0.forAllNodes.removeAll { $0.number == number } }
    }

    /// Lets GDAL read the files of one node from this source; nil ends it.
    ///
    /// - Parameter node: the only node that the source knows.
    public static func use(
        _ source: (any PeerFileSource)?, onlyFor node: String
    ) {
        GDALRuntime.start()
        _ = installed
        services.withLock { $0.byNode[node] = source }
    }

    /// The path under which GDAL finds a peer's file.
    ///
    /// - Parameters:
    ///   - node: the id of the node that provides the file.
    ///   - path: the absolute path on that node.
    public static func address(node: String, path: String) -> String { prefix + node + path }

    /// Splits a path, which GDAL passes without its prefix, into node and file path. Returns nil if invalid.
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
        guard let buffer, let status = peerStatus(name) else { return -1 }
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
            return StringList.copy(try service.list(node: Location.nodeID(in: node), path: path))
        } catch {
            PluginFile.report(error)
            return nil
        }
    }

    private static func open(_ name: UnsafePointer<CChar>?, _ access: UnsafePointer<CChar>?)
        -> UnsafeMutableRawPointer?
    {
        guard let access, let (node, path) = parts(name), let service = service(for: node) else { return nil }
        guard !String(cString: access).contains(where: { "wa+".contains($0) }) else {
            PluginFile.report(
                RasterError(
                    "cannot write \(path.onOneLine) on node \(node): files of other nodes are read-only"))
            return nil
        }
        guard let status = peerStatus(name), !status.isFolder else { return nil }
        let peer = PeerFetch(source: service, node: Location.nodeID(in: node), path: path, status: status)
        return ServerFileSystem.reader(
            of: RemoteFile(address(node: node, path: path), from: peer), peer.metadata
        ).handle
    }

    /// Returns the present version of a peer's file. Returns nil for other paths, and after a failure, which
    /// the reader of the file will meet and report.
    static func file(at address: String) -> RemoteFile? {
        guard address.hasPrefix(prefix), let (node, path) = parts(String(address.dropFirst(prefix.count))),
            let source = service(for: node),
            let status = try? source.status(node: Location.nodeID(in: node), path: path)
        else { return nil }
        return RemoteFile(
            address,
            from: PeerFetch(source: source, node: Location.nodeID(in: node), path: path, status: status)
        )
    }

    private static func peerStatus(_ name: UnsafePointer<CChar>?) -> PeerFileStatus? {
        guard let (node, path) = parts(name), let service = service(for: node) else { return nil }
        do {
            return try service.status(node: Location.nodeID(in: node), path: path)
        } catch {
            PluginFile.report(error)
            return nil
        }
    }
}
