public import API
import Foundation
import Threads

/// Ensures that a finished job's mosaic is on a live node before it is fetched. It waits for a replica node
/// first, and then resumes the job with its plan. If that run fails, the files return with their nodes.
public struct OutputRecovery: Sendable {
    private let client: ClusterClient
    private let job: String
    /// The seconds to wait for a replica node, since a node that has just started must first find its peers.
    var timeout = 10.0
    /// The seconds to wait for a replica node that was shut down or has a bad disk, and may soon be back.
    var restartTimeout = 30.0
    /// The cluster notices the death of a node within this many seconds.
    var detectionTimeout = 30.0
    /// The polling interval in seconds.
    var period = 1.0

    /// - Parameter job: the job's full id.
    public init(_ client: ClusterClient, job: String) {
        self.client = client
        self.job = job
    }

    /// - Parameter notify: receives a message when this takes a while.
    /// - Returns: the job's latest status.
    /// - Throws: `ClientError`; `CancellationError`.
    public func run(notifying notify: @Sendable (String) -> Void) async throws -> JobReport {
        var report = try await poll()
        guard report.lacksReplicas else { return report }
        notify("arbutus: no reachable node has the mosaic of job \(job); waiting for one")
        let deadline =
            client.clock.now + .seconds(await isReplicaExpected(report) ? restartTimeout : timeout)
        while report.lacksReplicas, client.clock.now < deadline {
            try await client.clock.sleep(for: .seconds(period))
            report = try await poll()
        }
        guard report.lacksReplicas else { return report }
        // If the request cannot be read, the resume fails and says why.
        struct Stored: Decodable {
            struct Inputs: Decodable { let function: String? }
            let inputs: Inputs
        }
        if (try? await client.value(Stored.self, .anywhere("/jobs/\(job)/request")))?.inputs.function != nil {
            throw ClientError.refused(
                status: 409,
                detail:
                    "the files of job \(job) are lost, and fetch does not run Python functions; to compute "
                    + "them again, use: arbutus resume \(job)"
            )
        }
        notify("arbutus: computing the lost files of job \(job) again")
        do { _ = try await client.resume(job) } catch ClientError.refused(409, let detail) {
            // A replica node may have come back at the last moment, or somebody else has resumed the job.
            guard try await !poll().lacksReplicas else {
                throw ClientError.refused(status: 409, detail: detail)
            }
        }
        report = try await JobWatch(client, job: job).run { _ in }
        guard report.ending == .failed else { return report }
        throw ClientError.refused(
            status: 409,
            detail:
                "no reachable node has the files of job \(job), and computing them again has failed: "
                + (report.message ?? report.state)
        )
    }

    private func isReplicaExpected(_ report: JobReport) async -> Bool {
        let nodes = Set(report.storage?.offline.flatMap(\.nodes) ?? [])
        // Without the list of members, the shorter wait applies.
        guard !nodes.isEmpty, let members = try? await client.members().members.members else { return false }
        return members.contains { nodes.contains($0.node) && ($0.hasShutDown == true || $0.state == "alive") }
    }

    /// Runs a download, and repeats it if its files had to be computed again. That happens when their replica
    /// nodes die during the download, or died so recently that the cluster had not noticed.
    public func retrying<Files>(
        notifying notify: @Sendable (String) -> Void, _ download: () async throws -> Files
    ) async throws -> Files {
        let detail: String
        do {
            return try await download()
        } catch ClientError.refused(let status, let text) where [502, 503].contains(status) {
            detail = text
        } catch ClientError.noNode(let reasons) {
            // A node that has just noticed the deaths answers 503, as one that is shutting down does.
            guard (try? await poll()) != nil else { throw ClientError.noNode(reasons) }
            detail = reasons.joined(separator: "; ")
        }
        notify("arbutus: \(detail); waiting before a retry")
        let deadline = client.clock.now + .seconds(detectionTimeout)
        while client.clock.now < deadline, try await !poll().lacksReplicas {
            try await client.clock.sleep(for: .seconds(period))
        }
        _ = try await run(notifying: notify)
        return try await download()
    }

    /// Returns the report of the first node that can reach the mosaic; a node may be cut off or out of date.
    private func poll() async throws -> JobReport {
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
