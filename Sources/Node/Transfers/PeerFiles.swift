public import Cluster
package import Wire

/// The reason why a download from another node failed.
public enum BulkFailure: Error, Equatable, CustomStringConvertible {
    /// The node cannot be reached, or the connection broke during the transfer.
    case unreachable(NodeID)
    /// The node is alive, but neither it nor this node can dial the other.
    case notConnected(NodeID)
    /// The node does not have the requested item.
    case absent(NodeID)
    /// The item exceeds the size limit.
    case tooLarge(NodeID)
    /// The node refused the request for the given reason.
    case refused(NodeID, String)

    public var description: String {
        switch self {
        case .unreachable(let node): "node \(node) cannot be reached"
        case .notConnected(let node): "there is no connection to node \(node); `arbutus members` says why"
        case .absent(let node): "node \(node) does not have it"
        case .tooLarge(let node): "node \(node) sent too much data"
        case .refused(let node, let reason): "node \(node) refused: \(reason)"
        }
    }
}

/// Downloads data from other nodes. Calls block until the transfer is complete.
package protocol PeerFiles: Sendable {
    /// Hands the bytes that were asked for to `take`, piece by piece and in order. When a link breaks, the
    /// same node or the next one is asked for the rest.
    ///
    /// - Parameters:
    ///   - nodes: the nodes to try, at least one.
    ///   - limit: the maximum size in bytes.
    /// - Returns: the nodes that sent data.
    /// - Throws: `BulkFailure`, and what `take` throws.
    @discardableResult
    func copy(
        _ request: BulkRequest, from nodes: [NodeID], limit: Int,
        take: (UnsafeRawBufferPointer) throws -> Void
    ) throws -> [NodeID]

    /// Sends a metadata request, whose response has no body.
    ///
    /// - Throws: `BulkFailure` when the node cannot be reached.
    func reply(_ request: BulkRequest, from node: NodeID) throws -> BulkReply
}

extension PeerFiles {
    /// Returns a range of an item, or less where the item ends.
    package func bytes(_ range: Range<Int>, of item: BulkRequest, from nodes: [NodeID]) throws -> [UInt8] {
        var bytes: [UInt8] = []
        try read(range, of: item, from: nodes, into: &bytes)
        return bytes
    }

    /// Replaces the contents of a buffer with that range.
    func read(_ range: Range<Int>, of item: BulkRequest, from nodes: [NodeID], into buffer: inout [UInt8])
        throws
    {
        buffer.removeAll(keepingCapacity: true)
        // On the wire, a length of zero asks for the whole rest.
        guard !range.isEmpty else { return }
        buffer.reserveCapacity(range.count)
        try copy(
            .part(of: item, from: range.lowerBound, count: range.count), from: nodes, limit: range.upperBound
        ) { buffer.append(contentsOf: $0) }
    }

    /// Downloads a small item into memory.
    package func bytes(_ request: BulkRequest, from node: NodeID, limit: Int) throws -> [UInt8] {
        var bytes: [UInt8] = []
        try copy(request, from: [node], limit: limit) { bytes.append(contentsOf: $0) }
        return bytes
    }
}
