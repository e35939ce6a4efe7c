package import Cluster
import Synchronization
import Wire

/// Thread-safe counters of a node's traffic and tasks since its start, for monitoring.
package final class NodeCounters: Sendable {
    package struct Traffic: Equatable, Sendable {
        package var messages = 0
        package var bytes = 0
    }

    package struct Counts: Equatable, Sendable {
        /// The traffic by the kind of frame or requested item.
        package var sent: [String: Traffic] = [:]
        package var received: [String: Traffic] = [:]
        /// The number of ended tasks by outcome.
        package var tasks: [String: Int] = [:]
        /// The number of task ranges stolen from this node, in jobs that it does not coordinate.
        package var stealsOut = 0
        /// The number of jobs whose outputs this node assembled.
        package var assemblies = 0
        /// The bytes of bulk transfers, including those that are still under way.
        package var bytesIn = 0
        package var bytesOut = 0
    }

    private let state = Mutex(Counts())

    package init() {}

    package var counts: Counts { state.withLock { $0 } }

    /// Counts an outgoing protocol frame.
    package func sent(_ frame: Frame, bytes: Int, by localID: NodeID) {
        state.withLock { counts in
            counts.sent[frame.kind, default: Traffic()].add(bytes)
            if case .job(let message) = frame, case .order(.grant) = message.body,
                message.term.node != localID
            {
                counts.stealsOut += 1
            }
        }
    }

    /// Counts an incoming protocol frame.
    package func received(_ frame: Frame, bytes: Int) {
        state.withLock { $0.received[frame.kind, default: Traffic()].add(bytes) }
    }

    /// Counts a completed upload to a peer.
    func sent(_ request: BulkRequest, bytes: Int) {
        state.withLock { $0.sent[request.kind, default: Traffic()].add(bytes) }
    }

    /// Counts a completed download from a peer.
    func received(_ request: BulkRequest, bytes: Int) {
        state.withLock { $0.received[request.kind, default: Traffic()].add(bytes) }
    }

    /// Counts one chunk of a bulk transfer.
    func moved(in received: Int = 0, out sent: Int = 0) {
        state.withLock { ($0.bytesIn, $0.bytesOut) = ($0.bytesIn + received, $0.bytesOut + sent) }
    }

    /// Counts the outcome of a task or an assembly.
    package func note(_ event: JobEvent) {
        let outcome: String
        switch event {
        case .finished: outcome = "finished"
        case .failed(_, _, _, .input): outcome = "input_missing"
        case .failed: outcome = "failed"
        case .foundNoRoom: outcome = "no_room"
        case .pulled(_, _, _, _, .held): outcome = "copied"
        case .assembled: return state.withLock { $0.assemblies += 1 }
        default: return
        }
        state.withLock { $0.tasks[outcome, default: 0] += 1 }
    }
}

extension NodeCounters.Traffic {
    fileprivate mutating func add(_ count: Int) {
        messages += 1
        bytes += count
    }
}

extension Frame {
    /// The label of the frame in metrics.
    var kind: String {
        switch self {
        case .hello, .dialling: "hello"
        case .packet: "packet"
        case .buckets, .entries: "members"
        case .keys: "keys"
        case .job: "job"
        case .jobTable: "headers"
        case .permits: "permits"
        case .names: "names"
        }
    }
}

extension BulkRequest {
    /// The label of the request in metrics.
    var kind: String {
        switch self {
        case .content: "content"
        case .result: "blob"
        case .manifest: "manifest"
        case .output: "output"
        case .sceneStatus, .sceneRange, .sceneFolder: "scene"
        case .question, .portTest, .cancel: "question"
        case .sample: "sample"
        case .instruction: "instruction"
        case .rest(let item, _), .part(let item, _, _), .patient(let item): item.kind
        }
    }
}
