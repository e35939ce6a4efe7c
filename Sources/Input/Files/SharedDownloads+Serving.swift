import Blobs
import HTTP
import Threads

// This extension serves the downloads of this process to other nodes.

extension SharedDownloads {
    /// Says that this process is still downloading the bytes that a node has asked for.
    package struct Pending: Error {
        /// Calls a function when one of the requests for these bytes has ended.
        package let whenOver: @Sendable (@escaping @Sendable () -> Void) -> Void
    }

    /// Returns bytes from the cache on disk, or nil if some are missing or damaged.
    ///
    /// - Throws: `Pending`.
    package static func cachedBytes(_ bytes: Range<Int>, of address: String, version: UInt64) throws
        -> [UInt8]?
    {
        guard bytes.count <= Download.maxRequest else { return nil }
        // A request is checked first, because its bytes are in the cache by the time that it ends.
        let request = Downloads.existing(at: address)?.endOfRequest(for: bytes)
        var pieces = PieceMap()
        for piece in Downloads.folder?.pieces(of: address) ?? [] where number(of: piece.version) == version {
            pieces.add(DownloadedPiece(piece))
        }
        if pieces.missing(bytes).isEmpty, let data = read(bytes, from: pieces) { return data }
        // Others must not wait for a node that is cut off from the server.
        if let request, !HostOutages.shared.isSilent(SourceAccess.server(of: address)) {
            throw Pending { _ = request.observe($0) }
        }
        return nil
    }

    private static func read(_ bytes: Range<Int>, from pieces: PieceMap) -> [UInt8]? {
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
