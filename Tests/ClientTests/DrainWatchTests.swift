import Foundation
import TestClock
import TestSupport
import Testing
import Threads

@testable import API
@testable import Client

/// Tests that `drain` reports success only on a confirmation, whatever happens to the node that it asks.
@Suite(.tags(.sockets)) struct DrainWatchTests {
    /// Follows the drain of node `a`, about which a server gives these answers before it fails.
    private func follow(askedAt asked: String, _ answers: [(state: String, isHandedOver: Bool)]) async throws
        -> Int
    {
        let time = TestClock(isRunning: true)
        let server = try MockServer { request in
            let number = request.number - 1
            guard number < answers.count else {
                time.advance(by: .seconds(31))
                return .init(status: 503)
            }
            var member = MemberReport(
                node: "a", state: answers[number].state, address: "", epoch: 1, isSelf: asked == "a",
                isDraining: true)
            member.isHandedOver = answers[number].isHandedOver
            let body = try? JSONEncoder().encode(MembersReport(node: asked, members: [member]))
            return .init(fields: ["Content-Type": "application/json"], body: body ?? Data())
        }
        var watch = DrainWatch(client([try NodeURL(server.address)], clock: time.clock), node: "a")
        return try await watch.run()
    }

    @Test(.timeLimit(.minutes(1))) func aNodeThatStopsAnsweringHasNotLeft() async {
        await #expect { try await follow(askedAt: "a", [("alive", false)]) } throws: {
            "\($0)".contains("Keep its disk")
        }
    }

    @Test(.timeLimit(.minutes(1))) func aNodeThatDiesHasNotLeft() async {
        await #expect { try await follow(askedAt: "b", [("alive", false), ("dead", false)]) } throws: {
            "\($0)".contains("died")
        }
    }

    @Test(.timeLimit(.minutes(1))) func aConfirmationEndsTheWait() async throws {
        try await expectEqual(follow(askedAt: "b", [("alive", false), ("left", false)]), 0)
        try await expectEqual(follow(askedAt: "a", [("alive", false), ("alive", true)]), 0)
    }
}
