import Engine
import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
import NodeRuntime
import NodeState
import Threads

// The routes that serve a job's history as JSON or as an HTML report, even after its coordinator is gone.

extension WebServer {
    func addHistoryRoutes(to router: Router<BasicRequestContext>) {
        router.get("jobs/:id/history") { _, context in try Self.json(try await self.historyReport(context)) }
        router.get("jobs/:id/report") { _, context in
            let history = try await self.historyReport(context)
            let styles = ["report.css", "job-time.css"].compactMap { self.files[$0] }
                .map { String(buffer: $0.bytes) }
            var report = ReportPage(history, styles: styles.joined(), now: node.clock.date)
            // The history is also useful while the job runs, or while its replica nodes are unreachable.
            report.conclusion = try? await self.node.files.summary(of: self.job(context))?.bottleneck?.text
            let page = report.html
            // The content security policy forbids the report's inline styles, so it is sent as a download.
            return Response(
                status: .ok,
                headers: [
                    .contentType: "text/html; charset=utf-8", .cacheControl: "no-store",
                    .contentDisposition: "attachment; filename=\"job-\(history.job.prefix(8)).html\"",
                ], body: ResponseBody(byteBuffer: ByteBuffer(string: page)))
        }
    }

    private func historyReport(_ context: some RequestContext) async throws -> JobHistoryReport {
        let job = try await job(context)
        let history = try await withGatewayErrors { try await node.monitor.history(of: job) }
        return JobHistoryReport(history, of: job, now: node.clock.unixTime)
    }
}

/// Lets the node remember who asked for a job's start, cancellation or resumption.
struct RequesterMiddleware<Context: RequestContext>: RouterMiddleware {
    func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        try await CurrentClient.$client.withValue(Self.client(request.headers)) {
            try await CurrentClient.$requestID.withValue(request.headers[.requestID]) {
                try await CurrentClient.$followsDeath.withValue(request.headers[.followsDeath] != nil) {
                    try await next(request, context)
                }
            }
        }
    }

    /// Describes the client, as in `10.0.0.7 (web page)`. Returns nil if the connection has no address.
    static func client(_ headers: HTTPFields) -> String? {
        guard let address = headers[.clientAddress], !address.isEmpty else { return nil }
        // Anybody can forge `X-Forwarded-For`, so the proxy's address is recorded, too.
        let first = headers[.forwardedFor]?.split(separator: ",").first.map { String($0) } ?? ""
        let sender = first.filter { $0.isASCII && ($0.isLetter || $0.isNumber || ".:-".contains($0)) }
        let agent = headers[.userAgent] ?? ""
        let product = agent.split(separator: " ").first.map { String($0.prefix(40)) } ?? ""
        let program = agent.hasPrefix("Mozilla/") ? "web page" : product.filter(\.isASCII)
        let from = sender.isEmpty ? address : "\(sender.prefix(60)) through \(address)"
        return program.isEmpty ? from : "\(from) (\(program))"
    }
}
