import Foundation
import TestClock
import TestSupport
import Testing
import Threads

@testable import Web

/// Tests that a client cannot impersonate the node's user, exhaust its file descriptors, or keep it busy.
@Suite(.tags(.sockets)) struct ConnectionTests {
    /// Runs curl as another Unix user, and returns its output.
    private func curlAsOtherUser(_ path: String, _ testNode: WebTestNode, _ options: [String] = [])
        async throws
        -> String
    {
        let (process, out) = (Process(), Pipe())
        process.executableURL = URL(filePath: "/usr/bin/setpriv")
        process.arguments =
            [
                "--reuid=61002", "--regid=61002", "--clear-groups", "curl", "-s", "--noproxy", "*", "-w",
                "%{http_code}",
            ]
            + options + ["http://127.0.0.1:\(testNode.port)\(path)"]
        process.standardOutput = out
        try process.run()
        let file = out.fileHandleForReading
        return try await WebTestNode.onBackgroundThread {
            String(decoding: try file.readToEnd() ?? Data(), as: UTF8.self)
        }
    }

    @Test(.enabled(if: geteuid() == 0, "only root can ask as another user"), .timeLimit(.minutes(1)))
    func anotherUserSeesOnlyHealthAndMetrics() async throws {
        let testNode = try await WebTestNode(AccessRules(isOwnUserOnly: true))
        try await expectEqual(testNode.ask("/jobs").status, 200)
        for path in ["/", "/jobs", "/scenes", "/metrics/../jobs"] {
            let answer = try await curlAsOtherUser(
                path, testNode, ["-H", "X-Arbutus-User: 0", "--path-as-is"])
            expectTrue(answer.hasSuffix("403") && answer.contains("users: all"), "\(path): \(answer)")
        }
        #expect(try await curlAsOtherUser("/jobs/1", testNode, ["-X", "DELETE"]).hasSuffix("403"))
        for path in ["/healthz", "/metrics"] {
            #expect(try await curlAsOtherUser(path, testNode).hasSuffix("200"))
        }
        try await testNode.stop()
    }

    @Test(.timeLimit(.minutes(1)), arguments: [("/stac/search", 413), ("/entries", 401)])
    func anEarlyErrorReachesAClientThatIsStillSending(path: String, status: Int) async throws {
        let testNode = try await WebTestNode(AccessRules(token: "secret word"))
        let body = " ".repeated(30 << 20)
        let answer = try await testNode.answer(
            toLines: ["POST \(path) HTTP/1.1", "Host: localhost", "Content-Length: \(body.utf8.count)"],
            body: body)
        #expect(answer.hasPrefix("HTTP/1.1 \(status)"))
        try await testNode.stop()
    }

    @Test(.timeLimit(.minutes(1))) func idleConnectionsGiveWayToNewOnes() async throws {
        let testNode = try await WebTestNode(maxConnections: 4)
        let idle = try (0..<12).map { _ in try WebTestNode.connect(to: UInt16(testNode.port)) }
        defer { for connection in idle { close(connection) } }
        func open() -> Int {
            idle.count { connection in
                var byte: UInt8 = 0
                return recv(connection, &byte, 1, Int32(MSG_DONTWAIT)) < 0 && errno == EAGAIN
            }
        }
        try await eventually("at most four connections are open") { open() <= 4 }
        try await expectEqual(testNode.status(ofLines: "GET /jobs HTTP/1.1", "Host: localhost"), 200)
        #expect(open() > 0)
        try await testNode.stop()
    }

    @Test func aSearchEndsWhenItsTimeIsUsedUp() async {
        let time = TestClock()
        var search = SearchTime(limit: .seconds(10), clock: time.clock)
        var tested = 0
        await #expect(throws: Problem.self) {
            try await search.filter(Array(0..<1000)) { _ in
                tested += 1
                time.advance(by: .seconds(4))
                return true
            }
        }
        expectEqual(tested, 3)
    }
}
