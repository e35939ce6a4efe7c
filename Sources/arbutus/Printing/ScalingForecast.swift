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

    /// Simulates the job on the fastest node alone. That node would need days for very many sheets, so the
    /// time of the first of them is scaled by their share of the work.
    func makespanOnFastestNode(limit: Span) -> Span? {
        let maxSheets = 32
        var alone = onFastestNode
        guard let job = jobs.first, job.sheets > maxSheets else {
            return Simulation.runJob(alone, limit: limit).makespan
        }
        let tasks = job.tasks.prefix(1 + (job.tasks.count - 1) * maxSheets / job.sheets)
        alone.jobs[0].tasks = Array(tasks)
        alone.jobs[0].sheets = maxSheets
        alone.jobs[0].planningSeconds *= Double(maxSheets) / Double(job.sheets)
        let factor = job.tasks.reduce(0) { $0 + $1.seconds } / tasks.reduce(0) { $0 + $1.seconds }
        return Simulation.runJob(alone, limit: limit).makespan.map { $0 * factor }
    }

    /// The options that run this job on the fastest node alone, without faults.
    private var onFastestNode: Self {
        var alone = self
        (alone.nodes, alone.speeds, alone.checks) = (1, [nodeSpeeds.max() ?? 1], false)
        alone.kinds = []
        alone.extra = []
        alone.faultSpan = .seconds(2)
        return alone
    }
}
