import Foundation
import TestSupport
import Testing

@testable import HTTP

/// Tests the responses, retries, errors and streaming of `HTTPClient` against a local server.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(1))) struct HTTPClientTests {
    private static let hello = Data("hello".utf8)

    private var client: HTTPClient {
        var client = HTTPClient()
        (client.policy.firstPause, client.policy.maxAttempts, client.policy.seconds) = (0.01, 6, 300)
        return client
    }

    private func request(_ url: String) -> HTTPRequest {
        var request = HTTPRequest(url)
        request.usesProxy = false
        return request
    }

    @Test func aResponseHasStatusHeadersAndBody() async throws {
        let server = try MockServer { _ in
            .init(status: 404, fields: ["X-Word": "one", "x-word": "two"], body: Self.hello)
        }
        let answer = try await client.send(request(server.address + "/a?b=c"))
        expectTrue(answer.status == 404 && answer.body == Self.hello)
        expectTrue(answer.head.field("X-WORD") == "one" && answer.head.url == server.address + "/a?b=c")
        expectEqual(server.requests.map { [$0.method, $0.target] }, [["GET", "/a?b=c"]])
    }

    @Test func anIdempotentRequestIsRetried() async throws {
        let server = try MockServer { request in
            switch request.number {
            case 1: .init(status: 429, fields: ["Retry-After": "0"])
            case 2: .init(status: 502)
            case 3: .init(body: Self.hello, delivery: .truncated)
            default: .init(status: 200)
            }
        }
        try await expectEqual(client.send(request(server.address)).status, 200)
        expectEqual(server.requests.count, 4)
    }

    @Test func theCallerCanChooseWhichStatusesToRetry() async throws {
        let server = try MockServer { .init(status: $0.number <= 2 ? 429 : 502) }
        var client = client
        client.shouldRetry = { $0 == 429 }
        try await expectEqual(client.send(request(server.address)).status, 502)
        expectEqual(server.requests.count, 3)
    }

    /// The remedy depends on what is wrong with the certificate.
    @Test(arguments: [
        (10, "its certificate has expired", "clock"),
        (62, "its certificate is for another host name", "name"),
        (20, "its certificate authority is not trusted", "CURL_CA_BUNDLE"),
    ])
    func aCertificateIsRefusedWithARemedy(_ flaw: Int, _ reason: String, _ remedy: String) {
        let error = HTTPError.certificate(flaw)
        expectTrue(error.reason == reason && !error.isTransient)
        // The environment may name another file of certificates.
        expectEqual(error.remedy?.contains(remedy), true || error.remedy?.contains("SSL_CERT_FILE") == true)
        expectEqual("\(error)", "\(reason); \(error.remedy ?? "")")
    }

    @Test func aPostIsNotRetriedByDefault() async throws {
        let server = try MockServer { _ in .init(status: 503) }
        var post = HTTPRequest(server.address, json: Data("{}".utf8))
        post.usesProxy = false
        try await expectEqual(client.send(post).status, 503)
        expectEqual(server.requests.map(\.body), [Data("{}".utf8)])
        post.isIdempotent = true
        try await expectEqual(client.send(post).status, 503)
        expectEqual(server.requests.count, 1 + client.policy.maxAttempts)
    }

    @Test func aServerThatAsksForTooLongAPauseIsLeftAlone() async throws {
        let server = try MockServer { _ in .init(status: 429, fields: ["Retry-After": "86400"]) }
        try await expectEqual(client.send(request(server.address)).status, 429)
        expectEqual(server.requests.count, 1)
    }

    @Test func aRedirectIsReturnedAndNotFollowed() async throws {
        let server = try MockServer { _ in
            .init(status: 302, fields: ["Location": "file:///etc/hostname"])
        }
        let answer = try await client.send(request(server.address))
        expectTrue(answer.status == 302 && answer.head.field("location") == "file:///etc/hostname")
        await #expect(throws: HTTPError(.badAddress, "this is not an HTTP URL")) {
            try await client.send(request("file:///etc/hostname"))
        }
    }

    @Test func failuresHaveTheirKind() async throws {
        var once = client
        once.policy.maxAttempts = 1
        let silent = try MockServer { _ in .init(delivery: .never) }
        await #expect(throws: HTTPError(.unreachable, "nothing listens at this address")) {
            try await once.send(request("http://127.0.0.1:1/"))
        }
        var asking = request(silent.address)
        asking.timeouts.answer = 0.3
        await #expect(throws: HTTPError(.timedOut, "no answer in time")) { try await once.send(asking) }
        let halved = try MockServer { _ in .init(body: Self.hello, delivery: .truncated) }
        await #expect(throws: HTTPError(.broken, "it closed the connection")) {
            try await once.send(request(halved.address))
        }
        once.bodyLimit = 3
        let long = try MockServer { _ in .init(body: Self.hello) }
        await #expect { try await once.send(request(long.address)) } throws: {
            ($0 as? HTTPError)?.kind == .tooLong
        }
    }

    /// The body exceeds the reader's buffer, so the transfer must pause without losing bytes.
    @Test func aSlowReaderGetsEveryByte() async throws {
        var bytes = Data()
        for number in 0..<96 {
            bytes += Data("\(number)".utf8) + Data(repeating: UInt8(number), count: 1 << 18)
        }
        let body = bytes
        let server = try MockServer { _ in .init(body: body) }
        let (head, pieces) = try await client.open(request(server.address))
        expectEqual(head.status, 200)
        try await eventually("the transfer pauses") { pieces.transfer.isPaused }
        try await expectEqual(pieces.whole(upTo: 64 << 20), body)
    }

    /// Nothing but the cancellation can end the request within the suite's time limit.
    @Test func aCancelledRequestEndsAtOnce() async throws {
        let silent = try MockServer { _ in .init(delivery: .never) }
        var asking = request(silent.address)
        asking.timeouts.answer = 3600
        let work = Task { [client, asking] in try await client.send(asking) }
        try await eventually("the request has arrived") { !silent.requests.isEmpty }
        work.cancel()
        await #expect(throws: CancellationError.self) { try await work.value }
    }

    @Test func retryAfterIsSecondsOrADate() throws {
        let now = Date(timeIntervalSince1970: 784_111_777)  // Sun, 06 Nov 1994 08:49:37 GMT
        expectEqual(HTTPClient.wait("120", now: now), 120)
        expectEqual(HTTPClient.wait("Sun, 06 Nov 1994 08:50:37 GMT", now: now), 60)
        expectEqual(HTTPClient.wait("Sun, 06 Nov 1994 08:00:00 GMT", now: now), 0)
        expectTrue(HTTPClient.wait("soon", now: now) == nil && HTTPClient.wait(nil, now: now) == nil)
    }
}
