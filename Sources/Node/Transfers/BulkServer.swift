import Cluster
import Engine
import Foundation
import Logging
import Threads
import Transport
import Wire

/// Answers what one peer asks over its bulk link: a reply in a control frame, then the bytes in data frames.
///
/// Each request is a stream; several go on at a time, and the network's own pace holds them back.
final class BulkServer: BulkReceiver, Sendable {
    private let link: BulkLink
    private let items: LocalItems
    private let instructions: PeerInstructions
    private let tally: NodeTally
    private let threads: TransferQueue
    private let uplink: UplinkWatch
    private let logger: Logger
    private let ended = StopSignal()

    /// Bytes of a data frame: the largest that there is costs the fewest seals.
    static let pieceBytes = 256 << 10
    private static let frames = SpareFrames()

    init(
        _ link: BulkLink, items: LocalItems, instructions: PeerInstructions, tally: NodeTally,
        threads: TransferQueue, uplink: UplinkWatch, logger: Logger
    ) {
        (self.link, self.items, self.instructions, self.tally) = (link, items, instructions, tally)
        (self.threads, self.uplink, self.logger) = (threads, uplink, logger)
    }

    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {
        // A caller sends requests and nothing else.
        guard kind == .control else { return link.close() }
        do {
            let request = try WireBulk.request([UInt8](payload))
            threads.add { Self.reading(for: request) { self.answer(request, stream) } }
        } catch {
            logger.warning("cannot read a bulk request of node \(link.peer.id): \(error)")
            link.close()
        }
    }

    func writabilityChanged(_ isWritable: Bool) {}

    func ended(_ loss: LinkLoss) {
        ended.set()
        uplink.ended(link)
    }

    /// Runs a step of an answer. A request for a scene on a disk that hangs gets no answer, as if it hung
    /// too, but takes no thread.
    private static func reading(for request: BulkRequest, _ step: () -> Void) {
        switch request {
        case .sceneStatus(let path), .sceneFolder(let path), .sceneRange(let path, _, _, _):
            if HungReads.now.blocker(of: [path]) == nil { Waits.reading(path, step) }
        default: step()
        }
    }

    private func answer(_ request: BulkRequest, _ stream: UInt32) {
        guard !ended.isSet else { return }
        if case .instruction(let instruction) = request { return obey(instruction, stream) }
        do {
            switch request {
            case .sceneStatus, .sceneFolder:
                return say(try LocalItems.answer(request, items.roots), stream)
            default: break
            }
            guard let source = try items.open(request) else { return relay(request, stream) }
            let reader =
                switch request {
                case .rest(_, let offset): BulkItemReader(source, from: offset)
                case .part(_, let offset, let count): BulkItemReader(source, from: offset, count: count)
                default: BulkItemReader(source)
                }
            give(reader, request, stream)
        } catch let refusal as SceneRefusal {
            refuse(refusal, stream)
        } catch {
            logger.warning("cannot answer node \(link.peer.id): \(error)")
            link.close()
        }
    }

    /// Answers a request for something that this node does not store.
    private func relay(_ request: BulkRequest, _ stream: UInt32) {
        guard case .part(.output(let file), let offset, let count) = request, count <= BulkRequest.rangeLimit,
            offset <= .max - count, let bytes = items.relay(offset..<offset + count, file, link.peer.id)
        else { return say(.absent, stream) }
        say(.restFollows(length: bytes.count, from: offset), stream) { [self] in
            sendNext(of: BulkItemReader(.bytes(bytes)), request, stream)
        }
    }

    /// Does what a user of the peer wants; its answer are bytes, or the sentence of a refusal.
    private func obey(_ instruction: PeerInstruction, _ stream: UInt32) {
        switch Result(catching: { try instructions.answer(instruction, from: link.peer.id) }) {
        case .success(let bytes): give(BulkItemReader(.bytes(bytes)), .instruction(instruction), stream)
        case .failure(let reason):
            say(.refused(reason: String("\(reason)".prefix(WireLimit.sentence / 4))), stream)
        }
    }

    /// Says how much follows, and sends it.
    private func give(_ item: BulkItemReader, _ request: BulkRequest, _ stream: UInt32) {
        let reply: BulkReply =
            item.start > 0
            ? .restFollows(length: item.length, from: item.start) : .follows(length: item.length)
        say(reply, stream) { [self] in Self.reading(for: request) { sendNext(of: item, request, stream) } }
    }

    /// Sends a piece, and the next one when the network takes it. No thread waits for that: peers with slow
    /// links would keep all of them from the others.
    private func sendNext(of item: BulkItemReader, _ request: BulkRequest, _ stream: UInt32) {
        guard !ended.isSet else { return }
        if item.isAtEnd { return tally.sent(request, bytes: item.length) }
        // The length was promised: a file that ends early ends the link, and the peer asks elsewhere.
        guard let piece = item.next(Self.pieceBytes, from: Self.frames) else { return link.close() }
        tally.moved(out: piece.count)
        if piece.count >= UplinkWatch.minBytes { uplink.sends(over: link) }
        send(.data, stream, piece) { [self] in
            Self.frames.give(piece)
            Self.reading(for: request) { sendNext(of: item, request, stream) }
        }
    }

    /// Says no, and in the log why: the asker is told less.
    private func refuse(_ refusal: SceneRefusal, _ stream: UInt32) {
        switch refusal {
        case .absent, .wrongKind: break
        // Every node is asked for a scene: one that has no such file at all has nothing to warn of.
        case .outside(let path) where access(path, F_OK) != 0: break
        case .outside, .detour, .changed, .unreadable:
            logger.notice("refused to send a file to node \(link.peer.id): \(refusal)")
        }
        say(LocalItems.reply(refusal), stream)
    }

    private func say(_ reply: BulkReply, _ stream: UInt32, then next: (@Sendable () -> Void)? = nil) {
        send(.control, stream, WireBulk.encode(reply), then: next)
    }

    /// Sends a frame. `next` runs on a thread when the network takes more.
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
