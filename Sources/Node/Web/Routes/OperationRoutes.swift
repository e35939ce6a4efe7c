import API
import Cluster
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Threads
import Transfers

// The routes for operators: rotating cluster keys, verifying jobs, and draining or banning nodes.

extension WebServer {
    func addOperationRoutes(to router: Router<BasicRequestContext>) {
        router.get("keys") { [node] _, _ in
            try Self.json(KeysReport(keys: await node.keys.all()))
        }
        router.post("keys") { request, _ in try await self.installKey(request) }
        router.post("keys/:key/use") { _, context in
            try await self.changeAndListKeys(.use(try Self.key(context)))
        }
        router.delete("keys/:key") { request, context in
            let forced = request.uri.queryParameters["forced"] == "true"
            return try await self.changeAndListKeys(.retire(try Self.key(context), forced: forced))
        }
        router.post("jobs/:id/verify") { request, context in
            try await self.verify(request, context)
        }
        router.post("jobs/:id/check") { _, context in
            let job = try await self.job(context)
            guard job.outputs != nil else { throw Problem(.conflict, job.lackOfOutputs) }
            return jsonLinesResponse { [node = self.node] send in
                for copy in await node.checker.check(job) { try send(copy) }
            }
        }
        router.post("members/:node/drain") { request, context in
            let id = try Self.node(context)
            let forced = request.uri.queryParameters["forced"] == "true"
            var response = try await self.command(id) {
                try await self.node.drains.begin(id, forced: forced).rawValue
            }
            response.status = .accepted
            return response
        }
        router.delete("members/:node/drain") { _, context in
            let id = try Self.node(context)
            return try await self.command(id) {
                try await self.node.drains.cancel(of: id)
                return "alive"
            }
        }
        router.post("members/:node/deny") { request, context in
            let id = try Self.node(context)
            let (name, secret) = try await self.key(in: request)
            return try await self.changeAndListKeys(.deny(id, newKey: name, secret: secret))
        }
    }

    private static func key(_ context: some RequestContext) throws -> KeyID {
        let text = try context.parameters.require("key")
        guard let key = KeyID(text) else {
            throw Problem(.notFound, "'\(text)' is not a key id; to list the keys, run arbutus key list")
        }
        return key
    }

    private func installKey(_ request: Request) async throws -> Response {
        let (name, secret) = try await key(in: request)
        return try await changeAndListKeys(.install(name, secret: secret), installed: "\(name)")
    }

    /// Reads a cluster key from the request body, and returns its id and its secret.
    private func key(in request: Request) async throws -> (name: KeyID, secret: [UInt8]) {
        struct Secret: Decodable {
            /// In hexadecimal.
            let secret: String
        }
        let body = Data(try await collect(request))
        guard let given = try? JSONDecoder().decode(Secret.self, from: body),
            let secret = [UInt8](hexadecimal: given.secret)
        else {
            throw Problem(
                .badRequest, "invalid request body: send {\"secret\": \"…\"} with the key in hexadecimal")
        }
        do { return (try ClusterKeys.name(of: secret), secret) } catch {
            throw Problem(.badRequest, "\(error)")
        }
    }

    private func changeAndListKeys(_ request: KeyRequest, installed: String? = nil) async throws -> Response {
        let unconfirmed = try await changeKeys(request)
        return try Self.json(
            KeysReport(keys: await node.keys.all(), installed: installed), unconfirmed: unconfirmed)
    }

    /// Verifies a job, and streams one line of JSON for each task as it finishes.
    private func verify(_ request: Request, _ context: some RequestContext) async throws -> Response {
        let job = try await job(context)
        let text = request.uri.queryParameters["share"].map(String.init) ?? "0.01"
        guard let share = Double(text), share > 0, share <= 1 else {
            throw Problem(.badRequest, "invalid fraction '\(text)'; use a number above 0 and at most 1")
        }
        let verification: TaskVerifier.Verification
        do {
            verification = try await node.verifier.verification(of: job, share: share)
        } catch let error as RuntimeError {
            throw Problem(.conflict, "\(error)")
        }
        return jsonLinesResponse { [node] send in
            try send(["drawn": verification.tasks.count, "total": verification.total])
            try await node.verifier.verify(verification) { try send($0) }
        }
    }

    /// Answers with a line of JSON for each value that `work` sends, and with blank lines meanwhile.
    private func jsonLinesResponse(
        _ work: @escaping @Sendable (_ send: (any Encodable) throws -> Void) async throws -> Void
    ) -> Response {
        let body = ResponseBody { writer in
            let lines = AsyncStream<ByteBuffer>.makeStream()
            let heartbeat = Task {
                while !Task.isCancelled {
                    lines.continuation.yield(ByteBuffer(string: "\n"))
                    do { try await node.clock.sleep(for: .seconds(5)) } catch { return }
                }
            }
            let sending = Task {
                defer { lines.continuation.finish() }
                try await work { lines.continuation.yield(try Self.line($0)) }
            }
            defer {
                heartbeat.cancel()
                sending.cancel()
            }
            for await line in lines.stream { try await writer.write(line) }
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: [.contentType: "application/x-ndjson"], body: body)
    }

    private static func line(_ value: some Encodable) throws -> ByteBuffer {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return ByteBuffer(bytes: try encoder.encode(value) + [0x0A])
    }

    /// Runs a command on a node, and responds with the node's resulting state.
    private func command(_ id: NodeID, _ run: () async throws -> String) async throws -> Response {
        do {
            return try Self.json(["node": "\(id)", "state": try await run()])
        } catch let error as RuntimeError {
            throw Problem(.conflict, "\(error)")
        } catch let error as BulkFailure {
            throw Problem(.badGateway, "\(error)")
        }
    }

    private static func node(_ context: some RequestContext) throws -> NodeID {
        let text = try context.parameters.require("node")
        guard let id = NodeID(hexadecimal: text) else {
            throw Problem(.notFound, "'\(text)' is not a node id; ids have 16 hexadecimal digits")
        }
        return id
    }
}

extension [UInt8] {
    /// Reads pairs of hexadecimal digits; nil for anything else.
    init?(hexadecimal text: String) {
        let digits = text.utf8.compactMap { Character(UnicodeScalar($0)).hexDigitValue }
        guard digits.count == text.utf8.count, digits.count.isMultiple(of: 2) else { return nil }
        self = stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }
}
