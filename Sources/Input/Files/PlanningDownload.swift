/// The parts of a file on a server that a node has downloaded to plan a job. Tasks on other nodes fetch them
/// from that node (Servers.md, Downloads in a cluster).
public struct PlanningDownload: Codable, Hashable, Sendable {
    /// Identifies the address and the version of the file.
    public let version: UInt64
    /// The byte ranges, ascending.
    public let ranges: [Range<Int>]

    /// The size of all parts.
    public var bytes: Int { ranges.reduce(0) { $0 + $1.count } }

    /// Whether the ranges are such that a file can have them.
    public var isValid: Bool { ranges.count <= Self.maxRanges && ranges.allSatisfy(SharedDownloads.isValid) }

    /// Less than this many bytes, or this fraction of a file, are a header or an overview, and not listed.
    private static let minBytes = 128 << 10
    private static let minFraction = 0.02
    /// A file that was read in more pieces is being read by tasks.
    private static let maxRanges = 64

    /// Returns what this process has downloaded of these files since it last checked their versions.
    public static func all(of addresses: some Sequence<String>) -> [PlanningDownload] {
        Set(addresses.map(ServerFile.container)).compactMap { address in
            guard let (metadata, bytes) = Downloads.existing(at: address)?.received,
                let version = SharedDownloads.version(of: address, metadata)
            else { return nil }
            let download = PlanningDownload(version: version, ranges: Array(bytes.ranges))
            let isLarge = download.bytes >= max(minBytes, Int(Double(metadata.size) * minFraction))
            return isLarge && download.ranges.count <= maxRanges ? download : nil
        }
    }
}
