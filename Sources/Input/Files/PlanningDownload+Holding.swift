import Basics
import Blobs

// This extension lists and serves the downloads on the node that has planned with them.

extension PlanningDownload {
    /// Less than this many bytes, or this fraction of a file, are a header or an overview, and not listed.
    private static let minBytes = 128 << 10
    private static let minFraction = 0.02
    /// A file that was read in more pieces is being read by tasks.
    private static let maxRanges = 64

    /// Returns what this process has downloaded of these files since it last checked their versions.
    public static func all(of addresses: some Sequence<String>) -> [PlanningDownload] {
        Set(addresses.map(ServerFile.container)).sorted().compactMap { address in
            let file = RemoteFile(Location.cachedPath(of: address), nil)
            guard Location(file.path).isCached else { return nil }
            guard let (metadata, bytes) = Downloads.existing(file)?.received,
                let version = version(of: file, metadata)
            else { return nil }
            let download = PlanningDownload(
                address: file.address, version: version, ranges: Array(bytes.ranges))
            let isLarge = download.bytes >= max(minBytes, Int(Double(metadata.size) * minFraction))
            return isLarge && download.ranges.count <= maxRanges ? download : nil
        }
    }

    /// Returns bytes from the cache on disk, or nil if some are missing or damaged.
    public static func cachedBytes(_ bytes: Range<Int>, of address: String, version: UInt64) -> [UInt8]? {
        guard bytes.count <= Download.maxRequest else { return nil }
        var pieces = PieceMap()
        for piece in Downloads.folder?.pieces(of: address) ?? [] where number(of: piece.version) == version {
            pieces.add(DownloadedPiece(piece))
        }
        var result = [UInt8](repeating: 0, count: bytes.count)
        var position = bytes.lowerBound
        while position < bytes.upperBound {
            guard let piece = pieces.piece(at: position) else { return nil }
            let end = min(piece.bytes.upperBound, bytes.upperBound)
            let isRead = result[position - bytes.lowerBound..<end - bytes.lowerBound].withUnsafeMutableBytes {
                piece.read(into: $0, at: position)
            }
            guard isRead else { return nil }
            position = end
        }
        return result
    }
}
