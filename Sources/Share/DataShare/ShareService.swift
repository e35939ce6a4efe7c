import Cluster
import Foundation
public import Logging
public import NodeState
public import Threads

/// Processes the mosaic requests in a team's database: claims them, submits their jobs and writes the
/// results.
///
/// The service has no durable state. A request stays in its table until it has a result, and its job id
/// derives from the request, so a node that takes over finds the same job. During a database outage, jobs
/// continue and their results wait here.
public actor ShareService {
    /// How a node serves a data share.
    public struct Options: Sendable {
        public var address: PostgresAddress
        /// The node's id.
        public var node: String
        /// The node's display name.
        public var name: String
        /// The base URL for links to outputs; nil uses the node's URL.
        public var url: String?
        public var rules: RequestRules
        /// The catalogue that is searched for requests from the table `overlays`.
        public var overlayCatalogue: String
        /// Copies of mosaics in object storage; nil: there are none.
        public var copies: StoredCopies?

        /// Settings of one node.
        public init(
            address: PostgresAddress, node: String, name: String, url: String? = nil, rules: RequestRules,
            overlayCatalogue: String
        ) {
            self.address = address
            self.node = node
            self.name = name
            self.url = url
            self.rules = rules
            self.overlayCatalogue = overlayCatalogue
        }
    }

    private let options: Options
    private let jobService: any JobService
    private let entries: (any EntryStore)?
    private let clock: NodeClock
    private let logger: Logger
    private let queue: RequestQueue
    private let database: DatabaseThread
    /// The tasks that process this node's claimed requests.
    private var requestTasks: [UUID: Task<Void, Never>] = [:]
    private var nextPoll: NodeClock.Instant
    /// The time of the next follow-up poll after a notification, and its delay.
    private var followUp: (due: NodeClock.Instant, pause: Duration)?
    private var nextExchange: NodeClock.Instant
    private var wasDisconnected: Bool?
    /// The last logged error of each operation.
    private var lastErrors: [String: String] = [:]

    /// The polling interval without notifications. Each such poll also renews the lease.
    private static let interval = Duration.seconds(5)
    /// The delay of the first follow-up poll, which doubles up to a second. Only one of several simultaneous
    /// inserts notifies, and it may commit before the others.
    private static let firstFollowUp = Duration.milliseconds(25)

    /// Creates the service without connecting.
    ///
    /// - Parameter entries: the cluster's map entries; nil disables their synchronisation.
    public init(
        _ options: Options, jobService: any JobService, entries: (any EntryStore)? = nil, clock: NodeClock,
        logger: Logger
    ) {
        self.options = options
        self.jobService = jobService
        self.entries = entries
        self.clock = clock
        self.logger = logger
        nextPoll = clock.now
        nextExchange = clock.now
        queue = RequestQueue(node: options.node, name: options.name)
        database = DatabaseThread(options.address, name: "arbutus \(options.name)", clock: clock) { session in
            try ShareSchema.migrate(session)
            // Listening starts before the first poll, so that no insert is missed in between.
            try session.run("LISTEN mosaic_request")
        }
    }

    /// Since when the database cannot be reached; nil while it can, or has not been asked yet.
    public nonisolated var disconnectedSince: NodeClock.Instant? {
        if case .disconnected(_, let since) = database.connectionState { since } else { nil }
    }

    /// Why the database cannot be reached; nil while it can.
    public nonisolated var disconnectionReason: String? {
        if case .disconnected(let reason, _) = database.connectionState { reason } else { nil }
    }

    /// Processes requests until the task is cancelled. Other nodes then take over the unfinished ones.
    public func run() async {
        database.start()
        let copyURLTask = options.copies.map { copies in
            let updater = CopyURLUpdater(copies: copies, database: database, logger: logger)
            return Task { await updater.run() }
        }
        let exchange = entries.map { store in
            EntryExchange(store, database) { error in
                Task {
                    await self.logOnce("map entries are waiting to be synchronised with the database", error)
                }
            }
        }
        for await _ in database.wakeUps {
            logChange(database.connectionState)
            if let exchange, database.connectionState == .connected, clock.now >= nextExchange {
                nextExchange = clock.now + Self.interval
                Task { await exchange.synchronize() }
            }
            for request in await newRequests() {
                requestTasks[request.id] = Task { await self.serve(request) }
            }
        }
        for work in requestTasks.values { work.cancel() }
        copyURLTask?.cancel()
        await copyURLTask?.value
        await leave()
        database.stop()
    }

    // MARK: Requests

    /// Claims new requests if a poll is due.
    private func newRequests() async -> [ClaimedRequest] {
        let isNotified = !database.takeNotices().isEmpty
        let isFollowUp = followUp.map { clock.now >= $0.due } ?? false
        guard database.connectionState == .connected, isNotified || isFollowUp || clock.now >= nextPoll else {
            return []
        }
        if isNotified || isFollowUp {
            pollAgain(after: isNotified ? Self.firstFollowUp : (followUp?.pause ?? .zero) * 2)
        }
        let activeIDs = Array(requestTasks.keys)
        let queue = queue
        let catalogue = options.overlayCatalogue
        let isRegular = clock.now >= nextPoll
        if isRegular { nextPoll = clock.now + Self.interval }
        do {
            if isRegular {
                try await database.perform { try queue.renew($0) }
                do {
                    try await database.perform { try queue.enqueueOverlayRequests(from: catalogue, $0) }
                } catch {
                    // An error in the legacy table must not block the request queue.
                    logOnce("cannot process the requests in the overlays table", error)
                }
            }
            return try await database.perform { try queue.claim(excluding: activeIDs, $0) }
        } catch {
            logOnce("cannot read the data share", error)
            return []
        }
    }

    private func pollAgain(after pause: Duration) {
        guard pause <= .seconds(1) else {
            followUp = nil
            return
        }
        followUp = (due: clock.now + pause, pause: pause)
        database.scheduleWakeUp(after: pause)
    }

    /// Logs an error once, not at every poll.
    private func logOnce(_ what: String, _ error: any Error) {
        guard lastErrors[what] != "\(error)" else { return }
        lastErrors[what] = "\(error)"
        logger.warning("\(what): \(error)")
    }

    private func serve(_ request: ClaimedRequest) async {
        defer { requestTasks[request.id] = nil }
        let end: RequestEnd
        do { end = try await outcome(of: request) } catch is CancellationError { return } catch {
            logger.notice(
                "a request is waiting", metadata: ["request": "\(request.id.text)", "reason": "\(error)"])
            await write("the delay of a request", request) { queue, session in
                try queue.release(request, because: "\(error)", session)
                return true
            }
            return
        }
        let isWritten = await write("the answer to a request", request) { queue, session in
            try queue.finish(request, end, session)
        }
        if isWritten {
            logger.info(
                "answered a request", metadata: ["request": "\(request.id.text)", "end": "\(end.logText)"])
        }
    }

    /// Submits the job, and waits for its end.
    ///
    /// - Throws: an error if another attempt may succeed.
    private nonisolated func outcome(of request: ClaimedRequest) async throws -> RequestEnd {
        let id = JobID(request.job)
        do {
            let mosaicRequest = try options.rules.request(request.text)
            // A known job was started by another node, or by this one before a restart.
            while await jobService.job(id) == nil {
                do throws(SubmitError) {
                    _ = try await jobService.submit(mosaicRequest, id: id, reading: .shared)
                    break
                } catch {
                    // Submitting again under the same id is idempotent.
                    guard case .unconfirmed = error else { throw error }
                    try Task.checkCancellation()
                }
            }
        } catch let refusal as SubmitError {
            switch refusal {
            case .wrong(let reason): return .failed(reason)
            case .idTaken:
                logger.debug("a node of another version already submitted job \(id) with different options")
            case .notNow, .unconfirmed: throw refusal
            }
        } catch {
            return .failed("\(error)")
        }
        return try await answer(of: jobService.end(of: id), to: request)
    }

    /// - Throws: an error if no replica node of the outputs is reachable now.
    private nonisolated func answer(
        of job: JobView, to request: ClaimedRequest
    ) async throws -> RequestEnd {
        guard job.outputs != nil else {
            let reason = job.reason.isEmpty ? "job \(job.id) failed; see its log" : job.reason
            return job.state == .cancelled ? .cancelled : .failed(reason)
        }
        guard let item = try await jobService.smallOutput("mosaic.json", of: job) else {
            return .failed("job \(job.id) has no mosaic.json; to create it, run: arbutus resume \(job.id)")
        }
        guard let address = options.url ?? jobService.webURL else {
            throw SubmitError.notNow("the HTTP API of this node has not started yet; set share.url, or wait")
        }
        let partialReason = job.state == .complete ? nil : job.reason
        return Self.answer(
            FinishedMosaic(
                partialReason: partialReason, item: item, address: "\(address)/artifacts/\(job.id)"),
            to: request)
    }

    private static func answer(_ mosaic: FinishedMosaic, to request: ClaimedRequest) -> RequestEnd {
        do {
            let image = try MosaicRow.overlay(of: mosaic)
            if request.overlay != nil, image == nil {
                return .failed(mosaic.partialReason ?? "\(mosaic.address) has no image; resume the job")
            }
            return .answered(
                try MosaicRow.all(of: mosaic), partialReason: mosaic.partialReason, overlay: image)
        } catch {
            return .failed("\(error)")
        }
    }

    /// Runs a database update for a request, and retries it after transient errors.
    ///
    /// - Returns: whether the update, or else the record of its permanent failure, was written.
    @discardableResult
    private func write(
        _ what: String, _ request: ClaimedRequest,
        _ body: @escaping @Sendable (RequestQueue, PostgresSession) throws -> Bool
    ) async -> Bool {
        let queue = queue
        while !Task.isCancelled {
            do { return try await database.perform { try body(queue, $0) } } catch {
                guard let failure = error as? DatabaseError, failure.isTransient else {
                    logger.error(
                        "cannot write \(what): \(error)", metadata: ["request": "\(request.id.text)"])
                    return await giveUp(request, "\(error)")
                }
            }
            do { try await clock.sleep(for: .milliseconds(500)) } catch { return false }
        }
        return false
    }

    /// Marks a request as failed because the database rejected its result.
    private func giveUp(_ request: ClaimedRequest, _ reason: String) async -> Bool {
        let queue = queue
        do {
            return try await database.perform { try queue.finish(request, .failed(reason), $0) }
        } catch {
            logger.error(
                "cannot mark a request as failed: \(error)", metadata: ["request": "\(request.id.text)"])
            return false
        }
    }

    // MARK: The connection

    private func leave() async {
        guard database.connectionState == .connected else { return }
        let queue = queue
        do { try await database.perform { try queue.leave($0) } } catch {
            logger.debug("cannot release the data share's lease; it will expire instead: \(error)")
        }
    }

    /// Logs changes of the connection's state.
    private func logChange(_ state: DatabaseThread.ConnectionState) {
        switch state {
        case .connecting: return
        case .connected:
            if wasDisconnected != false { logger.notice("connected to the data share") }
            if wasDisconnected != false { nextPoll = clock.now }
            wasDisconnected = false
        case .disconnected(let reason, _):
            if wasDisconnected != true { logger.warning("lost the data share; reconnecting: \(reason)") }
            wasDisconnected = true
        }
    }
}

extension RequestEnd {
    fileprivate var logText: String {
        switch self {
        case .answered(_, let partialReason, _): partialReason == nil ? "complete" : "partial"
        case .failed(let reason): "failed: \(reason)"
        case .cancelled: "cancelled"
        }
    }
}

extension JobID {
    /// Creates a job id from the 128 bits of a UUID.
    init(_ id: UUID) {
        let bytes = withUnsafeBytes(of: id.uuid) { Array($0) }
        func word(_ part: ArraySlice<UInt8>) -> UInt64 { part.reduce(0) { $0 << 8 | UInt64($1) } }
        self.init(high: word(bytes[..<8]), low: word(bytes[8...]))
    }
}
