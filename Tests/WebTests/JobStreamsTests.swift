import Cluster
import Foundation
import Hummingbird
import TestSupport
import Testing
import Threads

@testable import NodeState
@testable import Web

/// Tests that the subscribers of a job get each event exactly once, even after reconnecting.
@Suite(.tags(.sockets)) struct JobStreamsTests {
    private let job = JobView(
        JobHeader(
            id: JobID(high: 1, low: 2), title: "ndvi", request: Digest(1, 2, 3, 4),
            term: Term(counter: 3, node: NodeID(short: 5), start: 6)))

    private func id(_ number: UInt64) -> LiveEventID { LiveEventID(term: 3, number: number) }

    private func events(_ numbers: ClosedRange<UInt64>) -> LiveEvents {
        LiveEvents(
            events: numbers.map { LiveEvent(id: id($0), time: 0, what: .other(name: "task")) },
            last: id(numbers.upperBound), hasGap: false)
    }

    /// Returns the ids of all events that a client received.
    private func received(_ client: EventClient) async -> [String] {
        var text = ""
        for await bytes in client.stream { text += String(buffer: bytes) }
        return text.split(separator: "\n").filter { $0.hasPrefix("id: ") }.map { String($0.dropFirst(4)) }
    }

    @Test(.timeLimit(.minutes(1))) func aReconnectingClientGetsEachEventOnce() async {
        let watch = JobStreams.Watch(clock: .system)
        let first = watch.join(job, after: nil, events(1...2))
        let reading = Task { for await _ in first.stream {} }
        reading.cancel()
        await reading.value
        expectEqual(watch.broadcaster.count, 0)
        // This client received events 3 and 4 from another node.
        let second = watch.join(job, after: id(4), events(5...6))
        // The result of a poll that began before the client joined is discarded.
        #expect(!watch.publish(job, events(3...5), after: id(2)))
        #expect(watch.publish(job, events(7...8), after: id(6)))
        // Event 9 is in this client's backlog, but has not been broadcast yet.
        let third = watch.join(job, after: id(7), events(8...9))
        #expect(watch.publish(job, events(9...10), after: id(8)))
        watch.broadcaster.finish()
        await expectEqual(received(second), ["3.5", "3.6", "3.7", "3.8", "3.9", "3.10"])
        await expectEqual(received(third), ["3.8", "3.9", "3.10"])
    }

    @Test func whatHappenedIsOneAnswer() throws {
        struct Answer: Decodable {
            struct Item: Decodable {
                let id: String
                let event: String
                let data: Fields
            }
            struct Fields: Decodable { let job: String }
            let last: String
            let reload: Bool
            let events: [Item]
        }
        let bytes = try JSONEncoder().encode(EventsAnswer(job, events(1...2)))
        let answer = try JSONDecoder().decode(Answer.self, from: bytes)
        expectEqual(answer.events.map(\.id), ["3.1", "3.2"])
        #expect(answer.events.allSatisfy { $0.event == "task" && $0.data.job == "\(job.id)" })
        expectEqual(answer.last, "3.2")
        #expect(!answer.reload)
    }

    @Test func anEventTellsWhatAndWhen() {
        let news = TaskUpdate(task: 3, state: "running", node: "a", attempts: 1)
        expectEqual(
            ServerSentEvent.text(LiveEvent(id: id(4), time: 12.5, what: .task(news))),
            "id: 3.4\nevent: task\n"
                + #"data: {"attempts":1,"node":"a","state":"running","task":3,"time":12.5}"# + "\n\n")
    }
}
