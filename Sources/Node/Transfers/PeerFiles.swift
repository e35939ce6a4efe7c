public import Cluster
import Threads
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

/// Downloads data from other nodes, and sends them calls. Downloads block until they are complete.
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

    /// Sends a call, and returns at once. `report` gets any progress and then one end. It must not block.
    ///
    /// - Returns: the function that abandons the call.
    func start<Answer>(
        _ call: PeerCall<Answer>, on node: NodeID, report: @escaping @Sendable (CallEvent) -> Void
    ) -> @Sendable () -> Void
}

/// News of a `PeerCall`.
package enum CallEvent: Sendable {
    case progress(PeerProgress)
    case ended(Result<[UInt8], BulkFailure>)
}

extension PeerFiles {
    /// Blocks until a node has answered, or until this thread's inquiry ends.
    ///
    /// - Parameter continues: gets the progress of a patient call, and returns whether to go on waiting.
    /// - Throws: `BulkFailure`; `InquiryFailure.cancelled`; an error if the answer cannot be decoded.
    package func call<Answer>(
        _ call: PeerCall<Answer>, on node: NodeID, continues: (PeerProgress) -> Bool = { _ in true }
    ) throws -> Answer {
        let latest = Monitor<CallEvent?>(nil)
        let abandon = start(call, on: node) { event in
            latest.change { if case .ended? = $0 {} else { $0 = event } }
        }
        defer { abandon() }
        while true {
            switch latest.waitUnlessStopped(for: { $0.take() }) {
            case .ended(let result): return try call.decode(result.get())
            case .progress(let progress) where continues(progress): continue
            case .progress, nil: throw InquiryFailure.cancelled
            }
        }
    }

    /// Waits for a node's answer without blocking a thread.
    package func answer<Answer>(to call: PeerCall<Answer>, from node: NodeID) async throws -> Answer {
        let result = await withCheckedContinuation { continuation in
            _ = start(call, on: node) {
                if case .ended(let result) = $0 { continuation.resume(returning: result) }
            }
        }
        return try call.decode(result.get())
    }

    /// Calls several nodes at once, and blocks until the awaited ones have answered or failed.
    ///
    /// - Parameter awaits: is asked after all calls have been sent, and may block.
    /// - Returns: the outcomes that are known by then.
    package func callAll<Answer>(
        _ nodes: [NodeID], awaits: (NodeID) -> Bool = { _ in true }, _ call: (NodeID) -> PeerCall<Answer>
    ) -> [NodeID: Result<Answer, any Error>] {
        let results = Monitor<[NodeID: Result<[UInt8], BulkFailure>]>([:])
        let started = nodes.map { node in
            let call = call(node)
            let abandon = start(call, on: node) { event in
                if case .ended(let result) = event { results.change { $0[node] = result } }
            }
            return (node: node, decode: call.decode, abandon: abandon)
        }
        defer { for call in started { call.abandon() } }
        let awaited = nodes.filter(awaits)
        let known = results.wait { results in awaited.allSatisfy { results[$0] != nil } ? results : nil }
        return started.reduce(into: [:]) { outcomes, call in
            outcomes[call.node] = known[call.node].map { result in Result { try call.decode(result.get()) } }
        }
    }
}

extension PeerFiles {
    /// Returns a range of an item, or less where the item ends.
    package func bytes(_ range: Range<Int>, of item: BulkRequest, from nodes: [NodeID]) throws -> [UInt8] {
        var bytes: [UInt8] = []
        // On the wire, a length of zero asks for the whole rest.
        guard !range.isEmpty else { return bytes }
        bytes.reserveCapacity(range.count)
        try copy(
            .part(of: item, from: range.lowerBound, count: range.count), from: nodes, limit: range.upperBound
        ) { bytes.append(contentsOf: $0) }
        return bytes
    }

    /// Downloads a small item into memory.
    package func bytes(_ request: BulkRequest, from node: NodeID, limit: Int) throws -> [UInt8] {
        var bytes: [UInt8] = []
        try copy(request, from: [node], limit: limit) { bytes.append(contentsOf: $0) }
        return bytes
    }
}
