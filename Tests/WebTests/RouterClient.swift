import Basics
import Foundation
import HTTPTypes
import Hummingbird
import Logging
import NIOCore
import NIOEmbedded
import NIOFoundationEssentialsCompat
import Synchronization
import TestSupport
import Testing

@testable import Web

/// A test client that calls the web server's router directly, without a socket.
struct RouterClient: Sendable {
    /// A response with its complete body.
    struct Answer: Sendable {
        let status: HTTPResponse.Status
        let headers: HTTPFields
        let body: ByteBuffer
    }

    private let responder: RouterResponder<BasicRequestContext>

    init(_ server: WebServer) { responder = server.router().buildResponder() }

    func executeRequest(
        uri: String, method: HTTPRequest.Method, headers: HTTPFields = [:], body: ByteBuffer? = nil
    ) async throws -> Answer {
        var headers = headers
        if let body { headers[.contentLength] = "\(body.readableBytes)" }
        let request = Request(
            head: HTTPRequest(
                method: method, scheme: "http", authority: "localhost", path: uri, headerFields: headers),
            body: RequestBody(buffer: body ?? ByteBuffer()))
        let context = BasicRequestContext(
            source: ApplicationRequestContextSource(
                channel: NIOAsyncTestingChannel(), logger: Logger(label: "web test")))
        let response = try await responder.respond(to: request, context: context)
        let collector = Collector()
        try await response.body.write(collector)
        return Answer(
            status: response.status, headers: response.headers, body: collector.bytes.withLock { $0 })
    }

    func get(_ path: String, _ headers: HTTPFields = [:]) async throws -> Answer {
        try await executeRequest(uri: path, method: .get, headers: headers)
    }

    /// The answer's JSON.
    func json(_ path: String) async throws -> JSONValue {
        let answer = try await get(path)
        expectEqual(answer.status, .ok, "\(path)")
        return try JSONValue(parsing: answer.body.readableBytesView)
    }

    private final class Collector: ResponseBodyWriter {
        let bytes = Mutex(ByteBuffer())

        func write(_ buffer: ByteBuffer) async throws {
            bytes.withLock { _ = $0.writeImmutableBuffer(buffer) }
        }
        consuming func finish(_ trailingHeaders: HTTPFields?) async throws {}
    }
}
