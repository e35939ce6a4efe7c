import Cluster
import Wire

/// What came of something that was asked for, and what to ask for next. A link may break under it: the bytes
/// that came stay, and the same node or another holder is asked for the rest.
struct PartialCopy {
    private let request: BulkRequest
    private let limit: Int
    /// Bytes that were here before: of an item whose `rest` is wanted.
    let start: Int
    /// Where it ends when a part of an item is wanted; nil: at the item's end.
    private let end: Int?
    /// Bytes that are here, from the first on.
    private(set) var taken: Int
    /// Bytes in all, once a node has said so.
    private var total: Int?
    /// Bytes that the node under way sends although they are here: an older version begins at the start.
    private var repeated = 0
    /// Who sent some of them. Bytes that do not match their digest are then no single node's fault.
    private(set) var givers: [NodeID] = []

    /// - Parameter limit: the most bytes that there may be, those included that are here.
    init(_ request: BulkRequest, limit: Int) {
        self.limit = limit
        switch request {
        case .rest(let item, let offset): (self.request, start, end) = (item, offset, nil)
        case .part(let item, let offset, let count):
            (self.request, start, end) = (item, offset, offset + count)
        default: (self.request, start, end) = (request, 0, nil)
        }
        taken = start
    }

    /// Everything is here.
    var isWhole: Bool { taken == total }

    /// Whether it may be asked for again after a link broke: an instruction may have been obeyed, and an
    /// answer to a question may be another one by now.
    var canGoOn: Bool {
        switch request {
        case .instruction: false
        case .question: taken == 0
        default: true
        }
    }

    /// What to ask a node for.
    var next: BulkRequest {
        if let end { return .part(of: request, from: taken, count: end - taken) }
        guard taken > 0 else { return request }
        guard case .sceneRange(let path, let version, let offset, let count) = request else {
            return .rest(of: request, from: taken)
        }
        return .sceneRange(
            path: path, version: version, offset: offset + taken, count: (total ?? count) - taken)
    }

    /// A node answers `next`: so many bytes follow, from this offset of the item on.
    mutating func answered(_ length: Int, from offset: Int, by node: NodeID) throws(BulkFailure) {
        let begin = if case .sceneRange = request { taken } else { offset }
        // A node of an earlier version sends all that follows.
        let last = min(begin + length, end ?? .max)
        guard begin <= taken, last <= limit else { throw .tooLarge(node) }
        guard total == nil || total == last else {
            throw .refused(node, "it has \(last) bytes of it, but others have \(total ?? 0)")
        }
        (total, repeated) = (last, taken - begin)
    }

    /// The next bytes of the answer.
    ///
    /// - Returns: those that are new.
    mutating func received(
        _ bytes: UnsafeRawBufferPointer, from node: NodeID
    ) throws(BulkFailure) -> UnsafeRawBufferPointer {
        guard let total else { throw .tooLarge(node) }
        let room = total - (taken - repeated)
        guard bytes.count <= room || end != nil else { throw .tooLarge(node) }
        let bytes = UnsafeRawBufferPointer(rebasing: bytes.prefix(room))
        let known = min(repeated, bytes.count)
        repeated -= known
        guard known < bytes.count else { return UnsafeRawBufferPointer(start: nil, count: 0) }
        taken += bytes.count - known
        if !givers.contains(node) { givers.append(node) }
        return UnsafeRawBufferPointer(rebasing: bytes[known...])
    }
}
