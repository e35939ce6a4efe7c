import API
import Cluster
import Foundation
import TestSupport
import Testing

@testable import NodeRuntime
@testable import NodeState
@testable import Web

/// Tests the HTTP API of one real node, over loopback.
@Suite(.tags(.sockets), .serialized) struct WebServerTests {
    private struct Refusal: Decodable {
        let status: Int
        let title: String
        let detail: String
    }

    @Test(.timeLimit(.minutes(1))) func reportsHealthAndMembers() async throws {
        let testNode = try await WebTestNode()
        try await expectEqual(testNode.ask("/healthz").body, Data("ok\n".utf8))
        let members = try JSONDecoder().decode(
            MembersReport.self, from: try await testNode.ask("/members").body)
        expectEqual(members.node, "\(testNode.node.id)")
        expectEqual(members.members.map(\.isSelf), [true])
        let jobs = try JSONDecoder().decode(JobsReport.self, from: try await testNode.ask("/jobs").body)
        #expect(jobs.jobs.isEmpty)
        try await testNode.stop()
    }

    @Test(.timeLimit(.minutes(1))) func errorsHaveHelpfulMessages() async throws {
        let testNode = try await WebTestNode()
        let cases: [(path: String, method: String, body: String?, status: Int, word: String)] = [
            ("/nowhere", "GET", nil, 404, "there is nothing at"),
            ("/jobs/12", "GET", nil, 404, "32 hexadecimal digits"),
            ("/jobs/" + String(repeating: "0", count: 32), "GET", nil, 404, "no job"),
            ("/processes/mosaic/execution", "POST", "{", 400, "JSON"),
            ("/processes/mosaic/execution", "POST", "{\"inputs\":{}}", 400, "scene"),
            ("/processes/mosaic/execution", "POST", "{}", 400, "`inputs` is missing"),
            (
                "/processes/mosaic/execution", "POST",
                #"{"inputs":{"expressions":[{"name":1,"formula":"nir"}]}}"#, 400,
                "`inputs.expressions[0].name` must be a string"
            ),
            (
                "/processes/mosaic/execution", "POST", #"{"inputs":{"scenes":["/x"],"title":" "}}"#, 400,
                "`title` is blank"
            ),
            ("/search/quicklook", "POST", "{}", 400, "is missing"),
            ("/jobs/" + String(repeating: "0", count: 32), "DELETE", nil, 404, "no job"),
        ]
        for item in cases {
            let answer = try await testNode.ask(item.path, method: item.method, body: item.body)
            expectEqual(answer.status, item.status, "\(item.path)")
            let refusal = try JSONDecoder().decode(Refusal.self, from: answer.body)
            expectEqual(refusal.status, item.status)
            #expect(refusal.detail.contains(item.word), "\(refusal.detail)")
        }
        let large = String(repeating: "x", count: BodyLimit.standard.bytes + 1)
        let answer = try await testNode.ask("/stac/search", method: "POST", body: large)
        expectEqual(answer.status, 413)
        try await testNode.stop()
    }

    @Test(.timeLimit(.minutes(1))) func aWrongMethodGetsTheAllowedMethods() async throws {
        let testNode = try await WebTestNode()
        for (method, path, allowed) in [
            ("DELETE", "/jobs", "GET, HEAD"), ("PUT", "/stac/search", "GET, HEAD, POST"),
            ("GET", "/processes/mosaic/execution", "POST"), ("POST", "/app.js", "GET, HEAD"),
            ("POST", "/jobs/" + String(repeating: "0", count: 32), "GET, HEAD, DELETE"),
        ] {
            let answer = try await testNode.ask(path, method: method)
            expectEqual(answer.status, 405, "\(path)")
            #expect(answer.headers["Allow"] as? String == allowed, "\(path)")
            #expect(answer.headers["Content-Security-Policy"] != nil, "\(path)")
        }
        try await expectEqual(testNode.ask("/nowhere", method: "DELETE").status, 404)
        try await testNode.stop()
    }

    /// A client would take a body for the beginning of the next response.
    @Test(.timeLimit(.minutes(1))) func aResponseToHeadHasTheLengthOfGetAndNoBody() async throws {
        let testNode = try await WebTestNode()
        for (path, status) in [("/", 200), ("//app.js", 200), ("/healthz", 200), ("/no.js", 404)] {
            let head = try await testNode.answer(toLines: ["HEAD \(path) HTTP/1.1", "Host: localhost"])
            expectTrue(head.hasPrefix("HTTP/1.1 \(status)") && head.hasSuffix("\r\n\r\n"), "\(head)")
            guard status == 200 else { continue }
            let length = try await testNode.ask(path).body.count
            expectTrue(length > 0 && head.contains("Content-Length: \(length)\r\n"), "\(head)")
        }
        try await testNode.stop()
    }

    @Test(.timeLimit(.minutes(1))) func titlesKeep200Characters() async throws {
        let testNode = try await WebTestNode()
        for title in [String(repeating: "a", count: 200), String(repeating: "山", count: 200)] {
            let body = "{\"inputs\":{\"scenes\":[\"/no/such/scene\"],\"title\":\"\(title)\"}}"
            let answer = try await testNode.ask("/processes/mosaic/execution", method: "POST", body: body)
            expectEqual(answer.status, 201)
            let jobs = try JSONDecoder().decode(JobsReport.self, from: try await testNode.ask("/jobs").body)
                .jobs
            #expect(jobs.contains { $0.title == title })
        }
        try await testNode.stop()
    }

    @Test(.timeLimit(.minutes(1))) func anIdStandsForOneRequest() async throws {
        let testNode = try await WebTestNode()
        func submit(_ index: String) async throws -> (status: Int, body: Data) {
            let id = String(repeating: "7", count: 32)
            let inputs = "{\"scenes\":[\"/no/such/scene\"],\"indices\":[\"\(index)\"]}"
            let body = "{\"inputs\":\(inputs),\"jobID\":\"\(id)\"}"
            let answer = try await testNode.ask("/processes/mosaic/execution", method: "POST", body: body)
            return (answer.status, answer.body)
        }
        try await expectEqual(submit("ndvi").status, 201)
        try await expectEqual(submit("ndvi").status, 201)
        let other = try await submit("ndsi")
        expectEqual(other.status, 409)
        let refusal = try JSONDecoder().decode(Refusal.self, from: other.body)
        #expect(refusal.detail.contains("exists with different options"))
        try await testNode.stop()
    }

    @Test(.timeLimit(.minutes(1))) func writesNeedTheToken() async throws {
        let testNode = try await WebTestNode(AccessRules(token: "secret word"))
        let path = "/processes/mosaic/execution"
        try await expectEqual(testNode.ask(path, method: "POST", body: "{}").status, 401)
        let wrong = try await testNode.ask(
            path, method: "POST", body: "{}", headers: ["Authorization": "Bearer secret worm"])
        expectEqual(wrong.status, 401)
        let right = try await testNode.ask(
            path, method: "POST", body: "{}", headers: ["Authorization": "Bearer secret word"])
        expectEqual(right.status, 400)
        try await expectEqual(testNode.ask("/jobs").status, 200)
        try await testNode.stop()
    }

    @Test func aJobSaysWhatItWaitsFor() {
        var reign = TermState(term: Term(counter: 1, node: NodeID(short: 5), start: 6))
        (reign.phase, reign.reason) = (.planning, "waiting for a node")
        func message() -> String? {
            let state = RunState(run: .first, outcome: .running, author: reign.term)
            return JobReport(
                JobView(
                    JobHeader(
                        id: JobID(high: 1, low: 2), title: "ndvi", request: Digest(1, 2, 3, 4),
                        termState: reign,
                        state: state))
            ).message
        }
        expectEqual(message(), "waiting for a node")
        reign.phase = .running
        expectEqual(message(), nil)
    }
}
