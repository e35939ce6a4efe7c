import Foundation
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP1
import Threads

/// Passes each request to the routes, and writes their response with the headers `Date` and `Server`.
struct ResponseSender: Sendable {
    let routes: MethodResponder
    let clock: NodeClock
    let logger: Logger

    func send(_ request: Request, to writer: consuming ResponseWriter, on channel: any Channel) async throws {
        var response: Response
        do {
            let context = BasicRequestContext(source: .init(channel: channel, logger: logger))
            response = try await routes.respond(to: request, context: context)
        } catch let error where !(error is HTTPParserError) {
            response = Response(status: .internalServerError)
        }
        response.headers[.date] = date
        response.headers[.server] = "arbutus"
        // The server answers a parser error with a response of its own, which must not follow this one.
        do { try await writer.write(response: response.head, body: response.body) } catch is HTTPParserError {
            throw CancellationError()
        }
    }

    /// The time as RFC 9110 writes it, in section 5.6.7.
    private var date: String {
        var (seconds, parts) = (time_t(clock.unixTime), tm())
        gmtime_r(&seconds, &parts)
        return String(unsafeUninitializedCapacity: 40) { text in
            text.withMemoryRebound(to: CChar.self) {
                strftime($0.baseAddress!, $0.count, "%a, %d %b %Y %H:%M:%S GMT", &parts)
            }
        }
    }
}
