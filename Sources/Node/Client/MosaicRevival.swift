public import API
import Foundation

/// Sees to it that a finished job's mosaic is on a live node before it is fetched. When all that had a copy
/// are gone, the job is resumed: the tasks that other nodes still have are not rendered again.
public struct MosaicRevival: Sendable {
    private let client: ClusterClient
    private let job: String
    /// A node that has just started, and is asked here, meets the others within so many seconds.
    var timeout = 10.0
    /// Seconds between two looks.
    var period = 1.0

    /// - Parameter job: its whole id.
    public init(_ client: ClusterClient, job: String) { (self.client, self.job) = (client, job) }

    /// - Parameter tell: gets a sentence when this takes a while.
    /// - Returns: the job, which has ended if it had before.
    /// - Throws: `ClientError`; `CancellationError`.
    public func run(saying tell: @Sendable (String) -> Void) async throws -> JobReport {
        let end = ContinuousClock.now + .seconds(timeout)
        var now = try await look()
        if now.lacksHolders {
            tell("arbutus: no reachable node has the mosaic of job \(job); waiting for one")
        }
        while now.lacksHolders, ContinuousClock.now < end {
            try await Task.sleep(for: .seconds(period))
            now = try await look()
        }
        guard now.lacksHolders else { return now }
        tell("arbutus: assembling the mosaic of job \(job) again from its tasks")
        _ = try await client.resume(job)
        return try await JobWatch(client, job: job).run { _ in }
    }

    /// The job as the first node sees it that can reach its mosaic: one may be cut off, or behind.
    private func look() async throws -> JobReport {
        let first = try await client.job(job).job
        guard first.holders.isEmpty else { return first }
        for _ in client.nodes.dropFirst() {
            client.skip(client.node)
            let other = try await client.job(job).job
            if !other.holders.isEmpty, other.run >= first.run { return other }
        }
        return first
    }
}
