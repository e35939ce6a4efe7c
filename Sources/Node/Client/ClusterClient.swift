import API
public import Foundation
public import HTTP
import Synchronization
public import Threads

/// An HTTP client for a cluster, with failover. Any node can serve every job, so the client moves to the next
/// node when one refuses the connection, times out, or responds with 503.
///
/// Every request may be repeated at another node: a submission carries the job's id, a cancellation names
/// what is cancelled.
public final class ClusterClient: Sendable {
    /// The client's timeouts, in seconds.
    public struct Timeouts: Sendable {
        /// The time to establish a connection.
        public var connect = 3.0
        /// The wait for the response headers when the node has the data locally.
        public var answer = 15.0
        /// The wait when the node must consult others; a coordinator's reply takes up to 35 s.
        public var slowAnswer = 60.0
        /// The total time for which a submission is retried until busy nodes confirm it.
        public var confirmation = 600.0
        /// The wait for the next bytes of a body.
        public var silence = 45.0

        /// The defaults.
        public init() {}
    }

    /// A request to whichever node answers.
    public struct Call: Sendable {
        /// `GET`, `POST`, `DELETE`.
        public var method = "GET"
        /// The path and query, beginning with a slash.
        public var path: String
        /// The request body, as JSON.
        public var body: Data?
        /// Further header fields.
        public var fields: [String: String] = [:]
        /// Whether the node has to ask others first.
        public var isSlow = false
        /// Whether to try the other nodes after an error response, because they may have the job or file.
        public var triesAllNodes = false
        /// Whether status 404 counts only if every node returns it, because the caller takes it for an
        /// answer.
        public var needsEveryAnswer = false
        /// Whether to try the other nodes after status 400, which a node of an older version may return.
        public var mayNeedNewerNode = false
        /// The maximum size in bytes of a response that is read into memory.
        public var limit = ClusterClient.bodyLimit
        /// Whether to retry while a node may have executed the request without confirming it. The request
        /// must be idempotent.
        public var retriesUntilConfirmed = false
        /// Whether the node reads inputs before it responds. The user is then told what it waits for.
        public var readsInputs = false

        /// A `GET` of the path.
        public init(_ path: String) { self.path = path }

        /// Returns a `GET` that is tried on all nodes, with a timeout that lets each consult its peers.
        public static func anywhere(_ path: String) -> Call {
            var call = Call(path)
            call.isSlow = true
            call.triesAllNodes = true
            return call
        }
    }

    /// A response whose body has not been read.
    public struct Answer: Sendable {
        /// The node that responded.
        public let node: NodeURL
        /// An HTTP status that is no error.
        public var status: Int { head.status }
        let head: HTTPHead
        /// The body, as it comes.
        public let body: HTTPBody

        /// A header field; nil when it is missing.
        public func field(_ name: String) -> String? { head.field(name) }
    }

    /// The nodes, in the order in which they are first tried.
    public let nodes: [NodeURL]
    private let timeouts: Timeouts
    /// The source of time for all retries and polls of the client.
    let clock: NodeClock
    private let token: String?
    /// The version of the calling program; nil if unknown.
    let version: String?
    /// The index of the node that responded last.
    private let current = Mutex(0)
    /// Receives a warning for each node that has not confirmed a change, and for each missing answer.
    let warn: @Sendable (String) -> Void

    /// The default size limit, in bytes, of a body that is read into memory.
    public static let bodyLimit = 64 << 20

    /// - Parameters:
    ///   - nodes: at least one.
    ///   - token: the access token that is sent with every request, if any.
    public init(
        _ nodes: [NodeURL], clock: NodeClock, token: String? = nil, timeouts: Timeouts = Timeouts(),
        version: String? = nil,
        warn: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.warn = warn
        precondition(!nodes.isEmpty, "a client without nodes")
        self.nodes = nodes
        self.token = token
        self.timeouts = timeouts
        self.clock = clock
        self.version = version
    }

    /// The node that is asked next.
    public var node: NodeURL { nodes[current.withLock { $0 }] }

    /// Asks another node from now on, after this one proved useless.
    public func skip(_ node: NodeURL) {
        current.withLock { if nodes[$0] == node { $0 = ($0 + 1) % nodes.count } }
    }

    /// Returns a client with the same token that asks only one member, or nil if its URL is not known.
    func client(of member: MemberReport) -> ClusterClient? {
        // A client that uses HTTPS must not send its token to other nodes over plain HTTP.
        let scheme = node.text.lowercased().hasPrefix("https:") ? "https:" : "http"
        guard let page = member.facts?.pages, page.hasPrefix(scheme), let url = try? NodeURL(page) else {
            return nil
        }
        return ClusterClient([url], clock: clock, token: token, timeouts: timeouts, version: version)
    }

    // MARK: Asking

    /// Asks one node after the other until one answers.
    ///
    /// - Throws: `ClientError` if no node responds or a node returns an error; `CancellationError`.
    public func send(_ call: Call) async throws -> Answer {
        let deadline = clock.now + .seconds(call.retriesUntilConfirmed ? timeouts.confirmation : 0)
        var call = call
        while true {
            var reasons: [String] = []
            var refusals: [ClientError] = []
            var isUnconfirmed = false
            for _ in nodes {
                let node = node
                do {
                    let answer = try await ask(node, call)
                    if answer.status != 503 { return try await checked(answer) }
                    isUnconfirmed = isUnconfirmed || answer.field("Retry-After") != nil
                    reasons.append("\(node): \(try await detail(answer))")
                } catch let refusal as ClientError
                    where call.triesAllNodes && refusal.isNodeSpecific
                    || call.mayNeedNewerNode && refusal.isBadRequest
                {
                    refusals.append(refusal)
                    reasons.append("\(node): \(refusal)")
                } catch let noResponse as NoResponse {
                    // The request may have crashed that node, so the next reads its inputs in a child
                    // process.
                    if noResponse.isBroken { call.fields["X-Arbutus-Lost-Node"] = "1" }
                    isUnconfirmed = isUnconfirmed || noResponse.mayHaveArrived
                    reasons.append("\(node): \(noResponse.reason)")
                }
                skip(node)
            }
            guard isUnconfirmed, clock.now < deadline else {
                // One node's 404 is less informative than the error of another node that may have the data.
                let first = refusals.first { !$0.isNotFound } ?? refusals.first
                guard let first else { throw ClientError.noNode(reasons) }
                // A node that has not answered may have what the others lack.
                if first.isNotFound, call.needsEveryAnswer, refusals.count < reasons.count {
                    throw ClientError.noNode(reasons)
                }
                let isUnanimous = !first.isNotFound && refusals.count { $0 == first } == reasons.count
                throw isUnanimous ? first : first.joined(with: reasons)
            }
            try await clock.sleep(for: .seconds(1))
        }
    }

    /// Returns the whole response body. If a node fails while sending it, the next node is tried.
    ///
    /// - Returns: the body, and the node that sent it.
    public func data(_ call: Call) async throws -> (Data, NodeURL) {
        var reasons: [String] = []
        for _ in nodes {
            let answer = try await send(call)
            do {
                let body = try await readBody(answer, limit: call.limit)
                // Only the responses to changes have this form.
                if call.method != "GET",
                    let report = try? JSONDecoder().decode(ConfirmationReport.self, from: body)
                {
                    for node in report.unconfirmed ?? [] { warn(node.message) }
                    for text in report.consequences ?? [] { warn(text) }
                }
                return (body, answer.node)
            } catch let noResponse as NoResponse {
                reasons.append("\(answer.node): \(noResponse.reason)")
                skip(answer.node)
            }
        }
        throw ClientError.noNode(reasons)
    }

    /// Sends a call and decodes its JSON response.
    public func value<T: Decodable>(_ type: T.Type, _ call: Call) async throws -> T {
        try await answer(type, call).value
    }

    /// Returns the decoded and the raw response. A call that tries all nodes skips undecodable responses.
    func answer<T: Decodable>(_ type: T.Type, _ call: Call) async throws -> (value: T, json: Data) {
        var attemptsLeft = call.triesAllNodes ? nodes.count : 1
        while true {
            let (body, node) = try await data(call)
            do { return (try Self.read(type, body, of: node), body) } catch {
                attemptsLeft -= 1
                guard attemptsLeft > 0 else { throw error }
                skip(node)
            }
        }
    }

    package static func read<T: Decodable>(_ type: T.Type, _ body: Data, of node: NodeURL) throws(ClientError)
        -> T
    {
        do {
            return try JSONDecoder().decode(type, from: body)
        } catch {
            throw .notUnderstood("\(node)", reason: "\(error)")
        }
    }

    // MARK: One node

    /// An error which says that a node did not respond, and why.
    struct NoResponse: Error {
        let reason: String
        /// The request may have arrived.
        let mayHaveArrived: Bool
        /// The node closed the connection.
        var isBroken = false
    }

    /// Passes on what a node says that a request waits for. The request has no timeout of its own, because a
    /// search may advance for a long time.
    ///
    /// - Throws: `NoResponse` once the node has said nothing for `slowAnswer`, as one of release 0.7.0 does.
    private func reportWaits(of id: String, at node: NodeURL) async throws -> Never {
        var (shown, answered) = (String?.none, clock.now)
        while clock.now - answered < .seconds(timeouts.slowAnswer) {
            try await clock.sleep(for: .seconds(3))
            // Only a lasting failure counts.
            guard let body = try? await readBody(checked(ask(node, Call("/waits/\(id)")))),
                let report = try? JSONDecoder().decode([String: String?].self, from: body)
            else { continue }
            let wait = report["wait"] ?? nil
            if let wait, wait != shown { warn(wait) }
            (shown, answered) = (wait ?? shown, clock.now)
        }
        throw NoResponse(reason: "no answer for \(Int(timeouts.slowAnswer)) s", mayHaveArrived: true)
    }

    private func ask(_ node: NodeURL, _ call: Call) async throws -> Answer {
        var request = HTTPRequest(node.text + call.path)
        request.method = call.method
        // Nodes are on the local network, which an HTTP proxy for the internet cannot reach.
        request.usesProxy = false
        request.fields = ["Accept": "*/*"]
        if let token { request.fields["Authorization"] = "Bearer \(token)" }
        if let body = call.body {
            request.fields["Content-Type"] = "application/json"
            request.body = body
        }
        request.fields.merge(call.fields) { $1 }
        request.timeouts.connect = timeouts.connect
        request.timeouts.answer = call.isSlow ? timeouts.slowAnswer : timeouts.answer
        request.timeouts.silence = timeouts.silence
        guard call.readsInputs else { return try await open(request, at: node) }
        let id = UUID().uuidString
        request.fields["X-Arbutus-Request"] = id
        request.timeouts.answer = 86_400
        return try await withThrowingTaskGroup(of: Answer.self) { [request] group in
            group.addTask { try await self.open(request, at: node) }
            group.addTask { try await self.reportWaits(of: id, at: node) }
            defer { group.cancelAll() }
            for try await answer in group { return answer }
            throw CancellationError()
        }
    }

    private func open(_ request: HTTPRequest, at node: NodeURL) async throws -> Answer {
        do {
            let (head, body) = try await HTTPClient().open(request)
            return Answer(node: node, head: head, body: body)
        } catch {
            throw Self.classification(of: error)
        }
    }

    /// Classifies a transport error as a cancellation or an unresponsive node.
    static func classification(of error: any Error) -> any Error {
        if error is CancellationError || Task.isCancelled { return CancellationError() }
        let kind = (error as? HTTPError)?.kind
        return NoResponse(
            reason: "\(error)", mayHaveArrived: kind == .timedOut || kind == .broken,
            isBroken: kind == .broken)
    }

    private func checked(_ answer: Answer) async throws -> Answer {
        // 416 (Range Not Satisfiable) tells a resumed download that it already has all bytes.
        guard answer.status >= 400, answer.status != 416 else { return answer }
        throw ClientError.refused(status: answer.status, detail: try await detail(answer))
    }

    package func readBody(_ answer: Answer, limit: Int = bodyLimit) async throws -> Data {
        do {
            return try await answer.body.whole(upTo: limit)
        } catch {
            throw Self.classification(of: error)
        }
    }

    /// Extracts the message from an error response; not every proxy writes problem details.
    private func detail(_ answer: Answer) async throws -> String {
        let body = try await readBody(answer)
        switch Result(catching: { try JSONDecoder().decode(ProblemReport.self, from: body) }) {
        case .success(let problem): return problem.detail
        case .failure: return "\(answer.node) returned status \(answer.status)"
        }
    }
}
