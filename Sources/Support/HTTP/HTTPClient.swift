import Foundation

/// Asks servers over HTTP, by libcurl.
public struct HTTPClient: Sendable {
    /// Attempts at a request that may be repeated, at most.
    public var attempts = 6
    /// Seconds before the second attempt; each further pause is twice as long, and at least what the server
    /// asks for.
    public var firstPause = 0.5
    /// Seconds that a server may ask us to wait; one that asks for more is not asked again.
    public var longestPause = 120.0
    /// Bytes of an answer that is read whole, at most.
    public var bodyLimit = 64 << 20
    /// Whether a request is worth another attempt after an answer with this status; nil: after none.
    public var repeats: @Sendable (_ status: Int?) -> Bool = { $0.map(isBusy) ?? true }

    /// The defaults.
    public init() {}

    /// The whole answer, whatever its status. What may be repeated is asked again when the server is busy
    /// (408, 425, 429, 5xx) or the connection fails, unless `repeats` says otherwise.
    ///
    /// - Throws: `HTTPError`, `CancellationError`.
    public func send(_ request: HTTPRequest) async throws -> HTTPAnswer {
        var pause = firstPause
        for attempt in 1... {
            let isLast = attempt >= attempts || !request.isRepeatable
            do {
                let answer = try await sendOnce(request)
                guard !isLast, repeats(answer.status) else { return answer }
                let wish = Self.wait(answer.head.field("Retry-After"), now: Date())
                guard wish ?? 0 <= longestPause else { return answer }
                pause = max(pause, wish ?? 0)
            } catch let error as HTTPError {
                guard !isLast, error.mayPass, repeats(nil) else { throw error }
            }
            // Spread, so that many who were refused together do not come back together.
            try await Task.sleep(for: .seconds(pause * .random(in: 1...1.25)))
            pause *= 2
        }
        preconditionFailure("the last attempt returns or throws")
    }

    /// The head of the answer, and its body as it comes; asked once. The transfer ends when nobody holds the
    /// body any more.
    ///
    /// - Throws: `HTTPError`, `CancellationError`.
    public func open(_ request: HTTPRequest) async throws -> (HTTPHead, HTTPBody) {
        try await open(request, unpacks: false)
    }

    private func open(_ request: HTTPRequest, unpacks: Bool) async throws -> (HTTPHead, HTTPBody) {
        let transfer = try CurlTransfer(request, unpacks: unpacks)
        let body = HTTPBody(transfer)
        CurlLoop.shared.begin(transfer)
        let head = try await withTaskCancellationHandler {
            try await transfer.head()
        } onCancel: {
            CurlLoop.shared.end(transfer, CancellationError())
        }
        return (head, body)
    }

    private func sendOnce(_ request: HTTPRequest) async throws -> HTTPAnswer {
        let (head, body) = try await open(request, unpacks: true)
        return HTTPAnswer(head: head, body: try await body.whole(upTo: bodyLimit))
    }

    /// Whether a status says that the same request may succeed soon.
    public static func isBusy(_ status: Int) -> Bool {
        [408, 425, 429, 500, 502, 503, 504].contains(status)
    }

    /// The seconds that `Retry-After` asks for: a number, or a date.
    static func wait(_ field: String?, now: Date) -> Double? {
        guard let field = field?.trimmingCharacters(in: .whitespaces) else { return nil }
        if let seconds = Double(field) { return max(0, seconds) }
        return HTTPHead.date(field).map { max(0, $0.timeIntervalSince(now)) }
    }
}
