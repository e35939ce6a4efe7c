package import Cluster
package import Logging
import Synchronization
package import Threads
import Wire

/// Measures the speed of links by downloading samples (Networks.md, Slow links).
///
/// Links are measured one after the other, because they share this node's network card. A link that takes
/// long is left behind, so that it does not hold up the fast ones, and waits for its turn among the slow.
package final class LinkGauge: Sendable {
    /// The size of the first sample. It is larger than the bursts that a rate limiter lets pass.
    private static let firstSample = 256 << 10
    /// A fast link has delivered the first sample by this time.
    private static let headStart = Duration.milliseconds(100)
    /// A sample that takes this long shows the link's speed. A shorter one may show only its latency.
    private static let longEnough = Duration.milliseconds(400)
    /// It must also take this many round trips, which are long if one of the nodes is short of CPU time.
    private static let minRoundTrips = 4

    private let peers: any PeerFiles
    private let clock: NodeClock
    private let logger: Logger
    private let report: @Sendable (NodeID, LinkMeasure?) -> Void
    /// The nodes whose links were slow when they were last measured.
    private let slowNodes = Mutex<Set<NodeID>>([])
    private let turns = TransferQueue("link measurements", atOnce: 1)
    private let firstSamples = TransferQueue("first link samples", atOnce: 6)
    private let slowTurns = TransferQueue("slow link measurements", atOnce: 1)

    /// - Parameter report: receives the outcome of each measurement, or nil if it has failed.
    package init(
        _ peers: any PeerFiles, clock: NodeClock, logger: Logger,
        report: @escaping @Sendable (NodeID, LinkMeasure?) -> Void
    ) {
        self.peers = peers
        self.clock = clock
        self.logger = logger
        self.report = report
    }

    /// Begins to measure the link to a node.
    package func measure(_ node: NodeID) {
        turns.add { [self] in
            let ended = BlockingFuture<Bool>()
            firstSamples.add { [self] in
                takeFirstSample(of: node)
                ended.resolve(.success(true))
            }
            _ = try? clock.wait(for: ended, atMost: Self.headStart)
        }
    }

    /// Waits for the measurements under way. The downloads have to be made to fail first.
    package func shutDown() {
        for queue in [turns, firstSamples, slowTurns] { queue.shutDown() }
    }

    private func takeFirstSample(of node: NodeID) {
        // The first request opens the link.
        guard time(0, from: node) != nil, let roundTrip = time(0, from: node),
            let took = time(Self.firstSample, from: node)
        else { return report(node, nil) }
        let first = LinkMeasure(
            roundTrip: .seconds(roundTrip / .seconds(1)), bytesPerSecond: Self.rate(Self.firstSample, took))
        guard first.bytesPerSecond < LinkRates.fastEnough else { return finish(node, first) }
        slowTurns.add { [self] in finish(node, improved(first, of: node)) }
    }

    /// Reports a measurement, and logs it if the link has become slow or has stopped being so.
    private func finish(_ node: NodeID, _ link: LinkMeasure) {
        let isSlow = link.bytesPerSecond < LinkRates.fastEnough
        if slowNodes.withLock({ isSlow ? $0.insert(node).inserted : $0.remove(node) != nil }) {
            let rate = "\(max(1, Int((link.bytesPerSecond * 8e-6).rounded()))) Mb/s"
            logger.info(
                isSlow
                    ? "the link to node \(node) is slow (about \(rate)); it gets only tasks with little data"
                    : "the link to node \(node) is no longer slow")
        }
        report(node, link)
    }

    /// Measures with growing samples. Other traffic and a busy processor only ever lower a rate, so the best
    /// one counts.
    private func improved(_ first: LinkMeasure, of node: NodeID) -> LinkMeasure {
        var best = first
        var count = Self.firstSample
        // A link on which the first sample took seconds is too slow to spend more on it.
        guard first.bytesPerSecond > Double(count) / 2 else { return best }
        while count <= BulkRequest.sampleLimit, let roundTrip = time(0, from: node),
            let took = time(count, from: node)
        {
            best.roundTrip = min(best.roundTrip, .seconds(roundTrip / .seconds(1)))
            // Round trips vary, so one accounts for at most half of a sample's time.
            best.bytesPerSecond = max(best.bytesPerSecond, Self.rate(count, max(took - roundTrip, took / 2)))
            guard best.bytesPerSecond < LinkRates.fastEnough,
                took < max(Self.longEnough, roundTrip * Self.minRoundTrips)
            else { break }
            count *= 2
        }
        return best
    }

    /// Returns how long the download of a sample takes, or nil if it fails.
    private func time(_ count: Int, from node: NodeID) -> Duration? {
        let begin = clock.now
        guard (try? peers.copy(.sample(count: count), from: [node], limit: count) { _ in }) != nil else {
            return nil
        }
        return clock.now - begin
    }

    private static func rate(_ count: Int, _ took: Duration) -> Double {
        Double(count) / max(1e-6, took / .seconds(1))
    }
}
