import Foundation
import TestSupport
import Testing

@testable import Client

@Suite(.tags(.sockets)) struct SubmissionTests {
    /// A busy cluster had the job, and the client gave up: the next one that the user submitted was a second
    /// job.
    @Test(.timeLimit(.minutes(1))) func whatIsNotConfirmedIsSubmittedAgainUnderItsID() async throws {
        let id = ClusterClient.newJobID()
        let busy = Data(#"{"title": "", "status": 503, "detail": "not confirmed yet"}"#.utf8)
        let server = ScriptedServer { _, number in
            number < 2
                ? ScriptedServer.says(503, "Retry-After: 1\r\n", busy)
                : ScriptedServer.says(201, "", Data(#"{"jobID": "\#(id)", "copies": 3}"#.utf8))
        }
        let asking = client([try NodeURL(server.url(""))])
        #expect(try await asking.submit(Data("{}".utf8), id: id) == 3)
        #expect(server.asked.count == 3)
        #expect(server.asked.allSatisfy { $0.contains(id) })
        server.stop()
    }

    /// A full disk is not mended by asking again.
    @Test(.timeLimit(.minutes(1))) func aRefusalIsTold() async throws {
        let full = Data(#"{"title": "", "status": 503, "detail": "the disk is full"}"#.utf8)
        let server = ScriptedServer { _, _ in ScriptedServer.says(503, "", full) }
        let asking = client([try NodeURL(server.url(""))])
        await #expect(throws: ClientError.self) {
            try await asking.submit(Data("{}".utf8), id: ClusterClient.newJobID())
        }
        #expect(server.asked.count == 1)
        server.stop()
    }
}
