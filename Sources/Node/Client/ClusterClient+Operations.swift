public import API
public import Foundation
import HTTP

// What operators ask of the cluster.

extension ClusterClient {
    /// The cluster's keys, and the JSON that said so.
    public func keys() async throws -> (keys: [KeyReport], json: Data) { try await keys(Call("/keys")) }

    /// Gives a key to all nodes.
    ///
    /// - Parameter secret: in hexadecimal.
    /// - Returns: the key's name.
    /// - Throws: `ClientError` also when the key would cross a network in clear.
    public func installKey(_ secret: String) async throws -> String {
        let (body, node) = try await data(try call("/keys", carrying: secret))
        guard let name = try Self.read(KeysReport.self, body, of: node).installed else {
            throw ClientError.notUnderstood("\(node)", reason: "it did not return the key's id")
        }
        return name
    }

    /// Seals with a key from now on; waits some seconds until all live nodes hold it.
    public func useKey(_ id: String) async throws -> (keys: [KeyReport], json: Data) {
        var call = Call("/keys/\(Self.part(id))/use")
        (call.method, call.isSlow) = ("POST", true)
        return try await keys(call)
    }

    /// Forgets a key.
    ///
    /// - Parameter forced: also while a member lacks the one in use.
    public func retireKey(_ id: String, forced: Bool) async throws -> (keys: [KeyReport], json: Data) {
        var call = Call("/keys/\(Self.part(id))?forced=\(forced)")
        (call.method, call.isSlow) = ("DELETE", true)
        return try await keys(call)
    }

    /// Shuts a node out for good: the key of this secret is in use at once, and without it.
    ///
    /// - Parameters:
    ///   - node: whole id; not the one that is asked.
    ///   - secret: of a new key, in hexadecimal.
    /// - Throws: `ClientError` also when the key would cross a network in clear.
    public func deny(_ node: String, secret: String) async throws -> (keys: [KeyReport], json: Data) {
        try await keys(try call("/members/\(Self.part(node))/deny", carrying: secret))
    }

    private func call(_ path: String, carrying secret: String) throws -> Call {
        for node in nodes where !node.keepsSecrets {
            throw ClientError.refused(
                status: 400,
                detail: "the key would be sent to \(node) unencrypted; run this command on a machine "
                    + "with a node, or use https")
        }
        var call = Call(path)
        (call.method, call.isSlow) = ("POST", true)
        call.body = Data("{\"secret\":\"\(secret)\"}".utf8)
        return call
    }

    /// - Returns: the new token.
    public func issueToken(_ name: String, role: String) async throws -> String {
        var call = Call.anywhere("/tokens")
        (call.method, call.body) = ("POST", try JSONEncoder().encode(TokenReport(name: name, role: role)))
        guard let token = try await value(TokenReport.self, call).token else {
            throw ClientError.notUnderstood("\(node)", reason: "it did not return the token")
        }
        return token
    }

    /// Revokes the token of a name.
    public func revokeToken(_ name: String) async throws {
        var call = Call.anywhere("/tokens/\(Self.part(name))")
        call.method = "DELETE"
        _ = try await data(call)
    }

    /// Lists the servers that get the nodes' credentials, after removing one if it is given.
    public func credentialHosts(removing host: String?) async throws -> CredentialHostsReport {
        var call = Call.anywhere("/credential-hosts" + (host.map { "?host=\(Self.part($0))" } ?? ""))
        call.method = host == nil ? "GET" : "DELETE"
        return try await value(CredentialHostsReport.self, call)
    }

    /// Has a node hand its work on and leave; returns when it has begun.
    ///
    /// - Returns: whether the node was dead, and is removed already.
    @discardableResult
    public func drain(_ node: String, forced: Bool) async throws -> Bool {
        struct Answer: Decodable { let state: String }
        var call = Call("/members/\(Self.part(node))/drain?forced=\(forced)")
        (call.method, call.isSlow) = ("POST", true)
        return try await value(Answer.self, call).state == "removed"
    }

    /// Has a node that is being drained stay.
    public func cancelDrain(of node: String) async throws {
        var call = Call("/members/\(Self.part(node))/drain")
        (call.method, call.isSlow) = ("DELETE", true)
        _ = try await data(call)
    }

    /// Has a share of a job's tasks made again by other nodes than those that made them.
    ///
    /// - Parameter report: called for each task.
    public func verify(
        _ job: String, share: Double, report: (VerifiedTask) -> Void
    ) async throws -> VerificationReport {
        var result = VerificationReport()
        let node = try await lines("/jobs/\(Self.part(job))/verify?share=\(share)") { line, node in
            if let task = try result.take(line, of: node) { report(task) }
        }
        guard result.drawn > 0, result.tasks.count == result.drawn else {
            throw ClientError.noNode(["\(node) reported \(result.tasks.count) of \(result.drawn) tasks"])
        }
        return result
    }

    /// Has the holders of a job's outputs read their copies through, and repair them.
    ///
    /// - Returns: nil when the nodes that were asked are too old for that.
    public func checkCopies(of job: String) async throws -> [CheckedCopy]? {
        var copies: [CheckedCopy] = []
        do {
            _ = try await lines("/jobs/\(Self.part(job))/check", goesRound: true) { line, node in
                copies.append(try Self.read(CheckedCopy.self, line, of: node))
            }
        } catch ClientError.refused(let status, _) where [404, 405].contains(status) { return nil }
        return copies
    }

    /// Posts to a route that answers in lines, and hands on those that are not blank.
    ///
    /// - Returns: who answered.
    private func lines(_ path: String, goesRound: Bool = false, _ take: (Data, NodeURL) throws -> Void)
        async throws
        -> NodeURL
    {
        var call = Call(path)
        (call.method, call.isSlow, call.goesRound) = ("POST", true, goesRound)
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
            let reason = Self.meaning(of: error)
            guard let silent = reason as? Silence else { throw reason }
            throw ClientError.noNode(["\(answer.node): \(silent.reason)"])
        }
        return answer.node
    }

    private func keys(_ call: Call) async throws -> (keys: [KeyReport], json: Data) {
        let (body, node) = try await data(call)
        return (try Self.read(KeysReport.self, body, of: node).keys, body)
    }

    /// A user's word as one part of a path.
    static func part(_ text: String) -> String {
        text.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? ""
    }
}

/// What came of a verification.
public struct VerificationReport: Codable, Equatable, Sendable {
    /// Tasks of the job that have a result, and how many of them were drawn.
    public var total = 0
    public var drawn = 0
    public var tasks: [VerifiedTask] = []
    /// What the holders of the outputs found in their copies.
    public var copies: [CheckedCopy] = []

    /// Nothing is recomputed yet.
    public init() {}

    /// Adds what was found of another job.
    public static func += (a: inout VerificationReport, b: VerificationReport) {
        a.total += b.total
        a.drawn += b.drawn
        a.tasks += b.tasks
        a.copies += b.copies
    }

    /// Tasks that came out otherwise.
    public var differing: [VerifiedTask] { tasks.filter { $0.isEqual == false } }
    /// Tasks that nobody could make again.
    public var unchecked: [VerifiedTask] { tasks.filter { $0.isEqual == nil } }

    /// A line of the answer; the task, when it is about one.
    mutating func take(_ line: Data, of node: NodeURL) throws -> VerifiedTask? {
        struct Head: Decodable {
            let drawn: Int?
            let total: Int?
        }
        let head = try ClusterClient.read(Head.self, line, of: node)
        if let drawn = head.drawn, let total = head.total {
            (self.drawn, self.total) = (drawn, total)
            return nil
        }
        let task = try ClusterClient.read(VerifiedTask.self, line, of: node)
        tasks.append(task)
        return task
    }
}

extension NodeURL {
    /// Nobody else reads what is sent there.
    var keepsSecrets: Bool {
        guard let parts = URLComponents(string: text), let host = parts.host else { return false }
        return parts.scheme == "https" || host.hasPrefix("127.") || host == "localhost" || host == "[::1]"
            || host == "::1"
    }
}
