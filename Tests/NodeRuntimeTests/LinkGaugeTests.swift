import Cluster
import Logging
import Synchronization
import TestClock
import TestSupport
import Testing
import Threads
import Wire

@testable import Transfers

/// Tests how the speed of a link is measured, with downloads that advance a test clock.
struct LinkGaugeTests {
    /// Serves samples. Node 2 fails, node 3 hangs until it is released, and the others answer.
    private final class Peers: FakePeerFiles {
        let time = TestClock()
        let release = BlockingFuture<Bool>()
        /// The sizes of the samples that were served, in KiB.
        let served = Mutex<[Int]>([])
        let reports = Mutex<[NodeID: LinkMeasure?]>([:])
        private let roundTrip: Double
        private let rate: Double

        init(roundTrip: Double, rate: Double) {
            self.roundTrip = roundTrip
            self.rate = rate
        }

        func makeGauge() -> LinkGauge {
            LinkGauge(
                self, clock: time.clock, logger: Logger(label: "gauge") { _ in SwiftLogNoOpLogHandler() }
            ) { [self] node, link in
                reports.withLock { $0[node] = .some(link) }
            }
        }

        func report(of node: NodeID) -> LinkMeasure?? { reports.withLock { $0[node] } }

        func copy(
            _ request: BulkRequest, from nodes: [NodeID], limit: Int,
            take: (UnsafeRawBufferPointer) throws -> Void
        ) throws -> [NodeID] {
            guard case .sample(let count) = request, nodes[0].short != 2 else {
                throw BulkFailure.unreachable(nodes[0])
            }
            if nodes[0].short == 3 { _ = try release.wait(atMost: .seconds(hangLimit)) }
            served.withLock { $0.append(count >> 10) }
            time.advance(by: .seconds(roundTrip + Double(count) / rate))
            return nodes
        }

        func reply(_ request: BulkRequest, from node: NodeID) throws -> BulkReply { .absent }
    }

    private func measure(_ peers: Peers, node number: UInt64 = 1) throws -> LinkMeasure? {
        let gauge = peers.makeGauge()
        defer { gauge.shutDown() }
        let node = NodeID(short: number)
        gauge.measure(node)
        try eventually("the link is measured") { peers.report(of: node) != nil }
        return peers.report(of: node).flatMap(\.self)
    }

    @Test func aLocalLinkCostsOneSample() throws {
        let peers = Peers(roundTrip: 0.001, rate: 100e6)
        let link = try unwrap(try measure(peers))
        #expect(link.bytesPerSecond >= LinkRates.fastEnough)
        expectEqual(peers.served.withLock { $0 }, [0, 0, 256])
    }

    @Test func samplesOfASlowLinkGrowUntilTheyShowItsRate() throws {
        let peers = Peers(roundTrip: 0.04, rate: 1.25e6)
        let link = try unwrap(try measure(peers))
        #expect(abs(link.bytesPerSecond - 1.25e6) < 1e3)
        #expect(abs(link.roundTrip.seconds - 0.04) < 1e-6)
        expectEqual(peers.served.withLock { $0 }, [0, 0, 256, 0, 256, 0, 512])
    }

    /// The second case is a network of 100 Mb/s between nodes that are short of CPU time.
    @Test(arguments: [(0.08, 100e6), (0.3, 11.8e6)])
    func latencyAloneDoesNotMakeALinkSlow(roundTrip: Double, rate: Double) throws {
        let link = try unwrap(try measure(Peers(roundTrip: roundTrip, rate: rate)))
        #expect(link.bytesPerSecond >= LinkRates.fastEnough)
    }

    @Test func aVerySlowLinkCostsOneSample() throws {
        let peers = Peers(roundTrip: 0.04, rate: 50e3)
        let link = try unwrap(try measure(peers))
        #expect((45e3...50e3).contains(link.bytesPerSecond))
        expectEqual(peers.served.withLock { $0 }, [0, 0, 256])
    }

    @Test func aFailedDownloadIsReportedWithoutAMeasure() throws {
        try expectEqual(measure(Peers(roundTrip: 0.001, rate: 100e6), node: 2), nil)
    }

    @Test func aLinkThatHangsDoesNotHoldUpTheNext() throws {
        let peers = Peers(roundTrip: 0.001, rate: 100e6)
        let gauge = peers.makeGauge()
        defer {
            peers.release.resolve(.success(true))
            gauge.shutDown()
        }
        gauge.measure(NodeID(short: 3))
        gauge.measure(NodeID(short: 1))
        try eventually("the second link is measured") {
            peers.time.advance(by: .milliseconds(100))
            return peers.report(of: NodeID(short: 1)) != nil
        }
        expectEqual(peers.report(of: NodeID(short: 3)), nil)
    }
}
