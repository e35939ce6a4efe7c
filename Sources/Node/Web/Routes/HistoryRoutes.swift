import Engine
import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
import NodeRuntime

// What is remembered of jobs, also when their coordinators are gone.

extension WebServer {
    func addHistoryRoutes(to router: Router<BasicRequestContext>) {
        router.get("jobs/:id/history") { _, context in try Self.json(try await self.story(context)) }
        router.get("jobs/:id/report") { _, context in
            let story = try await self.story(context)
            let styles = ["report.css", "job-time.css"].compactMap { self.files[$0] }
                .map { String(buffer: $0.bytes) }
            var report = ReportPage(story, styles: styles.joined(), now: Date())
            // The history is also worth having while the job runs, or while its holders are away.
            report.conclusion = try? await self.node.files.summary(of: self.job(context))?.bottleneck?.text
            let page = report.html
            // The page brings its styles with it, which none of this server's pages may: it is a file.
            return Response(
                status: .ok,
                headers: [
                    .contentType: "text/html; charset=utf-8", .cacheControl: "no-store",
                    .contentDisposition: "attachment; filename=\"job-\(story.job.prefix(8)).html\"",
                ], body: ResponseBody(byteBuffer: ByteBuffer(string: page)))
        }
    }

    private func story(_ context: some RequestContext) async throws -> JobStory {
        let job = try await job(context)
        let history = try await reaching { try await node.monitor.history(of: job) }
        return JobStory(history, of: job, now: Date().timeIntervalSince1970)
    }
}

/// Lets the node remember who asked for a job's start, cancellation or resumption.
struct AskerMiddleware<Context: RequestContext>: RouterMiddleware {
    func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        try await Asker.$client.withValue(Self.client(request.headers)) { try await next(request, context) }
    }

    /// `10.0.0.7 (web page)`; nil when the connection has no address.
    static func client(_ headers: HTTPFields) -> String? {
        guard let address = headers[.clientAddress], !address.isEmpty else { return nil }
        // A proxy names whom it asks for. Anybody can write that, so that the proxy is named, too.
        let first = headers[.forwardedFor]?.split(separator: ",").first.map { String($0) } ?? ""
        let sender = first.filter { $0.isASCII && ($0.isLetter || $0.isNumber || ".:-".contains($0)) }
        let agent = headers[.userAgent] ?? ""
        let word = agent.split(separator: " ").first.map { String($0.prefix(40)) } ?? ""
        let program = agent.hasPrefix("Mozilla/") ? "web page" : word.filter(\.isASCII)
        let from = sender.isEmpty ? address : "\(sender.prefix(60)) through \(address)"
        return program.isEmpty ? from : "\(from) (\(program))"
    }
}

extension HTTPField.Name {
    /// Set by `ClientAddress` alone.
    static let clientAddress = HTTPField.Name("X-Arbutus-Client")!
    static let forwardedFor = HTTPField.Name("X-Forwarded-For")!
}
