import Foundation
import Synchronization

/// The parts of a file on a server that a node has downloaded to plan a job. Tasks on other nodes fetch them
/// from that node, so that the server sends them once (Servers.md, Samples of the planning).
public struct PlanningDownload: Codable, Hashable, Sendable {
    /// Asks a node for the bytes that `cachedBytes` returns there.
    public typealias Fetch =
        @Sendable (_ node: UInt64, _ address: String, _ version: UInt64, _ bytes: Range<Int>) throws ->
        [UInt8]

    /// The node that has the bytes in its cache.
    public var node: UInt64 = 0
    /// The address of the file.
    public let address: String
    /// Identifies the address and the version of the file.
    let version: UInt64
    let ranges: [Range<Int>]

    /// The size of all parts.
    public var bytes: Int { ranges.reduce(0) { $0 + $1.count } }

    /// The table of the downloads of other nodes is cleared at this size.
    private static let maxKnown = 50_000
    private static let known = Mutex<[UInt64: [(download: PlanningDownload, fetch: Fetch)]]>([:])

    /// Makes the readers in this process fetch these parts from their nodes.
    public static func use(_ downloads: [PlanningDownload], by fetch: @escaping Fetch) {
        known.withLock { known in
            if known.count >= maxKnown { known = [:] }
            for (version, downloads) in Dictionary(grouping: downloads, by: \.version) {
                known[version] = downloads.map { ($0, fetch) }
            }
        }
    }

    /// Divides a request for `bytes` between other nodes and the file's server.
    ///
    /// - Returns: the first part of `bytes` that comes from one place, and its data if a node has sent it.
    static func firstPart(of bytes: Range<Int>, in file: RemoteFile, _ metadata: RemoteFile.FileMetadata) -> (
        bytes: Range<Int>, data: Data?
    ) {
        guard known.withLock({ !$0.isEmpty }), let version = version(of: file, metadata) else {
            return (bytes, nil)
        }
        var end = bytes.upperBound
        for (download, fetch) in known.withLock({ $0[version] ?? [] }) {
            guard let part = download.ranges.first(where: bytes.overlaps)?.clamped(to: bytes) else {
                continue
            }
            guard part.lowerBound == bytes.lowerBound else {
                end = min(end, part.lowerBound)
                continue
            }
            if let data = try? fetch(download.node, file.address, version, part), data.count == part.count {
                return (part, Data(data))
            }
            // The server has the same bytes, so a node that fails once is not waited for again.
            known.withLock { known in
                for version in known.keys { known[version]?.removeAll { $0.download.node == download.node } }
            }
        }
        return (bytes.lowerBound..<end, nil)
    }

    /// Returns nil if the server reports no version, since two nodes could then read different files.
    static func version(of file: RemoteFile, _ metadata: RemoteFile.FileMetadata) -> UInt64? {
        metadata.version.flatMap { number(of: file.cacheName(ofVersion: $0)) }
    }

    /// Shortens the name of a version in the cache to the number that nodes exchange.
    static func number(of cacheName: String) -> UInt64? { UInt64(cacheName.prefix(16), radix: 16) }
}
