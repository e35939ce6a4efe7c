import API
import Basics
import Cluster
import Foundation
import Gazetteer
import HTTPTypes
package import Hummingbird
import HummingbirdCore
package import Logging
import NIOCore
import NIOPosix
import NodeDisk
package import NodeRuntime
import NodeState
import Requests
import Threads

/// The HTTP server of a node, with its API (HttpApi.md) and web UI. Any node serves every job of the cluster.
public struct WebServer: Sendable {
    package let node: ClusterNode
    private let host: String
    private let port: Int
    let logger: Logger
    package let access: AccessRules
    let streams: JobStreams
    private let taskProgress: TaskProgress
    /// The member list for clients on this machine.
    let members: MemberCache
    /// The member list for remote clients.
    let remoteMembers: MemberCache
    let files: WebFiles
    private let parts: [any WebExtension]
    /// The parsed STAC items, by the digest of the outputs that they describe.
    let stac = SharedCache<String, JSONValue>(limit: 1024)
    let openedVersions: OpenedVersions
    let coast = MapCache<Coastline>()
    let worldImage = MapCache<WorldImage>()
    let fineCoast = MapCache<[UInt8]>()
    let places = MapCache<Atlas>()
    private let bodies = RequestBodies()
    var maxConnections = ConnectionLimit.defaultLimit
    /// The certificate and key; nil for plain HTTP.
    package var tls: TLSFiles?
    /// The configured public URL of the server.
    package var advertised: String?
    /// The job that `arbutus view` shows from a folder. The results of all other jobs are then temporary.
    package var viewedJob: String?

    /// - Parameters:
    ///   - host: the address to listen at; without a token it has to be a loopback one.
    ///   - parts: the plug-ins that add routes and pages.
    package init(
        _ node: ClusterNode, host: String, port: Int, access: AccessRules, parts: [any WebExtension] = [],
        logger: Logger
    ) {
        self.node = node
        self.host = host
        self.port = port
        self.parts = parts
        self.access = access
        self.logger = logger
        openedVersions = OpenedVersions(clock: node.clock)
        streams = JobStreams(node, clock: node.clock)
        (members, remoteMembers) = (MemberCache(node, for: .here), MemberCache(node, for: .elsewhere))
        taskProgress = TaskProgress(node, clock: node.clock)
        files = WebFiles(parts: parts.map(\.module), logger: logger)
    }

    /// Serves until the task is cancelled.
    ///
    /// - Parameter listening: called with the port when the server listens.
    /// - Throws: when the address cannot be bound.
    public func run(listening: @escaping @Sendable (Int) async -> Void = { _ in }) async throws {
        let limit = ConnectionLimit(capacity: maxConnections, clock: node.clock)
        let access = access
        let basePath = (advertised ?? "").split(separator: "/").dropFirst(2).map { "/" + $0 }.joined()
        let http = HTTP1Channel.Configuration(
            additionalChannelHandlers: [
                ConnectionHandlers(limit: limit, access: access, base: basePath, isEncrypted: tls != nil)
            ],
            idleTimeout: .seconds(Self.idleSeconds),
            httpDecoderConfiguration: .init(
                maxHeaderFieldSize: 16 << 10, maxHeaderListSize: 32 << 10, maxHeaderFieldCount: 100))
        // Hummingbird's `Application` would wake an idle node every second to format the date.
        let sender = ResponseSender(routes: MethodResponder(router()), clock: node.clock, logger: logger)
        let channel = HTTP1Channel(
            responder: { try await sender.send($0, to: $1, on: $2) }, configuration: http)
        let server = Server(
            childChannelSetup: WebConnections(http: channel, tls: tls),
            configuration: ServerConfiguration(address: .hostname(host, port: port)),
            onServerRunning: { [host, node] channel in
                let port = channel.localAddress?.port ?? 0
                node.serveWeb(at: host, port: port, isEncrypted: tls != nil)
                await listening(port)
                await checkMaps()
            }, eventLoopGroup: MultiThreadedEventLoopGroup.singleton, logger: logger)
        let watching = Task { try await tls?.watch(for: node) }
        defer { watching.cancel() }
        try await withTaskCancellationHandler {
            do { try await server.run() } catch let error as IOError {
                throw RuntimeError(String(cString: strerror(error.errnoCode)))
            }
        } onCancel: { [streams, members, remoteMembers] in
            streams.finish()
            members.finish()
            remoteMembers.finish()
        }
    }

    /// A connection on which nothing moves for so long is closed; event streams send a heartbeat more often.
    static let idleSeconds: Int64 = 60

    func router() -> Router<BasicRequestContext> {
        let router = Router(options: .autoGenerateHeadEndpoints)
        router.middlewares.add(MethodProbe(files: files))
        router.middlewares.add(SafetyMiddleware(access: access))
        router.middlewares.add(NameMiddleware())
        router.middlewares.add(ProblemMiddleware())
        router.middlewares.add(RequesterMiddleware())
        router.middlewares.add(
            AccessMiddleware(rules: access, pages: files.paths, keys: node.keys, clock: node.clock))
        router.get("healthz") { _, _ in "ok\n" }
        addJobListRoutes(to: router)
        router.get("jobs/:id") { _, context in
            let job = try await self.job(context)
            var report = await self.reports([job], copy: self.node.copies.status(of: job))[0]
            // Clients resume a job that has no replicas, which recomputes the lost files.
            if await self.node.files.lacksPartition(of: job) { report.holders = [] }
            return try Self.json(report)
        }
        router.get("jobs/:id/results") { _, context in try await self.results(context) }
        router.post("processes/mosaic/execution") { request, _ in try await self.execute(request) }
        router.delete("jobs/:id") { _, context in try await self.change(.cancel, context) }
        router.post("jobs/:id/resume") { _, context in try await self.change(.resume, context) }
        addNameRoutes(to: router)
        addSheetRoutes(to: router)
        addArtifactRoutes(to: router)
        addZipRoutes(to: router)
        addResultRoutes(to: router)
        addFunctionRoutes(to: router)
        addCopyRoutes(to: router)
        addSessionRoutes(to: router)
        addTokenRoutes(to: router)
        addLiveRoutes(to: router)
        addPageStreamRoute(to: router)
        addHistoryRoutes(to: router)
        addMemberRoutes(to: router)
        addStacRoutes(to: router)
        addSceneRoutes(to: router)
        addDocumentAndEstimateRoutes(to: router)
        addBasemapRoutes(to: router)
        addSearchRoutes(to: router)
        addPreviewRoute(to: router)
        addIndexRoutes(to: router)
        addShapeRoutes(to: router)
        for part in parts { part.addRoutes(to: router, of: self) }
        addOperationRoutes(to: router)
        addDeletionRoutes(to: router)
        addMetricsRoutes(to: router)
        // A middleware that is added last sees only the requests that match no route.
        router.middlewares.add(files)
        return router
    }

    // MARK: Jobs

    /// The body of a job submission (an execution in OGC API Processes). `inputs` is the job's request.
    private struct Execution: Decodable {
        let inputs: MosaicRequest
        /// Chosen by the client, so that a retry is the same job.
        let jobID: String?
    }

    private func execute(_ request: Request) async throws -> Response {
        let execution = try await jobBody(Execution.self, of: request)
        if execution.inputs.function != nil { try checkFunctionPermission() }
        return try await submission(execution.jobID) { id in
            let warnings = await node.names.warnings(aboutInputsOf: execution.inputs)
            let (job, copies) = try await node.submit(
                execution.inputs, id: id, near: await town(of: execution.inputs))
            return Accepted(jobID: "\(job)", copies: copies, warnings: warnings.isEmpty ? nil : warnings)
        }
    }

    /// Submits a job with the id that the client has chosen, if any, and returns the response.
    func submission(_ jobID: String?, _ submit: (JobID?) async throws -> Accepted) async throws -> Response {
        let id = try jobID.map { text in
            guard let id = JobID(text) else {
                throw Problem(.badRequest, "`jobID` is \(text), but must have 32 hexadecimal digits")
            }
            return id
        }
        do {
            let accepted = try await submit(id)
            var response = try Self.json(accepted)
            response.status = .created
            response.headers[.location] = "/jobs/\(accepted.jobID)"
            return response
        } catch let refusal as SubmitError {
            let status: HTTPResponse.Status =
                switch refusal {
                case .wrong: .badRequest
                case .idTaken: .conflict
                case .notNow, .unconfirmed: .serviceUnavailable
                }
            var response = try Problem(status, "\(refusal)").response()
            // `Retry-After` makes clients repeat the submission automatically (RFC 9110, section 10.2.3).
            if case .unconfirmed = refusal { response.headers[.retryAfter] = "1" }
            return response
        }
    }

    /// The response to a job submission.
    struct Accepted: Encodable {
        let jobID: String
        let type = "process"
        let status = "accepted"
        /// The number of nodes that have stored the job's record.
        let copies: Int
        var warnings: [String]?
        /// This is set only for a job with a name.
        var unconfirmed: [UnconfirmedNode]?
    }

    /// Returns the reports of jobs, with their times, sizes and progress.
    func reports(_ jobs: [JobView], copy: StorageCopyStatus? = nil) async -> [JobReport] {
        async let times = node.facts.times(of: jobs)
        async let sizes = node.facts.sizes(of: jobs)
        let storage = await node.facts.storage(of: jobs)
        let fractions = await self.taskProgress.fractionsDone(of: jobs)
        let (timesByJob, bytes) = await (times, sizes)
        let admin = access.token.map { _ in WebToken.adminName }
        return jobs.map { job in
            var report = JobReport(
                job, copy: copy, size: bytes[job.id], times: timesByJob[job.id],
                share: job.sheetFraction ?? fractions[job.id])
            report.owner = job.owner ?? admin
            report.inputs = job.header.inputs.isEmpty ? nil : job.header.inputs.map(\.description)
            report.storage = storage[job.id]
            return report
        }
    }

    /// Returns the job whose id or name is in the URL.
    ///
    /// - Parameter newest: whether a name stands for its newest job, even if that is not complete.
    func job(_ context: some RequestContext, newest: Bool = false) async throws -> JobView {
        let text = try context.parameters.require("id")
        guard let id = ResultName.isValid(text) ? try await jobID(named: text, newest: newest) : JobID(text)
        else {
            throw Problem(.notFound, "there is no job \(text); ids have 32 hexadecimal digits")
        }
        guard let job = await node.job(id) else {
            throw Problem(.notFound, "there is no job \(id) known to this node")
        }
        return job
    }

    private func results(_ context: some RequestContext) async throws -> Response {
        let job = try await job(context)
        guard job.outputs != nil else { throw Problem(.notFound, job.lackOfOutputs) }
        let files = try await withGatewayErrors { try await node.outputs(of: job) }
        let named = files.map { ($0.name, OutputReport(job: job.id, file: $0)) }
        return try Self.json(Dictionary(named) { first, _ in first })
    }

    /// Asks the coordinator to cancel or resume a job, and responds with the updated job.
    private func change(_ kind: UserRequest, _ context: some RequestContext) async throws -> Response {
        let job = try await modifiableJob(context, newest: true)
        switch await node.request(kind, job) {
        case .accepted?:
            let unconfirmed = try await node.confirmations.of(kind, job)
            return try Self.json(await reports([node.job(job.id) ?? job])[0], unconfirmed: unconfirmed)
        case .superseded(let run)?:
            throw Problem(
                .conflict, "job \(job.id) was resumed and is now in \(run); repeat the request for that run")
        case .refused(let reason)?: throw Problem(.conflict, reason)
        case nil:
            throw Problem(
                .gatewayTimeout, "the coordinator of job \(job.id) did not answer in time; try again")
        }
    }

    // MARK: Requests

    /// The body of a request.
    ///
    /// - Throws: `Problem` when it is too large.
    package func collect(_ request: Request, within limit: BodyLimit = .standard) async throws -> [UInt8] {
        try await bodies.collect(request, within: limit)
    }

    package static func json(_ value: some Encodable, type: String = "application/json") throws -> Response {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Response(
            status: .ok, headers: [.contentType: type],
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: try encoder.encode(value))))
    }
}
