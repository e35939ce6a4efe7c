import Basics
package import Cluster
import Dispatch
import Foundation
import Synchronization
package import Threads
package import Transport
package import Wire

/// Downloads data from other nodes. It keeps one bulk link (a connection for large transfers) to each node,
/// which it dials on demand and again after a failure, and closes when it is idle.
package final class BulkClient: PeerFiles, Sendable {
    /// Starts a connection attempt, whose outcome the node reports back to this client.
    let dial: @Sendable (NodeID) -> Void
    private let tally: NodeCounters
    private let connectTimeout: Duration
    private let clock: NodeClock
    private let frames = FrameBufferPool()
    private let state = Mutex(State())

    private struct State {
        var links: [NodeID: BulkMultiplexer] = [:]
        var dialling: [NodeID: BlockingFuture<BulkMultiplexer>] = [:]
        /// Records when nodes timed out or were declared dead, so that they do not delay other requests.
        var unresponsive: [NodeID: NodeClock.Instant] = [:]
        /// The nodes that the failure detector suspects.
        var suspected: Set<NodeID> = []
        var isClosed = false

        /// Returns whether a request to the node would be futile.
        func isGone(_ node: NodeID, at now: NodeClock.Instant) -> Bool {
            isClosed || unresponsive[node].map { now - $0 < BulkClient.redialDelay } ?? false
        }
    }

    /// The timeout for a connected peer that sends nothing. The transport detects a dead peer sooner.
    private static let timeout = Duration.seconds(60)
    /// A download fails after this long without progress, regardless of reconnections.
    private static let stallTimeout = Duration.seconds(30)
    /// An unresponsive node is not dialled again for this long.
    private static let redialDelay = Duration.seconds(5)
    /// A link without a request for this long is closed. A new handshake costs about as much as the
    /// keep-alives of this time.
    static let maxIdleTime = Duration.seconds(40)
    private let meter: LinkMeter

    /// - Parameter connectTimeout: the timeout for connecting.
    package init(
        tally: NodeCounters, meter: LinkMeter, clock: NodeClock, connectTimeout: Duration = .seconds(10),
        dial: @escaping @Sendable (NodeID) -> Void
    ) {
        self.tally = tally
        self.meter = meter
        self.connectTimeout = connectTimeout
        self.clock = clock
        self.dial = dial
    }

    package func copy(
        _ request: BulkRequest, from nodes: [NodeID], limit: Int,
        take: (UnsafeRawBufferPointer) throws -> Void
    ) throws -> [NodeID] {
        precondition(!nodes.isEmpty, "no node is known to have \(request)")
        var download = ResumableDownload(request, limit: limit)
        var providers = nodes
        var lastProgress = clock.now
        while true {
            let node = providers[0]
            let before = download.position
            do {
                try downloadRest(&download, with: node, isLast: providers.count == 1, take)
                tally.received(request, bytes: download.position - download.start)
                return download.senders
            } catch is LostLink where download.position > before {
                lastProgress = clock.now
            } catch is LostLink
                where clock.now - lastProgress < Self.stallTimeout && !isGone(node)
            {
                // Try the other nodes first.
                providers.append(providers.removeFirst())
                clock.block(for: PendingCall.pause)
            } catch let failure where failure is LostLink || failure is BulkFailure {
                providers.removeFirst()
                if providers.isEmpty { throw failure as? BulkFailure ?? .unreachable(node) }
            }
        }
    }

    /// Downloads the missing bytes from one node, until they are complete or the link breaks.
    ///
    /// - Parameter isLast: whether no other node is left to try.
    private func downloadRest(
        _ download: inout ResumableDownload, with node: NodeID, isLast: Bool,
        _ take: (UnsafeRawBufferPointer) throws -> Void
    ) throws {
        let multiplexer = try multiplexer(with: node, retries: isLast)
        let asked = clock.now
        let before = download.position
        let request = download.next
        let stream = try multiplexer.ask(request)
        defer { multiplexer.forget(stream) }
        var answered = asked
        repeat {
            guard let part = multiplexer.next(of: stream, within: Self.timeout) else {
                throw multiplexer.isOver ? LostLink() : BulkFailure.unreachable(node)
            }
            switch part {
            case .reply(let reply):
                try download.answered(reply, by: node)
                answered = clock.now
            case .data(let bytes):
                try download.received(bytes.count, from: node)
                if !bytes.isEmpty { try bytes.withUnsafeBytes { try take($0) } }
                tally.moved(in: bytes.count)
                frames.recycle(bytes)
            }
        } while !download.isComplete
        // Samples are taken of far nodes too, from which this node fetches no inputs.
        if case .sample = request { return }
        meter.answered(
            firstAfter: answered - asked, bytes: download.position - before,
            in: clock.now - asked)
    }

    package func reply(_ request: BulkRequest, from node: NodeID) throws -> BulkReply {
        let begin = clock.now
        while true {
            do {
                let multiplexer = try multiplexer(with: node, retries: true)
                let stream = try multiplexer.ask(request)
                defer { multiplexer.forget(stream) }
                if case .reply(let reply)? = multiplexer.next(of: stream, within: Self.timeout) {
                    return reply
                }
                throw multiplexer.isOver ? LostLink() : BulkFailure.unreachable(node)
            } catch is LostLink {
                // A metadata request is safe to repeat.
                guard !isGone(node), clock.now - begin < Self.stallTimeout else {
                    throw BulkFailure.unreachable(node)
                }
                clock.block(for: PendingCall.pause)
            }
        }
    }

    package func start<Answer>(
        _ call: PeerCall<Answer>, on node: NodeID, report: @escaping @Sendable (CallEvent) -> Void
    ) -> @Sendable () -> Void {
        let route = PendingCall.Route(node: node) { [self] in
            link(to: node)
        } mayRetry: { [self] silence in
            silence < Self.stallTimeout
                && state.withLock { !$0.suspected.contains(node) && !$0.isGone(node, at: clock.now) }
        } count: { [tally, request = call.request] bytes in
            tally.moved(in: bytes)
            tally.received(request, bytes: bytes)
        }
        let pending = PendingCall(call, route, clock: clock, report: report)
        return { pending.end() }
    }

    // MARK: Links

    /// Returns the link to a node, and dials one if necessary.
    ///
    /// - Parameter retries: whether to retry an unanswered dial while the node counts as alive.
    private func multiplexer(with node: NodeID, retries: Bool) throws -> BulkMultiplexer {
        let end = clock.now + connectTimeout
        while true {
            do {
                return try link(to: node).wait()
            } catch let lost as LostLink {
                let isSuspected = state.withLock { $0.suspected.contains(node) }
                guard !isSuspected else { throw BulkFailure.unreachable(node) }
                guard retries, clock.now < end else { throw lost }
                clock.block(for: PendingCall.pause)
            }
        }
    }

    /// Returns the open link to a node, or the dial that will give one.
    private func link(to node: NodeID) -> BlockingFuture<BulkMultiplexer> {
        let fresh = BlockingFuture<BulkMultiplexer>()
        let pendingDial = state.withLock { state -> BlockingFuture<BulkMultiplexer>? in
            if let existing = state.links[node], existing.reserve() {
                fresh.resolve(.success(existing))
            } else if state.isGone(node, at: clock.now) {
                fresh.resolve(.failure(BulkFailure.unreachable(node)))
            } else {
                state.dialling[node] = state.dialling[node] ?? fresh
                return state.dialling[node]
            }
            return nil
        }
        guard pendingDial === fresh else { return pendingDial ?? fresh }
        clock.after(connectTimeout) { [weak self] in
            guard let self, state.withLock({ $0.dialling[node] === fresh }) else { return }
            markUnresponsive(of: node)
            linkFailed(node)
        }
        dial(node)
        return fresh
    }

    /// Returns whether a request waits for a link to the node.
    package func awaitsLink(to node: NodeID) -> Bool { state.withLock { $0.dialling[node] != nil } }

    /// Registers an established link on which a peer serves this node, and returns the receiver of its
    /// frames. A second link to the same node is closed, because a node accepts only a few from each peer.
    package func linkEstablished(_ link: BulkLink) -> BulkMultiplexer {
        let multiplexer = BulkMultiplexer(link, frames: frames, clock: clock)
        let (kept, pendingDial) = state.withLock { state in
            let existing = state.links[link.peer.id]
            let kept = if let existing, !existing.isOver { existing } else { multiplexer }
            state.links[link.peer.id] = kept
            state.unresponsive[link.peer.id] = nil
            return (kept, state.dialling.removeValue(forKey: link.peer.id))
        }
        if kept === multiplexer {
            closeWhenIdle(multiplexer, to: link.peer.id, after: Self.maxIdleTime)
        } else {
            multiplexer.close()
        }
        pendingDial?.resolve(.success(kept))
        return multiplexer
    }

    private func closeWhenIdle(_ multiplexer: BulkMultiplexer, to node: NodeID, after span: Duration) {
        clock.after(span) { [weak self, weak multiplexer] in
            guard let self, let multiplexer, !multiplexer.isOver else { return }
            if let left = multiplexer.closeIfIdle(for: Self.maxIdleTime) {
                return closeWhenIdle(multiplexer, to: node, after: left)
            }
            state.withLock { if $0.links[node] === multiplexer { $0.links[node] = nil } }
        }
    }

    /// Reports a failed connection attempt.
    ///
    /// - Parameter isLost: whether the attempt was unanswered, as after packet loss, rather than refused.
    package func linkFailed(_ node: NodeID, isLost: Bool = false) {
        let pendingDial = state.withLock { $0.dialling.removeValue(forKey: node) }
        pendingDial?.resolve(.failure(isLost ? LostLink() : BulkFailure.unreachable(node)))
    }

    /// Fails the requests that wait for a link to a node, because neither node can dial the other.
    package func linkIsImpossible(_ node: NodeID) {
        let pendingDial = state.withLock { $0.dialling.removeValue(forKey: node) }
        pendingDial?.resolve(.failure(BulkFailure.notConnected(node)))
    }

    /// Applies a change of a member's state. Pending requests to a dead node fail at once, because they would
    /// otherwise wait until its link times out.
    package func memberChanged(_ node: NodeID, to standing: MemberStatus) {
        state.withLock { state in
            if standing == .alive { state.unresponsive[node] = nil }
            if standing == .suspect { state.suspected.insert(node) } else { state.suspected.remove(node) }
        }
        guard !standing.isPresent else { return }
        markUnresponsive(of: node)
        state.withLock { $0.links.removeValue(forKey: node) }?.close()
        linkFailed(node)
    }

    private func isGone(_ node: NodeID) -> Bool { state.withLock { $0.isGone(node, at: clock.now) } }

    private func markUnresponsive(of node: NodeID) {
        state.withLock { state in
            state.unresponsive = state.unresponsive.filter { clock.now - $0.value < Self.redialDelay }
            state.unresponsive[node] = clock.now
        }
    }

    /// Closes all links, and fails all pending and future requests.
    package func shutDown() {
        let (open, pendingDial) = state.withLock { state in
            defer {
                state.links = [:]
                state.dialling = [:]
                state.isClosed = true
            }
            return (Array(state.links.values), state.dialling)
        }
        for multiplexer in open { multiplexer.close() }
        for (node, dial) in pendingDial { dial.resolve(.failure(BulkFailure.unreachable(node))) }
    }
}
