import Cluster
import Foundation
import NIOCore
import NodeState
import Requests
import Sample
import Synchronization
import TestClock
import TestSupport
import Testing
import Threads

@testable import NodeRuntime
@testable import NodeWork
@testable import Web

/// Tests the combined stream of member and job events that the web UI uses.
@Suite(.tags(.sockets), .serialized) struct PageStreamTests {
    /// Reads a client's stream until it contains all `words`.
    private func received(_ client: EventClient, until words: String...) async -> String {
        var text = ""
        for await bytes in client.stream {
            text += String(buffer: bytes)
            if words.allSatisfy({ text.contains($0) }) { break }
        }
        return text
    }

    private func submit(to testNode: WebTestNode) async throws -> JobID {
        var request = MosaicRequest()
        request.scenes = ["/no/such/scene"]
        return try await testNode.node.submit(request).id
    }

    @Test(.timeLimit(.minutes(1))) func aPageGetsAHeartbeatEachSecond() async throws {
        let time = TestClock(isRunning: true)
        let testNode = try await WebTestNode(clock: time.clock)
        let client = testNode.server.pageStream(of: [], testNode.server.members)
        let text = await received(client, until: "event: members")
        #expect(text.contains("\(testNode.node.id)"))
        let heartbeats = Mutex(0)
        let reading = Task {
            for await bytes in client.stream where bytes == ServerSentEvent.alive {
                heartbeats.withLock { $0 += 1 }
            }
        }
        try await eventually("two more heartbeats have come") {
            time.advance(by: .seconds(1))
            return heartbeats.withLock { $0 >= 2 }
        }
        client.finish()
        await reading.value
        try await testNode.stop()
    }

    @Test(.timeLimit(.minutes(1))) func anEndedJobHasNoStreamUntilItIsResumed() async throws {
        let testNode = try await WebTestNode()
        var request = MosaicRequest()
        request.scenes = try SampleWriter(
            SampleOptions(outputFolder: testNode.folder + "/scenes", size: 64, granules: 1)
        ).write { _ in }
        // A run that ends before the stream has seen it gives no events, so the job must not finish.
        testNode.node.shell.assembler.queue.queue.suspend()
        let job = try await testNode.node.submit(request).id
        let path = "/jobs/\(job)"
        _ = try await testNode.ask(path, method: "DELETE")
        _ = try await testNode.node.end(of: job)
        let subscription = try unwrap(JobSubscription("\(job)"))
        let client = testNode.server.pageStream(of: [subscription], testNode.server.members)
        _ = await received(client, until: "event: members")
        expectEqual(testNode.server.streams.count, 0)
        try await expectEqual(testNode.ask(path + "/resume", method: "POST").status, 200)
        let text = await received(client, until: "event: state", #""job":"\#(job)""#)
        #expect(text.contains(#""run":2"#))
        expectEqual(testNode.server.streams.count, 1)
        client.finish()
        expectEqual(testNode.server.streams.count, 0)
        testNode.node.shell.assembler.queue.queue.resume()
        try await testNode.stop()
    }

    /// The page was opened at the job's last moment, or had no connection then.
    @Test(.timeLimit(.minutes(1))) func aPageThatMissedTheEndOfAJobHearsOfIt() async throws {
        let testNode = try await WebTestNode()
        let job = try await submit(to: testNode)
        _ = try await testNode.ask("/jobs/\(job)", method: "DELETE")
        // It may have failed for want of its scene before it was cancelled.
        let end = try await testNode.node.end(of: job).state.rawValue
        let subscription = try unwrap(JobSubscription("\(job):1.0"))
        let client = testNode.server.pageStream(of: [subscription], testNode.server.members)
        _ = await received(client, until: "event: state", #""state":"\#(end)""#)
        client.finish()
        try await testNode.stop()
    }

    @Test func aSubscriptionNamesAJobAndItsLastEvent() {
        let id = String(repeating: "7", count: 32)
        expectEqual(JobSubscription(id)?.last, nil)
        expectEqual(JobSubscription(id + ":3.14")?.last, LiveEventID(term: 3, number: 14))
        for text in ["", "7", id + ":", id + ":x"] { expectEqual(JobSubscription(text), nil) }
    }
}
