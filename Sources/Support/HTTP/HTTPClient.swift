import Foundation
public import Threads

/// An HTTP client on top of libcurl, with asynchronous, blocking and streaming requests.
public struct HTTPClient: Sendable {
    /// Decides for how long `send` repeats a request.
    public var policy = RetryPolicy()
    /// The maximum size in bytes of a response body that is read into memory.
    public var bodyLimit = 64 << 20
    /// Decides whether to retry after this HTTP status, which is nil if there was no response.
    public var shouldRetry: @Sendable (_ status: Int?) -> Bool = { $0.map(isBusy) ?? true }

    /// Creates a client with the default settings.
    public init() {}

    /// Returns the complete response, whatever its status. By default, an idempotent request is retried when
    /// the server is busy (408, 425, 429, 5xx) or the connection fails.
    ///
    /// - Throws: `HTTPError`, `CancellationError`.
    public func send(_ request: HTTPRequest) async throws -> BufferedResponse {
        var (request, retries) = (request, Retries(host: HTTPOrigin(request.url)?.name ?? "", policy: policy))
        while true {
            let outcome: Result<BufferedResponse, HTTPError>
            do { outcome = .success(try await sendOnce(request)) } catch let error as HTTPError {
                outcome = .failure(error)
            }
            guard request.isIdempotent, let pause = pause(after: outcome, &retries) else {
                return try outcome.get()
            }
            try await Task.sleep(for: .seconds(pause))
            request.options.reusesConnection = false
        }
    }

    /// Sends a request once, and blocks until the response is complete. The body is truncated at the limit.
    ///
    /// - Parameter stop: ends the request after a second, in which most finish and so keep their connection.
    public func wait(for request: HTTPRequest, stop: StopSignal? = nil) throws(HTTPError) -> BufferedResponse
    {
        let cancelled = HTTPError(.other, "the request was cancelled")
        guard stop?.isSet != true else { throw cancelled }
        // A range of compressed bytes could not be unpacked.
        let unpacks = request.method == "GET" && request.fields["Range"] == nil
        let transfer = try CurlTransfer(request, unpacks: unpacks, wholeLimit: bodyLimit)
        CurlLoop.shared.begin(transfer)
        let endObserving = stop?.observe {
            DispatchQueue.global().asyncAfter(deadline: .now() + 1) {
                CurlLoop.shared.end(transfer, cancelled)
            }
        }
        defer { endObserving?() }
        return try transfer.wait().get()
    }

    /// Seconds before the next attempt; nil when there is none.
    private func pause(after outcome: Result<BufferedResponse, HTTPError>, _ retries: inout Retries)
        -> Double?
    {
        switch outcome {
        case .success(let answer):
            if !Self.isBusy(answer.status) { retries.answered() }
            guard shouldRetry(answer.status) else { return nil }
            return retries.pause(
                after: answer.status == 500 ? .failedQuery : .busy,
                reason: "it is busy or failing (HTTP \(answer.status))", requested: answer.head.retryAfter)
        case .failure(let error):
            guard let fault = retries.fault(of: error), shouldRetry(nil) else { return nil }
            return retries.pause(after: fault, reason: error.reason)
        }
    }

    /// Sends a request once, and returns the headers and a stream of the body. Releasing the body cancels the
    /// transfer.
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

    private func sendOnce(_ request: HTTPRequest) async throws -> BufferedResponse {
        let (head, body) = try await open(request, unpacks: true)
        return BufferedResponse(head: head, body: try await body.whole(upTo: bodyLimit))
    }

    /// Whether a status says that the same request may succeed soon.
    public static func isBusy(_ status: Int) -> Bool {
        [408, 425, 429, 500, 502, 503, 504].contains(status) || (520...524).contains(status)
    }

    /// The seconds that `Retry-After` asks for: a number, or a date.
    static func wait(_ field: String?, now: Date) -> Double? {
        guard let field = field?.trimmingCharacters(in: .whitespaces) else { return nil }
        if let seconds = Double(field) { return max(0, seconds) }
        return HTTPHead.date(field).map { max(0, $0.timeIntervalSince(now)) }
    }
}

extension HTTPHead {
    /// The seconds that the server asks us to wait before the next attempt.
    public var retryAfter: Double? { HTTPClient.wait(field("Retry-After"), now: date ?? Date()) }
}
