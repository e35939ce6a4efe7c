import Cluster
import Wire

/// Tracks the progress of a resumable download from peers. If a connection breaks, the received bytes are
/// kept, and the rest is requested from the same node or another one.
struct ResumableDownload {
    private let request: BulkRequest
    private let limit: Int
    /// The offset at which the download starts.
    let start: Int
    /// The end offset of a range request, or nil to read to the end of the item.
    private let end: Int?
    /// The offset up to which bytes have been received.
    private(set) var position: Int
    /// The final offset, once a node has announced it.
    private var total: Int?
    /// The nodes that sent bytes. If there are several, a digest mismatch cannot be blamed on one.
    private(set) var senders: [NodeID] = []

    /// - Parameter limit: the maximum size, including the bytes before the start offset.
    init(_ request: BulkRequest, limit: Int) {
        self.limit = limit
        switch request {
        case .rest(let item, let offset):
            self.request = item
            start = offset
            end = nil
        case .part(let item, let offset, let count):
            self.request = item
            start = offset
            end = offset + count
        default:
            self.request = request
            start = 0
            end = nil
        }
        position = start
    }

    var isComplete: Bool { position == total }

    /// The request for the remaining bytes.
    var next: BulkRequest {
        if let end { return .part(of: request, from: position, count: end - position) }
        guard position > 0 else { return request }
        guard case .sceneRange(let path, let version, let offset, let count) = request else {
            return .rest(of: request, from: position)
        }
        return .sceneRange(
            path: path, version: version, offset: offset + position, count: (total ?? count) - position)
    }

    /// Handles the header of a response.
    mutating func answered(_ reply: BulkReply, by node: NodeID) throws(BulkFailure) {
        switch reply {
        case .follows(let length): try answered(length, from: 0, by: node)
        case .restFollows(let length, let offset): try answered(length, from: offset, by: node)
        case .absent: throw .absent(node)
        case .refused(let reason): throw .refused(node, reason)
        default: throw .refused(node, "its reply does not match the request")
        }
    }

    /// Handles a header that announces `length` bytes from `offset`.
    mutating func answered(_ length: Int, from offset: Int, by node: NodeID) throws(BulkFailure) {
        let begin = if case .sceneRange = request { position } else { offset }
        let last = begin + length
        guard begin <= position, last <= min(limit, end ?? .max) else { throw .tooLarge(node) }
        // A node answers from the start if the offset is beyond the end of its copy.
        guard begin == position else { throw .refused(node, "its copy has fewer than \(position) bytes") }
        guard total == nil || total == last else {
            throw .refused(node, "its copy has \(last) bytes, but other copies have \(total ?? 0)")
        }
        total = last
    }

    /// Handles a chunk of the response with `count` bytes.
    mutating func received(_ count: Int, from node: NodeID) throws(BulkFailure) {
        guard let total, count <= total - position else { throw .tooLarge(node) }
        position += count
        if count > 0, !senders.contains(node) { senders.append(node) }
    }
}
