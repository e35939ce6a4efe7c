import Foundation
import TestSupport
import Testing

@testable import API
@testable import Client

/// Tests what `fetch` does when the replica nodes of a job are lost during its download.
@Suite(.tags(.sockets)) struct OutputRecoveryTests {
    private let refusal = ClientError.noNode(["no reachable node has an intact ndvi.tif"])

    /// Runs a download that fails once, and returns the number of attempts.
    private func attempts(at server: MockServer) async throws -> Int {
        var attempts = 0
        let recovery = OutputRecovery(client([try NodeURL(server.address)]), job: "1")
        let ignore: @Sendable (String) -> Void = { _ in }
        return try await recovery.retrying(notifying: ignore) {
            attempts += 1
            if attempts == 1 { throw refusal }
            return attempts
        }
    }

    /// The node notices the deaths between the first poll and the download, and later a replica node returns.
    @Test func aDownloadIsRepeatedIfTheNodeAnswersOtherwise() async throws {
        let server = try MockServer { request in
            let report = JobReport(
                jobID: "1", status: "successful", title: "", state: "complete", phase: "ended", run: 1,
                coordinator: "a", keepers: [], holders: request.number <= 2 ? [] : ["b"])
            return .init(
                fields: ["Content-Type": "application/json"],
                body: (try? JSONEncoder().encode(report)) ?? Data())
        }
        try await expectEqual(attempts(at: server), 2)
    }

    @Test func itIsNotRepeatedIfNoNodeAnswers() async throws {
        let server = try MockServer { _ in .init(status: 503) }
        await #expect(throws: refusal) { try await attempts(at: server) }
    }
}
