import API
public import Foundation
public import HTTP
import Synchronization

/// Asks the nodes of a cluster over HTTP. Any node answers for every job, so when one is dead the next is
/// asked: one that refuses the connection, says nothing in time, or has no service now (503).
///
/// Every request may be repeated at another node: a submission carries the job's id, a cancellation names
/// what is cancelled.
public final class ClusterClient: Sendable {
    /// How long to wait for what, in seconds.
    public struct Timeouts: Sendable {
        /// For a connection.
        public var connect = 3.0
        /// For the head of an answer that the node has at hand.
        public var answer = 15.0
        /// For an answer that the node has to get from others: a coordinator's word takes up to 35 s.
        public var slowAnswer = 60.0
        /// For the word that a job is safe, while nodes are busy and it is submitted again and again.
        public var confirmation = 600.0
        /// For the next bytes of a body.
        public var silence = 45.0

        /// The defaults.
        public init() {}
    }

    /// A request to whichever node answers.
    public struct Call: Sendable {
        /// `GET`, `POST`, `DELETE`.
        public var method = "GET"
        /// Begins with a slash.
        public var path: String
        /// JSON.
        public var body: Data?
        /// Further header fields.
        public var fields: [String: String] = [:]
        /// Whether the node has to ask others first.
        public var isSlow = false
        /// Another node may have what one refuses, such as a job or a file: it is asked, too.
        public var goesRound = false
        /// A node of an older version may take it for a bad request (400): the others are asked, too.
        public var mayBeNew = false
        /// Bytes of its answer at most, where that is read whole.
        public var limit = ClusterClient.bodyLimit
        /// Whether it is repeated while a node may have obeyed it without a word: it names what it makes, so
        /// that nothing is made twice.
        public var isRepeated = false

        /// A `GET` of the path.
        public init(_ path: String) { self.path = path }

        /// A `GET` of what any node may have, or get from others.
        public static func anywhere(_ path: String) -> Call {
            var call = Call(path)
            (call.isSlow, call.goesRound) = (true, true)
            return call
        }
    }

    /// An answer whose body has not been read.
    public struct Answer: Sendable {
        /// Who answered.
        public let node: NodeURL
        /// An HTTP status that is no error.
        public var status: Int { head.status }
        let head: HTTPHead
        /// The body, as it comes.
        public let body: HTTPBody

        /// A header field; nil when it is missing.
        public func field(_ name: String) -> String? { head.field(name) }
    }

    /// In the order in which they are asked at first.
    public let nodes: [NodeURL]
    private let timeouts: Timeouts
    private let token: String?
    /// Of the program that asks; nil: unknown.
    let version: String?
    /// Which of the nodes answered last.
    private let current = Mutex(0)
    /// Is told of each node that has not confirmed a change.
    private let warn: @Sendable (String) -> Void

    /// Bytes of a body that is read whole, at most.
    public static let bodyLimit = 64 << 20

    /// - Parameters:
    ///   - nodes: at least one.
    ///   - token: shown with every request; nil: none.
    public init(
        _ nodes: [NodeURL], token: String? = nil, timeouts: Timeouts = Timeouts(), version: String? = nil,
        warn: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.warn = warn
        precondition(!nodes.isEmpty, "a client without nodes")
        (self.nodes, self.token, self.timeouts, self.version) = (nodes, token, timeouts, version)
    }

    /// The node that is asked next.
    public var node: NodeURL { nodes[current.withLock { $0 }] }

    /// Asks another node from now on, after this one proved useless.
    public func skip(_ node: NodeURL) {
        current.withLock { if nodes[$0] == node { $0 = ($0 + 1) % nodes.count } }
    }

    /// Returns a client with the same token that asks only one node.
    func client(of node: NodeURL) -> ClusterClient {
        ClusterClient([node], token: token, timeouts: timeouts, version: version)
    }

    // MARK: Asking

    /// Asks one node after the other until one answers.
    ///
    /// - Throws: `ClientError`: nobody answers, or the one who does refuses; `CancellationError`.
    public func send(_ call: Call) async throws -> Answer {
        let end = ContinuousClock.now + .seconds(call.isRepeated ? timeouts.confirmation : 0)
        while true {
            var reasons: [String] = []
            var refusals: [ClientError] = []
            var isOpen = false
            for _ in nodes {
                let node = node
                do {
                    let answer = try await ask(node, call)
                    if answer.status != 503 { return try await checked(answer) }
                    isOpen = isOpen || answer.field("Retry-After") != nil
                    reasons.append("\(node): \(try await detail(answer))")
                } catch let refusal as ClientError
                    where call.goesRound && refusal.isOfOneNode || call.mayBeNew && refusal.isBadRequest
                {
                    refusals.append(refusal)
                    reasons.append("\(node): \(refusal)")
                } catch let silent as Silence {
                    isOpen = isOpen || silent.mayHaveHeard
                    reasons.append("\(node): \(silent.reason)")
                }
                skip(node)
            }
            guard isOpen, ContinuousClock.now < end else {
                // That one node lacks a thing says less than the trouble of another that may have it.
                let first = refusals.first { !$0.isNotFound } ?? refusals.first
                guard let first else { throw ClientError.noNode(reasons) }
                let isUnanimous = !first.isNotFound && refusals.count { $0 == first } == reasons.count
                throw isUnanimous ? first : first.joined(with: reasons)
            }
            try await Task.sleep(for: .seconds(1))
        }
    }

    /// The whole body of an answer; another node is asked when one dies in the middle of it.
    ///
    /// - Returns: the bytes, and who answered.
    public func data(_ call: Call) async throws -> (Data, NodeURL) {
        var reasons: [String] = []
        for _ in nodes {
            let answer = try await send(call)
            do {
                let body = try await whole(answer, limit: call.limit)
                // Only the responses to changes have this form.
                if call.method != "GET",
                    let report = try? JSONDecoder().decode(ConfirmationReport.self, from: body)
                {
                    for node in report.unconfirmed ?? [] { warn(node.message) }
                }
                return (body, answer.node)
            } catch let silent as Silence {
                reasons.append("\(answer.node): \(silent.reason)")
                skip(answer.node)
            }
        }
        throw ClientError.noNode(reasons)
    }

    /// A JSON answer.
    public func value<T: Decodable>(_ type: T.Type, _ call: Call) async throws -> T {
        try await answer(type, call).value
    }

    /// The same with its bytes. A call that goes round also passes a node that answers something else.
    func answer<T: Decodable>(_ type: T.Type, _ call: Call) async throws -> (value: T, json: Data) {
        var left = call.goesRound ? nodes.count : 1
        while true {
            let (body, node) = try await data(call)
            do { return (try Self.read(type, body, of: node), body) } catch {
                left -= 1
                guard left > 0 else { throw error }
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

    /// A node does not answer, and why.
    struct Silence: Error {
        let reason: String
        /// The request may have arrived.
        let mayHaveHeard: Bool
    }

    private func ask(_ node: NodeURL, _ call: Call) async throws -> Answer {
        var request = HTTPRequest(node.text + call.path)
        request.method = call.method
        // Nodes are neighbours: a proxy for the internet does not reach them.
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
        do {
            let (head, body) = try await HTTPClient().open(request)
            return Answer(node: node, head: head, body: body)
        } catch {
            throw Self.meaning(of: error)
        }
    }

    /// What a failed request means: the node is silent, or we were told to stop.
    static func meaning(of error: any Error) -> any Error {
        if error is CancellationError || Task.isCancelled { return CancellationError() }
        let kind = (error as? HTTPError)?.kind
        return Silence(reason: "\(error)", mayHaveHeard: kind == .tooSlow || kind == .broken)
    }

    private func checked(_ answer: Answer) async throws -> Answer {
        guard answer.status >= 400, answer.status != 416 else { return answer }
        throw ClientError.refused(status: answer.status, detail: try await detail(answer))
    }

    package func whole(_ answer: Answer, limit: Int = bodyLimit) async throws -> Data {
        do {
            return try await answer.body.whole(upTo: limit)
        } catch {
            throw Self.meaning(of: error)
        }
    }

    /// The sentence in a refusal; not every proxy writes problem details.
    private func detail(_ answer: Answer) async throws -> String {
        let body = try await whole(answer)
        switch Result(catching: { try JSONDecoder().decode(ProblemReport.self, from: body) }) {
        case .success(let problem): return problem.detail
        case .failure: return "\(answer.node) returned status \(answer.status)"
        }
    }
}
