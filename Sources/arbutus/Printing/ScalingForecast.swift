import Cluster
import Foundation
import Simulator

/// Compares a job's simulated duration on a cluster with its duration on the fastest node alone, from
/// submission to completion.
struct ScalingForecast: Codable {
    var oneNodeSeconds: Double
    var speedUp: Double
    /// The speed-up divided by the ideal speed-up for these nodes.
    var efficiency: Double

    /// Returns nil if one of the two jobs did not end in time.
    init?(_ seconds: Double?, oneNode: Span?, _ options: Simulation.Options) {
        guard let seconds, let oneNode else { return nil }
        oneNodeSeconds = oneNode.seconds
        speedUp = oneNode.seconds / seconds
        efficiency = speedUp * (options.nodeSpeeds.max() ?? 1) / options.nodeSpeeds.reduce(0, +)
    }

    func addRows(to table: inout Table) {
        table.add(
            "speed-up",
            String(format: "%.2f", speedUp) + "; one node alone takes \(Quantity.duration(oneNodeSeconds))")
        table.add("efficiency", String(format: "%.1f %%, from submission to completion", 100 * efficiency))
    }
}

extension Simulation.Options {
    fileprivate var nodeSpeeds: [Double] { (0..<nodes).map { speeds[$0 % speeds.count] } }

    /// The options that run this job on the fastest node alone, without faults.
    var onFastestNode: Self {
        var alone = self
        (alone.nodes, alone.speeds, alone.checks) = (1, [nodeSpeeds.max() ?? 1], false)
        alone.kinds = []
        alone.extra = []
        alone.faultSpan = .seconds(2)
        return alone
    }
}
