import Blobs
import Cluster
import Threads
import Wire

/// Consecutive blocks of a file that other nodes hash for a home node. They stop when it is released.
final class HashSection: Sendable {
    /// The limit keeps a question within one frame.
    static let maxParts = 4096

    private let id: String
    private let peers: any PeerFiles
    private let firstNode: NodeID
    private let lastNode: NodeID
    private let events = Monitor<[(node: NodeID, event: CallEvent)]>([])
    private let abandons: [@Sendable () -> Void]

    /// Gives stretches of the parts to the nodes in turn, which begin to fetch them. Neither may be empty.
    init(
        _ parts: [HashQuestion.Part], of plan: Digest, stretchBytes: Int, on nodes: [NodeID],
        peers: any PeerFiles
    ) throws {
        var stretches: [HashQuestion.Stretch] = []
        var offset = 0
        for part in parts {
            if stretches.last.map({ offset - $0.offset >= stretchBytes }) != false {
                stretches.append(HashQuestion.Stretch(offset: offset))
            }
            stretches[stretches.count - 1].parts.append(part)
            offset += part.range.count
        }
        // The plan fixes the bytes before the first part, so both home nodes of a file use the same id.
        let id = "\(plan.words) \(parts[0].task) \(parts[0].range)"
        var shares: [NodeID: HashQuestion.Share] = [:]
        for (number, var stretch) in stretches.enumerated() {
            if number + 1 < stretches.count { stretch.successor = nodes[(number + 1) % nodes.count].short }
            shares[nodes[number % nodes.count], default: .init(section: id)].stretches.append(stretch)
        }
        self.id = id
        self.peers = peers
        firstNode = nodes[0]
        lastNode = nodes[(stretches.count - 1) % nodes.count]
        abandons = try shares.mapValues { try HashQuestion.hash($0).call }.map { [events] node, call in
            peers.start(call, on: node) { event in events.change { $0.append((node, event)) } }
        }
    }

    deinit { for abandon in abandons { abandon() } }

    /// Continues a hash over the section. Returns nil if `isStopped` returns true.
    ///
    /// - Throws: an error as soon as a node fails, lacks a result, or does not know the question.
    func hash(after start: ContentHasher.State, _ isStopped: () -> Bool) throws -> ContentHasher.State? {
        _ = try peers.call(HashQuestion.resume(.init(section: id, offset: 0), start).call, on: firstNode)
        var ends: [NodeID: ContentHasher.State] = [:]
        while ends.count < abandons.count {
            if isStopped() { return nil }
            guard case (let node, .ended(let answer)) = events.wait(for: { $0.popLast() }) else { continue }
            ends[node] = try PeerJSON.decode(ContentHasher.State.self, from: answer.get())
        }
        return ends[lastNode]
    }
}
