public import API
import Foundation

/// Sees to it that a finished job's mosaic is on a live node before it is fetched. When all that had a copy
/// are gone, the job is resumed: the tasks that other nodes still have are not rendered again.
public struct MosaicRevival: Sendable {
    private let client: ClusterClient
    private let job: String
    /// A node that has just started, and is asked here, meets the others within so many seconds.
    var timeout = 10.0
    /// The cluster notices the death of a node within this many seconds.
    var detectionTimeout = 30.0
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
        tell("arbutus: computing the lost files of job \(job) again")
        _ = try await client.resume(job)
        return try await JobWatch(client, job: job).run { _ in }
    }

    /// Runs a download, and repeats it if its files had to be computed again. That happens when their
    /// holders die during the download, or died so recently that the cluster had not noticed.
    public func retrying<Files>(
        saying tell: @Sendable (String) -> Void, _ download: () async throws -> Files
    ) async throws -> Files {
        do {
            return try await download()
        } catch ClientError.refused(let status, let detail) where [502, 503].contains(status) {
            tell("arbutus: \(detail); waiting before a retry")
            let end = ContinuousClock.now + .seconds(detectionTimeout)
            while ContinuousClock.now < end, try await !look().lacksHolders {
                try await Task.sleep(for: .seconds(period))
            }
            _ = try await run(saying: tell)
            return try await download()
        }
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
