import Basics
public import Foundation
import Synchronization
import Threads

/// A node whose disk others read through `PeerFileSystem`.
public struct PeerDisk: Codable, Hashable, Sendable {
    /// The id of the node.
    public var node: String
    /// The number of the `PeerFileSource` to use, from `PeerFileSystem.begin`, or nil for the newest. It is
    /// valid in one process only.
    public var source: UInt64?

    public init(node: String, source: UInt64? = nil) {
        self.node = node
        self.source = source
    }
}

/// Describes how this process reads a file: locally, from another node, or by a signed URL. `address` is the
/// stable name in task keys, plans and messages. `path` is only for GDAL to open.
public struct SourceAccess: Codable, Hashable, Sendable {
    /// Where the bytes come from.
    public enum AccessRoute: Codable, Hashable, Sendable {
        /// The file is opened at its address, on the local disk or a public server.
        case direct
        /// The file is read at the same path on another node's disk.
        case peer(PeerDisk)
        /// The file is read from this signed URL.
        case signed(String)
    }

    public var address: String
    public var way: AccessRoute
    /// GDAL's options for this file alone, such as the keys of a bucket. They hold on
    /// the reading thread, and only while it reads the file.
    public var options: [String: String]
    /// HTTP headers that are sent only to the file's server and to `fieldHosts`.
    public var fields: [String: String] = [:]
    /// Additional hosts that receive the headers in `fields` if a redirect leads to them.
    public var fieldHosts: [String] = []
    /// When the signature or the credentials expire, if that is known.
    public var end: Date?
    /// The advice for the error message if the server denies access.
    public var remedy: String?
    /// The local folders (scene roots) that this file, and the files that it refers to, must be in.
    package var fence = SceneFence()

    public init(
        _ address: String, by way: AccessRoute = .direct, options: [String: String] = [:], end: Date? = nil
    ) {
        self.address = address
        self.way = Location(address).fileSystem == .job ? .peer(PeerDisk(node: Location.resultNode)) : way
        self.options = options
        self.end = end
    }

    /// The access that the current thread is reading with.
    @TaskLocal static var current: SourceAccess?

    /// Whether it expires within a minute and should be renewed. A block takes seconds, and clocks differ.
    public var isExpiring: Bool { end.map { $0.timeIntervalSinceNow < 60 } ?? false }

    /// The path that GDAL opens.
    package var path: String {
        switch way {
        case .direct: return Location.cachedPath(of: address)
        case .signed(let path): return Location.cachedPath(of: path)
        case .peer(let disk):
            let provider = disk.source.map { "\(disk.node)@\($0)" } ?? disk.node
            guard let path = Location(fileOf: address).onPeer(provider)?.path else { return address }
            return SubdatasetName(address)?.moved(to: path) ?? path
        }
    }

    /// Returns this access for another address. `change` is applied to the signed URL, too.
    public func moved(_ change: (String) -> String) -> SourceAccess {
        var moved = self
        moved.address = change(address)
        if case .signed(let path) = way { moved.way = .signed(change(path)) }
        return moved
    }

    /// The access to the containing file, if this one is for a subdataset.
    public var containingFile: SourceAccess { moved { SubdatasetName($0)?.file ?? $0 } }

    /// The file as a `ReadWatch` records it.
    package var watched: ReadWatch.File { ReadWatch.File(address: address, path: path) }

    private static let observer = Mutex<(@Sendable (String, Bool) -> Void)?>(nil)

    /// Sets the function that learns when any thread begins and ends to decode a file.
    package static func observe(_ report: @escaping @Sendable (_ address: String, _ isOpen: Bool) -> Void) {
        observer.withLock { $0 = report }
    }

    /// Runs `body`, in which GDAL reads the file, with the file's options.
    ///
    /// - Parameter decodes: is false if `body` only downloads bytes.
    package func use<T>(decodes: Bool = true, _ body: () throws -> T) rethrows -> T {
        let observer = decodes ? Self.observer.withLock { $0 } : nil
        observer?(address, true)
        defer { observer?(address, false) }
        return try Waits.reading(sourceName) {
            try ReadWatch.reading(watched) {
                try Self.$current.withValue(self) { try GDALRuntime.with(options[...], body) }
            }
        }
    }
}
