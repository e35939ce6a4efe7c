import Cluster
import Foundation
import Mosaic
import NIOCore
import NodeRuntime
import TestSupport
import Testing

@testable import Web

/// The one stream of a browser, and what a page is told of a job before it.
@Suite(.tags(.sockets), .serialized) struct PageStreamTests {
    /// What a client is told until it has heard all `words`.
    private func heard(_ client: EventClient, until words: String...) async -> String {
        var text = ""
        for await bytes in client.stream {
            text += String(buffer: bytes)
            if words.allSatisfy({ text.contains($0) }) { break }
        }
        return text
    }

    private func submit(to station: Station) async throws -> JobID {
        var request = MosaicRequest()
        request.scenes = ["/no/such/scene"]
        return try await station.node.submit(request).id
    }

    @Test(.timeLimit(.minutes(1))) func aPageHearsEachSecondThatItsNodeIsWell() async throws {
        let station = try await Station()
        let client = station.server.pageStream(of: [], station.server.members)
        let text = await heard(client, until: "event: members")
        #expect(text.contains("\(station.node.id)"))
        for _ in 1...2 { _ = await heard(client, until: "event: alive") }
        client.finish()
        try await station.stop()
    }

    @Test(.timeLimit(.minutes(1))) func anEndedJobHasNoStreamUntilItIsResumed() async throws {
        let station = try await Station()
        let job = try await submit(to: station)
        let path = "/jobs/\(job)"
        _ = try await station.ask(path, method: "DELETE")
        _ = try await station.node.end(of: job)
        let wish = try #require(JobWish("\(job)"))
        let client = station.server.pageStream(of: [wish], station.server.members)
        _ = await heard(client, until: "event: members")
        #expect(station.server.streams.count == 0)
        #expect(try await station.ask(path + "/resume", method: "POST").status == 200)
        let text = await heard(client, until: "event: state", #""job":"\#(job)""#)
        #expect(text.contains(#""run":2"#))
        #expect(station.server.streams.count == 1)
        client.finish()
        #expect(station.server.streams.count == 0)
        try await station.stop()
    }

    /// The page was opened at the job's last moment, or had no connection then.
    @Test(.timeLimit(.minutes(1))) func aPageThatMissedTheEndOfAJobHearsOfIt() async throws {
        let station = try await Station()
        let job = try await submit(to: station)
        _ = try await station.ask("/jobs/\(job)", method: "DELETE")
        // It may have failed for want of its scene before it was cancelled.
        let end = try await station.node.end(of: job).state.rawValue
        let wish = try #require(JobWish("\(job):1.0"))
        let client = station.server.pageStream(of: [wish], station.server.members)
        _ = await heard(client, until: "event: state", #""state":"\#(end)""#)
        client.finish()
        try await station.stop()
    }

    @Test func aWishNamesAJobAndWhatIsKnownOfIt() {
        let id = String(repeating: "7", count: 32)
        #expect(JobWish(id)?.last == nil)
        #expect(JobWish(id + ":3.14")?.last == LiveEventID(term: 3, number: 14))
        for text in ["", "7", id + ":", id + ":x"] { #expect(JobWish(text) == nil) }
    }
}
