import Basics
import Foundation
import Platform

/// Fetches byte ranges of one version of a file from another node of the cluster.
struct PeerFetch: Sendable {
    /// A node sends at most this many bytes for one request.
    private static let maxBytes = 4 << 20
    /// The page faults of a new buffer cost more than decrypting its bytes.
    private static let buffers = BufferPool(limit: DownloadedPiece.limit)

    let source: any PeerFileSource
    let node: String
    let path: String
    let status: PeerFileStatus

    /// Returns at most the first 4 MiB of the range.
    func range(_ bytes: Range<Int>) throws(RasterError) -> RemoteFile.RangeResponse {
        let wanted = bytes.clamped(to: 0..<status.size).prefix(Self.maxBytes)
        let memory = Self.buffers.plane(UInt8.self, count: wanted.count)
        let read = Result {
            try source.read(
                node: node, path: path, version: status.version, offset: wanted.lowerBound,
                into: .init(start: memory, count: wanted.count))
        }
        let data = Data(
            bytesNoCopy: memory, count: wanted.count,
            deallocator: .custom { start, _ in
                Self.buffers.recycle(start.assumingMemoryBound(to: UInt8.self), count: wanted.count)
            })
        let count = try read.mapError { RasterError($0) }.get()
        guard count == wanted.count else {
            throw RasterError(
                "cannot read \(path.onOneLine) of node \(node): it sent \(count) of \(wanted.count) bytes, "
                    + "because the file was truncated meanwhile; start the job again", file: path.onOneLine)
        }
        return RemoteFile.RangeResponse(metadata: metadata, offset: wanted.lowerBound, data: data)
    }

    var metadata: RemoteFile.FileMetadata {
        RemoteFile.FileMetadata(size: status.size, modified: status.modified)
    }
}
