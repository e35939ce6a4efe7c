import Blobs
import Synchronization
import Threads

/// The first part of a byte range of a file on a server, and where it comes from.
public enum DownloadPart: Sendable {
    /// This process has to request the part from the server.
    case atServer(Range<Int>)
    /// Another node has sent these bytes.
    case received([UInt8])
    /// Another node is still downloading the part.
    case pending(Range<Int>)
}

/// Fetches the parts of files on servers that other nodes have downloaded. Calls block, and come from several
/// threads.
public protocol DownloadPeers: AnyObject, Sendable {
    /// Returns the first part of `bytes`, which is not empty. After any failure, that is a part at the
    /// server.
    ///
    /// - Parameters:
    ///   - version: identifies the address and the version of the file.
    ///   - waits: whether to wait for a part that is pending.
    func firstPart(of bytes: Range<Int>, in address: String, version: UInt64, waits: Bool) -> DownloadPart
}

/// Lets the nodes that work on a job download each byte from a server once (Servers.md, Downloads in a
/// cluster).
public enum SharedDownloads {
    private struct Entry { weak var peers: (any DownloadPeers)? }

    /// Tasks add a dropped file again when they open it.
    private static let maxFiles = 50_000
    /// The jobs that read each file.
    private static let entries = SharedCache<String, [Entry]>(limit: maxFiles)
    /// The files of which this process has received damaged bytes, which other nodes may have too.
    private static let excluded = SharedCache<String, Bool>(limit: maxFiles)

    /// Returns whether a file can have this range. Sums of such ranges cannot overflow.
    package static func isValid(_ bytes: Range<Int>) -> Bool {
        !bytes.isEmpty && bytes.lowerBound >= 0 && bytes.upperBound <= 1 << 44
    }

    /// Makes the readers of a file use its server alone.
    static func exclude(_ address: String) { excluded[address] = true }

    /// Makes the readers of a file ask `peers` before its server, for as long as that object exists.
    package static func share(_ address: String, with peers: any DownloadPeers) {
        entries.withLock { entries in
            let others = (entries[address] ?? []).filter { $0.peers != nil && $0.peers !== peers }
            entries[address] = [Entry(peers: peers)] + others
        }
    }

    /// Returns the first part of `bytes` that comes from one place.
    static func firstPart(
        of bytes: Range<Int>, in file: RemoteFile, _ metadata: RemoteFile.FileMetadata, waits: Bool
    ) -> DownloadPart {
        guard entries.withLock({ $0.count > 0 }) else { return .atServer(bytes) }
        guard let version = version(of: file.address, metadata) else { return .atServer(bytes) }
        return firstPart(of: bytes, in: file.address, version: version, waits: waits)
    }

    /// Asks the `DownloadPeers` of a file, if it has any.
    package static func firstPart(of bytes: Range<Int>, in address: String, version: UInt64, waits: Bool)
        -> DownloadPart
    {
        guard let peers = entries[address]?.compactMap(\.peers).first, excluded[address] == nil else {
            return .atServer(bytes)
        }
        return peers.firstPart(of: bytes, in: address, version: version, waits: waits)
    }

    /// Returns nil if the server reports no version, since two nodes could then read different files.
    static func version(of address: String, _ metadata: RemoteFile.FileMetadata) -> UInt64? {
        metadata.version.flatMap { number(of: DownloadFolder.name(of: address, version: $0)) }
    }

    /// Shortens the name of a version in the cache to the number that nodes exchange.
    static func number(of cacheName: String) -> UInt64? { UInt64(cacheName.prefix(16), radix: 16) }
}
