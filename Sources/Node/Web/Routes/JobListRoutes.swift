import API
import Foundation
import Hummingbird
import NodeRuntime
import NodeState

/// The route `GET /jobs`, which lists the jobs that match its query parameters.
extension WebServer {
    func addJobListRoutes(to router: Router<BasicRequestContext>) {
        router.get("jobs") { request, _ in
            let (jobs, matched) = await self.node.jobs(matching: try JobQuery(request))
            return try Self.json(
                JobsReport(jobs: await self.reports(jobs), links: [], numberMatched: matched))
        }
    }
}

extension JobQuery {
    /// - Throws: `Problem` for a parameter that cannot be understood.
    fileprivate init(_ request: Request) throws {
        self.init()
        func text(_ name: Substring) -> String? { request.uri.queryParameters[name].map(String.init) }
        func invalid(_ name: String, _ value: some StringProtocol, _ remedy: String) -> Problem {
            Problem(.badRequest, "invalid value \(value.prefix(40)) for \(name); use \(remedy)")
        }
        for word in text("state")?.split(separator: ",") ?? [] {
            guard let state = JobState(rawValue: String(word)) else {
                throw invalid("state", word, "running, complete, partial, failed or cancelled")
            }
            states.insert(state)
        }
        (title, idPrefix) = (text("title"), text("id")?.lowercased())
        words = text("q")?.split(separator: " ").map(String.init) ?? []
        if let time = text("since") {
            guard let date = try? Date(time, strategy: .iso8601) else {
                throw invalid("since", time, "a time such as 2026-07-01T00:00:00Z")
            }
            since = date.timeIntervalSince1970
        }
        if let number = text("limit") {
            guard let count = Int(number), count > 0 else {
                throw invalid("limit", number, "an integer of at least 1")
            }
            limit = count
        }
    }
}
