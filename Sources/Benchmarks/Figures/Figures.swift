public import Cluster
import Simulator

/// Benchmarks of the cluster protocol, measured by simulation over many seeds. This file covers membership:
/// failure detection, gossip traffic and recovery from network partitions.
public enum Figures {
    /// The samples of a measurement, in ascending order.
    public struct Distribution: Sendable {
        public let values: [Double]

        public init(_ values: [Double]) { self.values = values.sorted() }

        /// The middle value; NaN without values.
        public var median: Double { quantile(0.5) }
        /// The 99th percentile; NaN without values.
        public var p99: Double { quantile(0.99) }
        /// The average; NaN without values.
        public var mean: Double { values.isEmpty ? .nan : values.reduce(0, +) / Double(values.count) }

        /// The smallest value that at least this share of the values does not exceed; NaN without values.
        public func quantile(_ share: Double) -> Double {
            guard !values.isEmpty else { return .nan }
            let rank = (share * Double(values.count)).rounded(.up)
            return values[min(values.count - 1, max(0, Int(rank) - 1))]
        }
    }

    /// The traffic of an idle cluster, and the number of live nodes that it declared dead.
    public struct IdleMeasurement: Sendable {
        /// The datagram bytes sent per second and node, including IP and UDP headers.
        public var datagramRate = 0.0
        /// The frame bytes sent per second and node, including IP and TCP headers.
        public var frameRate = 0.0
        public var falseDeaths = 0
        public var nodeHours = 0.0
        public var events = 0
        /// Virtual time that was measured.
        public var span = Span.zero
        /// Real seconds that this took.
        public var wallSeconds = 0.0
    }

    /// Seconds from the silence of one node until every other node calls it dead. The cluster is warm,
    /// latency 1 ms plus an exponential millisecond; `kind` is "crash" (the host falls silent) or "kill" (the
    /// process dies, the host stays).
    public static func detection(nodes: Int, loss: Double, kind: String, seeds: Range<UInt64>) -> Distribution
    {
        Distribution(
            seeds.map { seed in
                var options = faultFreeOptions(nodes, loss, seed)
                options.faultSpan = .seconds(70)
                var chance = SeededGenerator(seed: seed ^ 0x6465_7465_6374)
                let victim = chance.below(nodes)
                let at = chance.span(from: .seconds(20), to: .seconds(30))
                options.extra = [ScheduledFault(at: at, kind == "kill" ? .kill(victim) : .crash(victim))]
                let simulation = Simulation(options)
                simulation.runFaults(stopWhenKnown: true)
                return simulation.report().detections.first { $0.kind == kind }?.span.seconds ?? .infinity
            })
    }

    /// Measures a converged cluster with packet loss, from 20 s on. The fraction `starved` of the nodes
    /// stalls repeatedly for 0.3–8 s, and only deaths of the others count as false.
    ///
    /// - Parameter stopwatch: runs some work and returns the real seconds that it took.
    public static func idleCluster(
        nodes: Int, loss: Double, starved: Double = 0, span: Span, seed: UInt64,
        stopwatch: (() -> Void) -> Double
    ) -> IdleMeasurement {
        var options = faultFreeOptions(nodes, loss, seed)
        options.faultSpan = .seconds(20)
        var chance = SeededGenerator(seed: seed ^ 0x7374_6172_7665)
        for index in 0..<Int(Double(nodes) * starved) {
            var at = Span.seconds(20)
            while at < span + .seconds(20) {
                at = at + chance.span(from: .seconds(1), to: .seconds(20))
                options.extra.append(
                    ScheduledFault(
                        at: at, .stall(index, chance.span(from: .milliseconds(300), to: .seconds(8)))))
            }
        }
        let simulation = Simulation(options)
        simulation.runFaults()
        let before = simulation.report()
        let wallSeconds = stopwatch { simulation.run(for: span) }
        let after = simulation.report()
        let (start, end) = (before.span.seconds, after.span.seconds)
        var quiet = IdleMeasurement()
        quiet.datagramRate = (after.datagramRate * end - before.datagramRate * start) / (end - start)
        quiet.frameRate = (after.frameRate * end - before.frameRate * start) / (end - start)
        quiet.falseDeaths = after.falseDeaths - before.falseDeaths
        quiet.nodeHours = Double(nodes) * (end - start) / 3600
        quiet.wallSeconds = wallSeconds
        quiet.events = after.events - before.events
        quiet.span = Span.seconds(end - start)
        return quiet
    }

    /// Seconds from the healing of a partition into two random halves, which lasted a minute, until all views
    /// agree.
    public static func merging(nodes: Int, seeds: Range<UInt64>) -> Distribution {
        Distribution(
            seeds.map { seed in
                var options = faultFreeOptions(nodes, 0, seed)
                var chance = SeededGenerator(seed: seed ^ 0x6D65_7267_65)
                var groups = (0..<nodes).map { _ in chance.below(2) }
                groups[0] = 0
                groups[nodes - 1] = 1
                options.faultSpan = .seconds(90) + chance.span(from: .zero, to: .seconds(8))
                options.extra = [ScheduledFault(at: .seconds(30), .partition(groups))]
                let simulation = Simulation(options)
                simulation.runFaults()
                simulation.heal()
                return simulation.awaitConvergence(watching: .milliseconds(200))?.seconds ?? .infinity
            })
    }

    static func faultFreeOptions(_ nodes: Int, _ loss: Double, _ seed: UInt64) -> RunOptions {
        var options = RunOptions()
        options.nodes = nodes
        options.seed = seed
        options.joinSpan = .milliseconds(5)
        options.warm = true
        options.network.loss = loss
        options.checks = nodes <= 64
        return options
    }
}
