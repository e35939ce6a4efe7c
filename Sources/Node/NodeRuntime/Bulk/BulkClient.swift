import Cluster
import Engine
import Foundation
import Synchronization
import Threads
import Transport
import Wire

/// Asks other nodes for bytes, over one bulk link a node that is dialled when it is needed and dialled again
/// when it broke.
final class BulkClient: PeerFiles, Sendable {
    /// How the client gets a link: the owner dials and tells `linkStands` or `linkFailed`.
    let dial: @Sendable (NodeID) -> Void
    private let tally: NodeTally
    private let linkPatience: Duration
    private let frames = SpareFrames()
    private let state = Mutex(State())

    private struct State {
        var links: [NodeID: BulkConversation] = [:]
        var dialling: [NodeID: Awaited<BulkConversation>] = [:]
        /// Nodes that answered no dial or were called dead, and when: who waits for others must not wait
        /// behind these.
        var silent: [NodeID: ContinuousClock.Instant] = [:]
        /// Nodes that the cluster suspects.
        var doubted: Set<NodeID> = []
        var isClosed = false

        /// Whether there is no use in asking the node.
        func isGone(_ node: NodeID) -> Bool {
            isClosed || silent[node].map { .now - $0 < BulkClient.silenceLasts } ?? false
        }
    }

    /// A peer that is there and sends nothing for so long is given up; the transport notices sooner that one
    /// is not.
    private static let timeout = Duration.seconds(60)
    /// A copy of which no byte comes for so long is given up, however many links are made for it.
    private static let standstill = Duration.seconds(30)
    /// Between two dials.
    private static let pause = Duration.milliseconds(200)
    /// For so long such a node is not dialled again.
    private static let silenceLasts = Duration.seconds(5)
    private let meter: LinkMeter

    /// - Parameters:
    ///   - meter: told of each answer.
    ///   - linkPatience: how long a dial may take.
    init(
        tally: NodeTally, meter: LinkMeter, linkPatience: Duration = .seconds(10),
        dial: @escaping @Sendable (NodeID) -> Void
    ) {
        (self.tally, self.meter, self.linkPatience, self.dial) = (tally, meter, linkPatience, dial)
    }

    func copy(
        _ request: BulkRequest, from nodes: [NodeID], limit: Int,
        take: (UnsafeRawBufferPointer) throws -> Void
    ) throws -> [NodeID] {
        precondition(!nodes.isEmpty, "no node is known to have \(request)")
        var copy = PartialCopy(request, limit: limit)
        var holders = nodes
        var moved = ContinuousClock.now
        while true {
            let (node, before) = (holders[0], copy.taken)
            do {
                try goOn(&copy, with: node, isLast: holders.count == 1, take)
                tally.received(request, bytes: copy.taken - copy.start)
                return copy.givers
            } catch is LostLink where copy.canGoOn && copy.taken > before {
                moved = .now
            } catch is LostLink where copy.canGoOn && .now - moved < Self.standstill && !isGone(node) {
                // The others first.
                holders.append(holders.removeFirst())
                Thread.sleep(forTimeInterval: Self.pause.inSeconds)
            } catch let failure where failure is LostLink || failure is BulkFailure {
                holders.removeFirst()
                if holders.isEmpty { throw failure as? BulkFailure ?? .unreachable(node) }
            }
        }
    }

    /// Asks one node for what is missing, and takes it until all is there or the link breaks.
    ///
    /// - Parameter isLast: nobody else can be asked.
    private func goOn(
        _ copy: inout PartialCopy, with node: NodeID, isLast: Bool,
        _ take: (UnsafeRawBufferPointer) throws -> Void
    ) throws {
        let conversation = try conversation(with: node, persists: isLast)
        let (asked, before) = (ContinuousClock.now, copy.taken)
        let request = copy.next
        let stream = try conversation.ask(request)
        defer { conversation.forget(stream) }
        var answered = asked
        repeat {
            guard let part = conversation.next(of: stream, within: Self.timeout) else {
                throw conversation.isOver ? LostLink() : BulkFailure.unreachable(node)
            }
            switch part {
            case .reply(.follows(let length)):
                try copy.answered(length, from: 0, by: node)
                answered = .now
            case .reply(.restFollows(let length, let offset)):
                try copy.answered(length, from: offset, by: node)
                answered = .now
            case .reply(.absent): throw BulkFailure.absent(node)
            case .reply(.refused(let reason)): throw BulkFailure.refused(node, reason)
            case .reply: throw BulkFailure.refused(node, "the answer does not match the question")
            case .data(let bytes):
                try bytes.withUnsafeBytes { bytes in
                    let new = try copy.received(bytes, from: node)
                    if !new.isEmpty { try take(new) }
                }
                tally.moved(in: bytes.count)
                frames.give(bytes)
            }
        } while !copy.isWhole
        // The time of a batch says nothing about the link.
        if case .question(.planning) = request { return }
        meter.answered(
            firstAfter: answered - asked, bytes: copy.taken - before,
            in: ContinuousClock.now - asked)
    }

    func reply(_ request: BulkRequest, from node: NodeID) throws -> BulkReply {
        let begin = ContinuousClock.now
        while true {
            do {
                let conversation = try conversation(with: node, persists: true)
                let stream = try conversation.ask(request)
                defer { conversation.forget(stream) }
                if case .reply(let reply)? = conversation.next(of: stream, within: Self.timeout) {
                    return reply
                }
                throw conversation.isOver ? LostLink() : BulkFailure.unreachable(node)
            } catch is LostLink {
                // What a file is may be asked again.
                guard !isGone(node), .now - begin < Self.standstill else {
                    throw BulkFailure.unreachable(node)
                }
                Thread.sleep(forTimeInterval: Self.pause.inSeconds)
            }
        }
    }

    // MARK: Links

    /// The link to a node, dialled if there is none.
    ///
    /// - Parameter persists: a dial that got lost is repeated while the cluster calls the node alive.
    private func conversation(with node: NodeID, persists: Bool) throws -> BulkConversation {
        let end = ContinuousClock.now + linkPatience
        while true {
            do {
                return try dialled(node)
            } catch let lost as LostLink {
                let isDoubted = state.withLock { $0.doubted.contains(node) }
                guard !isDoubted else { throw BulkFailure.unreachable(node) }
                guard persists, .now < end else { throw lost }
                Thread.sleep(forTimeInterval: Self.pause.inSeconds)
            }
        }
    }

    private func dialled(_ node: NodeID) throws -> BulkConversation {
        let (standing, awaited, isNew) = try state.withLock {
            state throws -> (BulkConversation?, Awaited<BulkConversation>, Bool) in
            if let standing = state.links[node], !standing.isOver { return (standing, Awaited(), false) }
            if state.isGone(node) { throw BulkFailure.unreachable(node) }
            if let awaited = state.dialling[node] { return (nil, awaited, false) }
            let awaited = Awaited<BulkConversation>()
            state.dialling[node] = awaited
            return (nil, awaited, true)
        }
        if let standing { return standing }
        if isNew { dial(node) }
        guard let conversation = try awaited.wait(atMost: linkPatience) else {
            noteSilence(of: node)
            linkFailed(node)
            throw BulkFailure.unreachable(node)
        }
        return conversation
    }

    /// A link that we dialled stands; the result takes its frames. A second link to the same node is closed:
    /// each node takes only a few of one peer.
    func linkStands(_ link: BulkLink) -> BulkConversation {
        let conversation = BulkConversation(link, frames: frames)
        let (kept, awaited) = state.withLock { state in
            let standing = state.links[link.peer.id]
            let kept = if let standing, !standing.isOver { standing } else { conversation }
            state.links[link.peer.id] = kept
            state.silent[link.peer.id] = nil
            return (kept, state.dialling.removeValue(forKey: link.peer.id))
        }
        if kept !== conversation { conversation.close() }
        awaited?.give(.success(kept))
        return conversation
    }

    /// A dial led to no link.
    ///
    /// - Parameter isLost: nothing was heard, as when packets get lost; nobody refused it.
    func linkFailed(_ node: NodeID, isLost: Bool = false) {
        let awaited = state.withLock { $0.dialling.removeValue(forKey: node) }
        awaited?.give(.failure(isLost ? LostLink() : BulkFailure.unreachable(node)))
    }

    /// The cluster sees `node` otherwise. Whoever waits for bytes of one that is called dead goes on without
    /// them: a node that hears nobody would keep them waiting until its link counts as lost.
    func memberChanged(_ node: NodeID, to standing: Standing) {
        state.withLock { state in
            if standing == .alive { state.silent[node] = nil }
            if standing == .suspect { state.doubted.insert(node) } else { state.doubted.remove(node) }
        }
        guard !standing.isPresent else { return }
        noteSilence(of: node)
        state.withLock { $0.links.removeValue(forKey: node) }?.close()
        linkFailed(node)
    }

    /// Whether there is no use in asking the node again.
    private func isGone(_ node: NodeID) -> Bool { state.withLock { $0.isGone(node) } }

    private func noteSilence(of node: NodeID) {
        state.withLock { state in
            state.silent = state.silent.filter { .now - $0.value < Self.silenceLasts }
            state.silent[node] = .now
        }
    }

    /// Ends all links; who waits for one, or asks for another, gets none.
    func shutDown() {
        let (open, awaited) = state.withLock { state in
            defer { (state.links, state.dialling, state.isClosed) = ([:], [:], true) }
            return (Array(state.links.values), state.dialling)
        }
        for conversation in open { conversation.close() }
        for (node, dial) in awaited { dial.give(.failure(BulkFailure.unreachable(node))) }
    }
}
