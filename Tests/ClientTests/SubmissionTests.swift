import Foundation
import TestClock
import TestSupport
import Testing
import Threads

@testable import Client

/// Tests the client's retries and failover when it submits a job to scripted servers.
@Suite(.tags(.sockets)) struct SubmissionTests {
    /// A busy cluster may have the job without confirming it. Submitting under a new id would duplicate it.
    @Test(.timeLimit(.minutes(1))) func whatIsNotConfirmedIsSubmittedAgainUnderItsID() async throws {
        let id = ClusterClient.newJobID()
        let busy = Data(#"{"title": "", "status": 503, "detail": "not confirmed yet"}"#.utf8)
        let server = try MockServer { request in
            request.number <= 2
                ? .init(status: 503, fields: ["Retry-After": "1"], body: busy)
                : .json(#"{"jobID": "\#(id)", "copies": 3}"#, status: 201)
        }
        let time = TestClock()
        let api = client([try NodeURL(server.address)], clock: time.clock)
        let submitting = Task { try await api.submit(Data("{}".utf8), id: id) }
        try await eventually("the client has tried twice more") {
            time.advance(by: .seconds(1))
            return server.requests.count >= 3
        }
        try await expectEqual(submitting.value, 3)
        expectEqual(server.requests.count, 3)
        #expect(server.requests.allSatisfy { $0.json["jobID"] as? String == id })
    }

    @Test(.timeLimit(.minutes(1))) func anOlderNodeIsSkippedOrReported() async throws {
        let id = ClusterClient.newJobID()
        let unknown = Data(#"{"title": "", "status": 400, "detail": "unknown key `new`"}"#.utf8)
        let members = """
            {"node": "1", "members": [{"node": "1", "name": "vm1", "state": "alive", "address": "",
            "epoch": 1, "facts": {"node": "1", "version": "0.1.0", "load": 0, "cores": 1, "memory": 1,
            "memoryLimit": 1,
            "slots": 1, "running": 0, "queued": 0, "coordinates": 0, "uptime": 1, "steals": []}}]}
            """
        let old = try MockServer { request in
            request.target.hasPrefix("/members") ? .json(members) : .init(status: 400, body: unknown)
        }
        let new = try MockServer { _ in
            .json(#"{"jobID": "\#(id)", "copies": 2}"#, status: 201)
        }
        let nodes = try [old, new].map { try NodeURL($0.address) }
        try await expectEqual(client(nodes).submit(Data("{}".utf8), id: id), 2)
        let error = await #expect(throws: ClientError.self) {
            try await ClusterClient([nodes[0]], clock: .system, version: "9.0.0").submit(
                Data("{}".utf8), id: id)
        }
        expectEqual(
            error?.description.hasPrefix(
                "unknown key `new`. This program is version 9.0.0, and vm1 runs 0.1.0"), true)
    }

    /// A retry does not help against a full disk.
    @Test(.timeLimit(.minutes(1))) func aRefusalIsReportedWithoutRetry() async throws {
        let full = Data(#"{"title": "", "status": 503, "detail": "the disk is full"}"#.utf8)
        let server = try MockServer { _ in .init(status: 503, body: full) }
        let api = client([try NodeURL(server.address)])
        await #expect(throws: ClientError.self) {
            try await api.submit(Data("{}".utf8), id: ClusterClient.newJobID())
        }
        expectEqual(server.requests.count, 1)
    }
}
