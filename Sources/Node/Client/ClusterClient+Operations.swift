public import API
public import Foundation
import HTTP

// The client's calls for operators: cluster keys, tokens, draining nodes and verifying results.

extension ClusterClient {
    /// Returns the cluster's keys, and the raw JSON response.
    public func keys() async throws -> (keys: [KeyReport], json: Data) { try await keys(Call("/keys")) }

    /// Installs a new cluster key on all nodes.
    ///
    /// - Parameter secret: the new key, in hexadecimal.
    /// - Returns: the key's name.
    /// - Throws: `ClientError` also when the key would cross a network in clear.
    public func installKey(_ secret: String) async throws -> String {
        let (body, node) = try await data(try call("/keys", carrying: secret))
        guard let name = try Self.read(KeysReport.self, body, of: node).installed else {
            throw ClientError.notUnderstood("\(node)", reason: "it did not return the key's id")
        }
        return name
    }

    /// Makes a key the active encryption key. Waits some seconds until all live nodes have it.
    public func useKey(_ id: String) async throws -> (keys: [KeyReport], json: Data) {
        var call = Call("/keys/\(Self.percentEncoded(id))/use")
        call.method = "POST"
        call.isSlow = true
        return try await keys(call)
    }

    /// Retires a key.
    ///
    /// - Parameter forced: retires it even while a member lacks the active key.
    public func retireKey(_ id: String, forced: Bool) async throws -> (keys: [KeyReport], json: Data) {
        var call = Call("/keys/\(Self.percentEncoded(id))?forced=\(forced)")
        call.method = "DELETE"
        call.isSlow = true
        return try await keys(call)
    }

    /// Bans a node permanently. The other nodes switch at once to a new key, which it does not receive.
    ///
    /// - Parameters:
    ///   - node: the full id; it must not be the node that gets the request.
    ///   - secret: the new key, in hexadecimal.
    /// - Throws: `ClientError` also when the key would cross a network unencrypted.
    public func deny(_ node: String, secret: String) async throws -> (keys: [KeyReport], json: Data) {
        try await keys(try call("/members/\(Self.percentEncoded(node))/deny", carrying: secret))
    }

    private func call(_ path: String, carrying secret: String) throws -> Call {
        for node in nodes where !node.isConfidential {
            throw ClientError.refused(
                status: 400,
                detail: "the key would be sent to \(node) unencrypted; run this command on a machine "
                    + "with a node, or use https")
        }
        var call = Call(path)
        call.method = "POST"
        call.isSlow = true
        call.body = Data("{\"secret\":\"\(secret)\"}".utf8)
        return call
    }

    /// - Returns: the new token.
    public func issueToken(_ name: String, role: String, functions: Bool = false) async throws -> String {
        var call = Call.anywhere("/tokens")
        call.method = "POST"
        call.body = try JSONEncoder().encode(TokenReport(name: name, role: role, functions: functions))
        guard let token = try await value(TokenReport.self, call).token else {
            throw ClientError.notUnderstood("\(node)", reason: "it did not return the token")
        }
        return token
    }

    /// Revokes the token of a name.
    public func revokeToken(_ name: String) async throws {
        var call = Call.anywhere("/tokens/\(Self.percentEncoded(name))")
        call.method = "DELETE"
        _ = try await data(call)
    }

    /// Lists the servers that get the nodes' credentials, after removing one if it is given.
    public func credentialHosts(removing host: String?) async throws -> CredentialHostsReport {
        var call = Call.anywhere(
            "/credential-hosts" + (host.map { "?host=\(Self.percentEncoded($0))" } ?? ""))
        call.method = host == nil ? "GET" : "DELETE"
        return try await value(CredentialHostsReport.self, call)
    }

    /// Tells a node to hand over its work and leave. Returns when draining has begun.
    ///
    /// - Returns: whether the node was dead, and is removed already.
    @discardableResult
    public func drain(_ node: String, forced: Bool) async throws -> Bool {
        struct Answer: Decodable { let state: String }
        var call = Call("/members/\(Self.percentEncoded(node))/drain?forced=\(forced)")
        call.method = "POST"
        call.isSlow = true
        return try await value(Answer.self, call).state == "removed"
    }

    /// Cancels the draining of a node.
    public func cancelDrain(of node: String) async throws {
        var call = Call("/members/\(Self.percentEncoded(node))/drain")
        call.method = "DELETE"
        call.isSlow = true
        _ = try await data(call)
    }

    /// Recomputes a fraction of a job's tasks, each on another node than the one that computed it.
    ///
    /// - Parameter report: called for each task.
    public func verify(
        _ job: String, share: Double, report: (VerifiedTask) -> Void
    ) async throws -> VerificationReport {
        var result = VerificationReport()
        let node = try await postForLines("/jobs/\(Self.percentEncoded(job))/verify?share=\(share)") {
            line, node in
            if let task = try result.addLine(line, of: node) { report(task) }
        }
        guard result.drawn > 0, result.tasks.count == result.drawn else {
            throw ClientError.noNode(["\(node) reported \(result.tasks.count) of \(result.drawn) tasks"])
        }
        return result
    }

    /// Tells the replica nodes of a job's outputs to check and repair their replicas.
    public func checkCopies(of job: String) async throws -> [CheckedCopy] {
        var copies: [CheckedCopy] = []
        _ = try await postForLines("/jobs/\(Self.percentEncoded(job))/check", triesAllNodes: true) {
            line, node in
            copies.append(try Self.read(CheckedCopy.self, line, of: node))
        }
        return copies
    }

    /// Posts to a route that streams lines of JSON, and passes each non-blank line to `take`.
    ///
    /// - Returns: the node that responded.
    private func postForLines(
        _ path: String, triesAllNodes: Bool = false, _ take: (Data, NodeURL) throws -> Void
    ) async throws -> NodeURL {
        var call = Call(path)
        call.method = "POST"
        call.isSlow = true
        call.triesAllNodes = triesAllNodes
        let answer = try await send(call)
        var rest = Data()
        do {
            for try await piece in answer.body {
                rest.append(piece)
                while let end = rest.firstIndex(of: 0x0A) {
                    let line = Data(rest[..<end])
                    rest = Data(rest[(end + 1)...])
                    if !line.isEmpty { try take(line, answer.node) }
                }
            }
        } catch let error as ClientError {
            throw error
        } catch {
            let reason = Self.classification(of: error)
            guard let noResponse = reason as? NoResponse else { throw reason }
            throw ClientError.noNode(["\(answer.node): \(noResponse.reason)"])
        }
        return answer.node
    }

    private func keys(_ call: Call) async throws -> (keys: [KeyReport], json: Data) {
        let (body, node) = try await data(call)
        return (try Self.read(KeysReport.self, body, of: node).keys, body)
    }

    /// Percent-encodes text for use as a path component or query value.
    static func percentEncoded(_ text: String) -> String {
        text.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? ""
    }
}

/// The results of verifying a job.
public struct VerificationReport: Codable, Equatable, Sendable {
    /// The number of tasks that have a result, and how many of them were sampled.
    public var total = 0
    public var drawn = 0
    public var tasks: [VerifiedTask] = []
    /// The results of checking the output replicas.
    public var copies: [CheckedCopy] = []

    /// Creates an empty report.
    public init() {}

    /// Adds the results of another job's verification.
    public static func += (a: inout VerificationReport, b: VerificationReport) {
        a.total += b.total
        a.drawn += b.drawn
        a.tasks += b.tasks
        a.copies += b.copies
    }

    /// The tasks whose recomputed result differs.
    public var differing: [VerifiedTask] { tasks.filter { $0.isEqual == false } }
    /// The tasks that no node could recompute.
    public var unchecked: [VerifiedTask] { tasks.filter { $0.isEqual == nil } }

    /// Adds one line of the response, and returns the task if the line describes one.
    mutating func addLine(_ line: Data, of node: NodeURL) throws -> VerifiedTask? {
        struct Head: Decodable {
            let drawn: Int?
            let total: Int?
        }
        let head = try ClusterClient.read(Head.self, line, of: node)
        if let drawn = head.drawn, let total = head.total {
            self.drawn = drawn
            self.total = total
            return nil
        }
        let task = try ClusterClient.read(VerifiedTask.self, line, of: node)
        tasks.append(task)
        return task
    }
}

extension NodeURL {
    /// Whether the connection is safe for secrets: it uses HTTPS or loopback.
    var isConfidential: Bool {
        guard let parts = URLComponents(string: text), let host = parts.host else { return false }
        // A name such as 127.example.org may lead to any machine, so only a numeric address counts.
        var address = in_addr()
        let isLoopbackIPv4 = host.hasPrefix("127.") && inet_pton(AF_INET, host, &address) == 1
        return parts.scheme == "https" || isLoopbackIPv4 || ["localhost", "[::1]", "::1"].contains(host)
    }
}
