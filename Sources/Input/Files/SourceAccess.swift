public import Foundation
import Mosaic
import Threads

/// A node whose disk others read through `PeerFileSystem`.
public struct PeerDisk: Codable, Hashable, Sendable {
    /// Its id.
    public var node: String
    /// The number under which `PeerFileSystem.begin` knows who fetches the files; it means something in one
    /// process only. nil: the newest.
    public var source: UInt64?

    public init(node: String, source: UInt64? = nil) { (self.node, self.source) = (node, source) }
}

/// How this process reads a file now. The address is the file's own, which keys, plans and messages have;
/// the path is what GDAL opens, and nothing else sees it.
public struct SourceAccess: Codable, Hashable, Sendable {
    /// Where the bytes come from.
    public enum Way: Codable, Hashable, Sendable {
        /// The address as it stands: this machine's disk, or a server that is open to all.
        case direct
        /// The same path on another node's disk.
        case peer(PeerDisk)
        /// A server, at this path with a signature.
        case signed(String)
    }

    public var address: String
    public var way: Way
    /// GDAL's options for this file alone, such as the keys of a bucket. They hold on
    /// the reading thread, and only while it reads the file.
    public var options: [String: String]
    /// Header fields for the file's server, and for no other but `fieldHosts`.
    public var fields: [String: String] = [:]
    /// Further servers that get the fields when a redirect leads there.
    public var fieldHosts: [String] = []
    /// When the server stops taking it; nil: not known to end.
    public var end: Date?
    /// What to do when the server refuses it, as the end of a sentence: who made it knows what opens it.
    public var remedy: String?
    /// What the file may lead to on this machine's disk.
    package var fence = SceneFence()

    public init(
        _ address: String, by way: Way = .direct, options: [String: String] = [:], end: Date? = nil
    ) {
        self.address = address
        self.way = way
        self.options = options
        self.end = end
    }

    /// The one that this thread is reading with.
    @TaskLocal static var current: SourceAccess?

    /// Another access is better made now: a block takes some seconds, and clocks differ.
    public var isEnding: Bool { end.map { $0.timeIntervalSinceNow < 60 } ?? false }

    /// What GDAL opens.
    package var path: String {
        switch way {
        case .direct: return ServerPath.served(address)
        case .signed(let path): return ServerPath.served(path)
        case .peer(let disk):
            let holder = disk.source.map { "\(disk.node)@\($0)" } ?? disk.node
            if let part = SubdatasetName(address) {
                return PeerAddress.reaching(part.file, on: holder).map(part.moved) ?? address
            }
            return PeerAddress.reaching(address, on: holder) ?? address
        }
    }

    /// The same way to another address. `change` gets it with the signature, too.
    public func moved(_ change: (String) -> String) -> SourceAccess {
        var moved = self
        moved.address = change(address)
        if case .signed(let path) = way { moved.way = .signed(change(path)) }
        return moved
    }

    /// That of the whole file, for one of its rasters.
    public var ofFile: SourceAccess { moved { SubdatasetName($0)?.file ?? $0 } }

    /// As a `ReadWatch` names it.
    package var watched: ReadWatch.File { ReadWatch.File(address: address, path: path) }

    /// Runs `body`, in which GDAL reads the file, with the file's options.
    package func use<T>(_ body: () throws -> T) rethrows -> T {
        try Waits.reading(sourceName) {
            try ReadWatch.reading(watched) {
                try Self.$current.withValue(self) { try GDALRuntime.with(options[...], body) }
            }
        }
    }
}
