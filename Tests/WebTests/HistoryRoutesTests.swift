import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
import NIOFoundationEssentialsCompat
import NodeState
import Requests
import TestSupport
import Testing

@testable import Web

/// Tests a job's history, as JSON and as an HTML report.
@Suite(.tags(.sockets), .serialized) struct HistoryRoutesTests {
    @Test(.timeLimit(.minutes(3))) func aFinishedJobHasAHistory() async throws {
        let name: @Sendable (inout MosaicRequest) -> Void = { $0.title = "a <b> & \"c\"" }
        try await FinishedMosaic.withClient(size: 512, change: name) { client, mosaic in
            let answer = try await client.get("/jobs/\(mosaic.job)/history")
            let story = try JSONDecoder().decode(JobHistoryReport.self, from: Data(buffer: answer.body))
            expectEqual(story.state, .complete)
            #expect(story.events.map(\.text).contains("The job is complete"))
            expectEqual(story.scenes.count, 1)
            let timeline = try unwrap(story.timeline)
            expectEqual(timeline.rows.count, 1)
            #expect(timeline.rows[0].bars.contains { $0.kind == "rendered" })
            #expect(timeline.reason != nil)
            // The task durations match those in the timeline.
            let grid = try await client.get("/jobs/\(mosaic.job)/tasks")
            let tasks = try JSONDecoder().decode(TaskGridAnswer.self, from: Data(buffer: grid.body)).tasks
            for bar in timeline.rows[0].bars where bar.kind == "rendered" && bar.count == 1 {
                let seconds = try unwrap(tasks[bar.task].seconds)
                #expect(abs(seconds - (bar.end - bar.begin)) < 0.02, "task \(bar.task)")
            }
            let report = try await client.get("/jobs/\(mosaic.job)/report")
            let page = String(buffer: report.body)
            #expect(page.contains("<h1>a &lt;b&gt; &amp; &quot;c&quot;</h1>"))
            #expect(page.contains("class=\"rendered\""))
            // The report loads no external resources.
            for word in ["<script", "<link", "src=", "url(", "http:", "https:", "@import"] {
                #expect(!page.contains(word), "the report has \(word)")
            }
        }
    }

    /// Anybody can forge `X-Forwarded-For`, so the connection's address is recorded, too.
    @Test func clientsAreIdentified() {
        func client(_ fields: (HTTPField.Name, String)...) -> String? {
            var headers = HTTPFields()
            for (name, value) in fields { headers[name] = value }
            return RequesterMiddleware<BasicRequestContext>.client(headers)
        }
        expectEqual(client(), nil)
        expectEqual(client((.clientAddress, "10.0.0.7")), "10.0.0.7")
        expectEqual(
            client((.clientAddress, "10.0.0.7"), (.userAgent, "Mozilla/5.0 (X11)")), "10.0.0.7 (web page)")
        expectEqual(
            client((.clientAddress, "::1"), (.forwardedFor, "192.0.2.1, 10.0.0.1"), (.userAgent, "curl/8")),
            "192.0.2.1 through ::1 (curl/8)")
    }
}
