package import Cluster
import Files
import Foundation
package import Logging
import Platform
import Synchronization
package import Threads
package import Transport
import Wire

/// Serves one peer's requests for files and other data over a bulk link (a connection for large transfers). A
/// response consists of a control frame and subsequent data frames.
///
/// Each request has its own stream. Streams run concurrently, limited by the network's backpressure.
package final class BulkServer: BulkReceiver, Sendable {
    /// Dials the peer at an address, and passes the encoded outcome to the closure. It must not block.
    package typealias PortTester = @Sendable (Address, @escaping @Sendable ([UInt8]) -> Void) -> Void

    private let link: BulkLink
    private let items: LocalItems
    private let instructions: PeerInstructions
    private let testPort: PortTester?
    private let tally: NodeCounters
    private let threads: TransferQueue
    private let uplink: UplinkWatch
    private let clock: NodeClock
    private let logger: Logger
    private let ended = StopSignal()
    private let held = Mutex<[UInt32: HeldRequest]>([:])

    /// The payload size of a data frame. The maximum size needs the fewest encryption calls.
    package static let pieceBytes = 256 << 10
    private static let frames = FrameBufferPool()

    package init(
        _ link: BulkLink, items: LocalItems, instructions: @escaping PeerInstructions, tally: NodeCounters,
        threads: TransferQueue, uplink: UplinkWatch, clock: NodeClock, logger: Logger,
        testPort: PortTester? = nil
    ) {
        self.link = link
        self.items = items
        self.instructions = instructions
        self.testPort = testPort
        self.tally = tally
        self.threads = threads
        self.uplink = uplink
        self.clock = clock
        self.logger = logger
    }

    package func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {
        // The peer may only send requests, which are control frames.
        guard kind == .control else { return link.close() }
        do {
            switch try WireBulk.request([UInt8](payload)) {
            case .cancel: release(stream)
            case .patient(let request): hold(request, stream)
            case let request: queue(request, stream)
            }
        } catch {
            logger.warning("cannot read a bulk request of node \(link.peer.id): \(error)")
            link.close()
        }
    }

    package func writabilityChanged(_ isWritable: Bool) {}

    package func ended(_ loss: LinkLoss) {
        ended.set()
        for stream in held.withLock({ Array($0.keys) }) { release(stream) }
        uplink.ended(link)
    }

    private func queue(_ request: BulkRequest, _ stream: UInt32) {
        threads.add { self.reading(for: request) { self.answer(request, stream) } }
    }

    // MARK: Patient requests

    /// Sends progress until the request is answered. A query runs as an inquiry, which the peer owns.
    private func hold(_ request: BulkRequest, _ stream: UInt32) {
        let holding = HeldRequest()
        held.withLock { $0.updateValue(holding, forKey: stream) }?.stop.set()
        sendProgress(of: holding, stream)
        guard case .question = request else { return queue(request, stream) }
        // An inquiry of this kind has no timeout, because that of the peer's own inquiry applies.
        let owner = InquiryQueue.Owner(.plan, user: "\(link.peer.id) \(stream)", stop: holding.stop)
        @Sendable func show(_ wait: Wait?) { holding.wait.withLock { $0 = wait } }
        items.inquiries.start(for: owner, show: show) { [self] _ in
            HeldRequest.$current.withValue(holding) { answer(request, stream) }
        } done: { [self] _ in
            if !holding.stop.isSet { sendReply(.refused(reason: "it is stopping"), stream) }
        }
    }

    private func sendProgress(of holding: HeldRequest, _ stream: UInt32) {
        clock.after(.seconds(1)) { [weak self] in
            guard let self, !holding.stop.isSet else { return }
            send(.control, stream, WireBulk.encode(.progress(holding.progress)), then: nil)
            sendProgress(of: holding, stream)
        }
    }

    private func release(_ stream: UInt32) { held.withLock { $0.removeValue(forKey: stream) }?.stop.set() }

    /// Answers a patient request for bytes once this node has downloaded them, or has given up on the server.
    private func postpone(_ request: BulkRequest, _ stream: UInt32, until pending: SharedDownloads.Pending) {
        guard held.withLock({ $0[stream] != nil }) else {
            return sendReply(.refused(reason: "it is still downloading these bytes"), stream)
        }
        let due = StopSignal()
        _ = due.observe { [self] in queue(request, stream) }
        pending.whenOver { due.set() }
        // A server that has fallen silent does not end the download, but nobody should wait for it.
        clock.after(.seconds(1)) { due.set() }
    }

    // MARK: Responses

    /// Runs one step of a response. A step for a scene on a hung disk is postponed, so that it does not block
    /// another thread. It must not be dropped, because the peer waits for as long as the link has traffic.
    private func reading(for request: BulkRequest, _ step: @escaping @Sendable () -> Void) {
        switch request {
        case .sceneStatus(let path), .sceneFolder(let path), .sceneRange(let path, _, _, _):
            guard HungReads.now.blocker(of: [path]) != nil else { return Waits.reading(path, step) }
            clock.after(.seconds(0.5)) { [self] in
                if !ended.isSet { threads.add { self.reading(for: request, step) } }
            }
        default: step()
        }
    }

    private func answer(_ request: BulkRequest, _ stream: UInt32) {
        guard !ended.isSet else { return }
        if case .instruction(let instruction) = request { return execute(instruction, stream) }
        if case .portTest(let address) = request, let testPort {
            return testPort(address) { [self] in sendItem(BulkItemReader(.bytes($0)), request, stream) }
        }
        do {
            switch request {
            case .sceneStatus, .sceneFolder:
                return sendReply(try LocalItems.answer(request, items.roots), stream)
            default: break
            }
            guard let source = try items.open(request) else { return sendReply(.absent, stream) }
            let reader =
                switch request {
                case .rest(_, let offset): BulkItemReader(source, from: offset)
                case .part(_, let offset, let count): BulkItemReader(source, from: offset, count: count)
                default: BulkItemReader(source)
                }
            sendItem(reader, request, stream)
        } catch let refusal as SceneRefusal {
            refuse(refusal, stream)
        } catch let pending as SharedDownloads.Pending {
            postpone(request, stream, until: pending)
        } catch {
            logger.warning("cannot answer node \(link.peer.id): \(error)")
            link.close()
        }
    }

    /// Executes a command that the peer forwards for a user, and sends the result or an error message.
    private func execute(_ instruction: PeerInstruction, _ stream: UInt32) {
        switch Result(catching: { try instructions(instruction, link.peer.id) }) {
        case .success(let bytes): sendItem(BulkItemReader(.bytes(bytes)), .instruction(instruction), stream)
        case .failure(let reason):
            sendReply(.refused(reason: String("\(reason)".prefix(WireLimit.textBytes / 4))), stream)
        }
    }

    /// Sends the length of an item and then its bytes.
    private func sendItem(_ item: BulkItemReader, _ request: BulkRequest, _ stream: UInt32) {
        let reply: BulkReply =
            item.start > 0
            ? .restFollows(length: item.length, from: item.start) : .follows(length: item.length)
        // The peer asks for only a few blocks of results at a time, so these need not wait for the link.
        if case .part(.result, _, _) = request {
            sendReply(reply, stream)
            return sendNext(of: item, request, stream, more: 3)
        }
        sendReply(reply, stream) { [self] in
            reading(for: request) { self.sendNext(of: item, request, stream) }
        }
    }

    /// Sends one chunk, and schedules the next for when the link is writable. It does not block, because
    /// peers with slow links would otherwise occupy all threads.
    ///
    /// - Parameter more: the further chunks that follow at once, which saves two thread switches for each.
    private func sendNext(of item: BulkItemReader, _ request: BulkRequest, _ stream: UInt32, more: Int = 0) {
        guard !ended.isSet else { return }
        if item.isAtEnd { return tally.sent(request, bytes: item.length) }
        // A link may carry only one sample or answer, for which the peer should not allocate large buffers.
        let count =
            switch request {
            case .sample, .question: Self.pieceBytes / 8
            default: Self.pieceBytes
            }
        // The length has been announced, so a truncated file closes the link, and a damaged output ends
        // its stream with a refusal. The peer then asks another node for the rest.
        guard let piece = item.next(count, from: Self.frames) else {
            return item.isOutput
                ? sendReply(.refused(reason: "its replica is damaged"), stream) : link.close()
        }
        tally.moved(out: piece.count)
        if piece.count >= UplinkWatch.minBytes { uplink.sends(over: link) }
        if more > 0 || item.isAtEnd {
            link.send(.data, stream: stream, piece) { _ in Self.frames.recycle(piece) }
            return sendNext(of: item, request, stream, more: more - 1)
        }
        send(.data, stream, piece) { [self] in
            Self.frames.recycle(piece)
            reading(for: request) { self.sendNext(of: item, request, stream) }
        }
    }

    /// Refuses a request. The log gets more detail than the peer does.
    private func refuse(_ refusal: SceneRefusal, _ stream: UInt32) {
        switch refusal {
        case .absent, .wrongKind: break
        // Every node is asked for each scene, so a file that does not exist deserves no warning.
        case .outside(let path) where access(path, F_OK) != 0: break
        case .outside, .detour, .changed, .unreadable:
            logger.notice("refused to send a file to node \(link.peer.id): \(refusal)")
        }
        sendReply(LocalItems.reply(refusal), stream)
    }

    private func sendReply(_ reply: BulkReply, _ stream: UInt32, then next: (@Sendable () -> Void)? = nil) {
        release(stream)
        send(.control, stream, WireBulk.encode(reply), then: next)
    }

    /// Sends a frame, and runs `next` on a pool thread when the link is writable again.
    private func send(
        _ kind: FrameKind, _ stream: UInt32, _ bytes: [UInt8], then next: (@Sendable () -> Void)?
    ) {
        link.send(kind, stream: stream, bytes) { [threads, ended] outcome in
            switch outcome {
            case .success: if let next { threads.add(next) }
            case .failure: ended.set()
            }
        }
    }
}
