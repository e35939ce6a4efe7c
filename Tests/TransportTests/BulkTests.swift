import Cluster
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Transport

/// Records the data that arrives over a bulk connection, the kind of link on which nodes transfer files.
final class Sink: BulkReceiver {
    private let state = Mutex((bytes: 0, sum: UInt64(0), control: [[UInt8]](), losses: [LinkLoss]()))

    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {
        let sum = kind == .data ? payload.prefix(64).reduce(UInt64(stream)) { $0 &+ UInt64($1) } : 0
        state.withLock {
            if kind == .control { $0.control.append(Array(payload)) } else { $0.bytes += payload.count }
            $0.sum &+= sum
        }
    }

    func writabilityChanged(_ isWritable: Bool) {}

    func ended(_ loss: LinkLoss) { state.withLock { $0.losses.append(loss) } }

    var bytes: Int { state.withLock { $0.bytes } }
    var sum: UInt64 { state.withLock { $0.sum } }
    var control: [[UInt8]] { state.withLock { $0.control } }
    var losses: [LinkLoss] { state.withLock { $0.losses } }
}

/// Collects bulk links in the order in which they were established.
final class BulkLinks: Sendable {
    private let links = Mutex<[BulkLink]>([])

    func add(_ link: BulkLink) { links.withLock { $0.append(link) } }

    var first: BulkLink? { links.withLock { $0.first } }
}

/// Two test nodes with one bulk connection between them.
struct BulkPair: Sendable {
    let a: LoopbackNode
    let b: LoopbackNode
    /// The ends of the link at `a`, which dialled, and at `b`.
    let link: BulkLink
    let otherEnd: BulkLink
    let atA = Sink()
    let atB = Sink()

    init(limits: LinkLimits = LinkLimits(), purpose: LinkPurpose = .bulk) async throws {
        let (sinkA, sinkB, linksA, linksB) = (atA, atB, BulkLinks(), BulkLinks())
        a = try await LoopbackNode(1, limits: limits) { link in
            linksA.add(link)
            return sinkA
        }
        b = try await LoopbackNode(2, limits: limits) { link in
            linksB.add(link)
            return sinkB
        }
        a.transport.dial(1, b.address, purpose: purpose)
        try await eventually("bulk connection") { linksA.first != nil && linksB.first != nil }
        link = try unwrap(linksA.first)
        otherEnd = try unwrap(linksB.first)
    }

    func shutDown() async {
        await a.transport.shutDown()
        await b.transport.shutDown()
    }
}

/// Tests data transfer, backpressure and connection limits on bulk links.
@Suite(.tags(.sockets), .serialized) struct BulkTests {
    @Test func rawDataFollowsItsControlMessage() async throws {
        let pair = try await BulkPair()
        expectEqual(pair.link.peer.id, pair.b.identity.id)
        expectEqual(pair.link.dial, 1)
        expectTrue(!pair.link.isServedHere && pair.otherEnd.isServedHere)
        try await pair.link.send(.control, stream: 3, Array("blob 1".utf8))
        for _ in 0..<40 {
            try await pair.link.send(.data, stream: 3, [UInt8](repeating: 1, count: 256 << 10))
        }
        try await eventually("ten megabytes") { pair.atB.bytes == 40 * 256 << 10 }
        expectEqual(pair.atB.control, [Array("blob 1".utf8)])
        expectEqual(pair.atB.sum, 40 * (3 + 64))
        pair.link.close()
        try await eventually("the end") {
            pair.atB.losses == [.goodbye(.done)] && pair.atA.losses == [.closedHere]
        }
        await #expect(throws: LinkEnded.self) { try await pair.link.send(.data, stream: 1, [1]) }
        expectTrue(pair.a.ups == 0 && pair.b.ups == 0, "a bulk connection is no control link")
        await pair.shutDown()
    }

    @Test func onAReverseLinkTheCallerServes() async throws {
        let pair = try await BulkPair(purpose: .reverseBulk)
        expectTrue(pair.link.isServedHere && !pair.otherEnd.isServedHere)
        try await pair.otherEnd.send(.control, stream: 3, Array("blob 1".utf8))
        try await eventually("the request") { pair.atA.control == [Array("blob 1".utf8)] }
        try await pair.link.send(.data, stream: 3, [1, 2, 3])
        try await eventually("the answer") { pair.atB.bytes == 3 }
        expectTrue(pair.a.ups == 0 && pair.b.ups == 0)
        await pair.shutDown()
    }

    /// Starts to send 100 MiB to a receiver that does not read, and counts the frames that the link has
    /// taken.
    private func sendToPausedReceiver(_ pair: BulkPair, counting frames: Counter = Counter()) -> Task<
        Void, any Error
    > {
        pair.otherEnd.setReading(false)
        return Task {
            for _ in 0..<400 {
                try await pair.link.send(.data, stream: 1, [UInt8](repeating: 2, count: 256 << 10))
                frames.increment()
            }
        }
    }

    /// The link ends only because the sender is stuck, so the count of frames is final.
    @Test func aReceiverThatDoesNotReadStopsTheSender() async throws {
        var limits = LinkLimits()
        limits.stall = 0.5
        let pair = try await BulkPair(limits: limits)
        let frames = Counter()
        let sender = sendToPausedReceiver(pair, counting: frames)
        await #expect(throws: LinkEnded.self) { try await sender.value }
        #expect(try await pair.a.refusal().hasPrefix("the node accepted no data"))
        // Only the high watermark, the kernel's buffers and a read or two absorb any frames.
        #expect((1..<200).contains(frames.value))
        pair.otherEnd.setReading(true)
        await pair.shutDown()
    }

    @Test func aSenderResumesWhenTheReceiverDoes() async throws {
        let pair = try await BulkPair()
        let sender = sendToPausedReceiver(pair)
        try await eventually("bytes wait to be sent") { await pair.link.sendStatistics()?.isWaiting == true }
        pair.otherEnd.setReading(true)
        try await sender.value
        try await eventually("all received") { pair.atB.bytes == 400 * 256 << 10 }
        await pair.shutDown()
    }

    @Test func aPeerMayHaveOnlySoManyBulkLinks() async throws {
        var limits = LinkLimits()
        limits.bulkLinksPerPeer = 1
        let pair = try await BulkPair(limits: limits)
        pair.a.transport.dial(2, pair.b.address, purpose: .bulk)
        #expect(try await pair.b.refusal().hasSuffix("has 1 bulk connections"))
        try await eventually("unwelcome") { pair.atA.losses == [.goodbye(.unwelcome)] }
        await pair.shutDown()
    }
}

/// A thread-safe counter.
final class Counter: Sendable {
    private let count = Mutex(0)
    func increment() { count.withLock { $0 += 1 } }
    var value: Int { count.withLock { $0 } }
}
