import Cluster
import Foundation
public import Logging
public import NodeRuntime

/// Answers the requests in a database: takes them, has their jobs made, and writes what became of them.
///
/// Nothing is lost with this value. A request stays in its table until it has an answer, and its job has an
/// id that follows from the request: whoever takes it after us finds the same job, finished perhaps. A
/// database that is away stops no job; answers wait for it here.
public actor ShareService {
    /// How a node serves a data share.
    public struct Options: Sendable {
        public var address: PostgresAddress
        /// The node's id.
        public var node: String
        /// What people call it.
        public var name: String
        /// The address that browsers are given; nil: the node's own.
        public var url: String?
        public var rules: RequestRules
        /// The catalogue that rows of `overlays` are answered from.
        public var overlayCatalogue: String
        /// Copies of mosaics in object storage; nil: there are none.
        public var copies: StoredCopies?

        /// Settings of one node.
        public init(
            address: PostgresAddress, node: String, name: String, url: String? = nil, rules: RequestRules,
            overlayCatalogue: String
        ) {
            (self.address, self.node, self.name, self.url) = (address, node, name, url)
            (self.rules, self.overlayCatalogue) = (rules, overlayCatalogue)
        }
    }

    private let options: Options
    private let desk: any JobService
    private let entries: (any EntryDesk)?
    private let logger: Logger
    private let queue: RequestQueue
    private let database: DatabaseThread
    /// What this node works on.
    private var held: [UUID: Task<Void, Never>] = [:]
    private var nextLook = ContinuousClock.now
    /// When to look again after something was told, and how long after the look before.
    private var echo: (due: ContinuousClock.Instant, pause: Duration)?
    private var nextExchange = ContinuousClock.now
    private var wasAway: Bool?
    /// The last one about each thing.
    private var complaints: [String: String] = [:]

    /// How often the tables are looked at when nothing is told; it renews the lease, too.
    private static let interval = Duration.seconds(5)
    /// One insert of several at once is told, and may be the first to be there: the pause before the next
    /// look, which doubles up to a second.
    private static let firstEcho = Duration.milliseconds(25)

    /// Connects to nothing yet.
    ///
    /// - Parameter entries: those that the cluster keeps; nil: they are not exchanged.
    public init(
        _ options: Options, desk: any JobService, entries: (any EntryDesk)? = nil, logger: Logger
    ) {
        (self.options, self.desk, self.entries, self.logger) = (options, desk, entries, logger)
        queue = RequestQueue(node: options.node, name: options.name)
        database = DatabaseThread(options.address, name: "arbutus \(options.name)") { session in
            try ShareSchema.migrate(session)
            // First the ear, then the eyes: what is inserted between the two is seen.
            try session.run("LISTEN mosaic_request")
        }
    }

    /// Since when the database cannot be reached; nil while it can, or has not been asked yet.
    public nonisolated var awaySince: ContinuousClock.Instant? {
        if case .away(_, let since) = database.standing { since } else { nil }
    }

    /// Why the database cannot be reached; nil while it can.
    public nonisolated var awayBecause: String? {
        if case .away(let reason, _) = database.standing { reason } else { nil }
    }

    /// Serves until the task is cancelled; then other nodes take what is open.
    public func run() async {
        database.start()
        let naming = options.copies.map { copies in
            let names = CopyNames(copies: copies, database: database, logger: logger)
            return Task { await names.run() }
        }
        let exchange = entries.map { desk in
            EntryExchange(desk, database) { error in
                Task { await self.complain("entries are waiting for the data share", error) }
            }
        }
        for await _ in database.bell {
            note(database.standing)
            if let exchange, database.standing == .connected, .now >= nextExchange {
                nextExchange = .now + Self.interval
                Task { await exchange.look() }
            }
            for request in await newRequests() { held[request.id] = Task { await self.serve(request) } }
        }
        for work in held.values { work.cancel() }
        naming?.cancel()
        await naming?.value
        await leave()
        database.stop()
    }

    // MARK: Requests

    /// Those that this node took now.
    private func newRequests() async -> [ClaimedRequest] {
        let isTold = !database.takeNotices().isEmpty
        let isEcho = echo.map { .now >= $0.due } ?? false
        guard database.standing == .connected, isTold || isEcho || .now >= nextLook else { return [] }
        if isTold || isEcho { lookAgain(after: isTold ? Self.firstEcho : (echo?.pause ?? .zero) * 2) }
        let (held, queue, catalogue) = (Array(held.keys), queue, options.overlayCatalogue)
        let isRegular = .now >= nextLook
        if isRegular { nextLook = .now + Self.interval }
        do {
            if isRegular {
                try await database.perform { try queue.renew($0) }
                do { try await database.perform { try queue.takeOverlays(from: catalogue, $0) } } catch {
                    // Somebody else's table does not stop ours.
                    complain("cannot answer rows of overlays", error)
                }
            }
            return try await database.perform { try queue.claim(beside: held, $0) }
        } catch {
            complain("cannot read the data share", error)
            return []
        }
    }

    private func lookAgain(after pause: Duration) {
        guard pause <= .seconds(1) else {
            echo = nil
            return
        }
        echo = (due: ContinuousClock.now + pause, pause: pause)
        database.ringAgain(after: pause)
    }

    /// Says a failure once, and not at every look.
    private func complain(_ what: String, _ error: any Error) {
        guard complaints[what] != "\(error)" else { return }
        complaints[what] = "\(error)"
        logger.warning("\(what): \(error)")
    }

    private func serve(_ request: ClaimedRequest) async {
        defer { held[request.id] = nil }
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
                "answered a request", metadata: ["request": "\(request.id.text)", "end": "\(end.word)"])
        }
    }

    /// Has the job made, and waits for its end.
    ///
    /// - Throws: a sentence when another try may succeed.
    private nonisolated func outcome(of request: ClaimedRequest) async throws -> RequestEnd {
        let id = JobID(request.job)
        do {
            let wanted = try options.rules.request(request.text)
            // One that is known was begun by another node, or by this one before it was started again.
            while await desk.job(id) == nil {
                do throws(SubmitError) {
                    _ = try await desk.submit(wanted, id: id, reading: .shared)
                    break
                } catch {
                    // The same id is the same job, however often it is handed in.
                    guard case .unconfirmed = error else { throw error }
                    try Task.checkCancellation()
                }
            }
        } catch let refusal as SubmitError {
            switch refusal {
            case .wrong(let reason): return .failed(reason)
            case .idTaken:
                logger.debug("a node of another version wrote the request of job \(id) differently")
            case .notNow, .unconfirmed: throw refusal
            }
        } catch {
            return .failed("\(error)")
        }
        return try await answer(of: desk.end(of: id), to: request)
    }

    /// - Throws: a sentence when no node that holds the outputs can be reached now.
    private nonisolated func answer(
        of job: JobView, to request: ClaimedRequest
    ) async throws -> RequestEnd {
        guard job.outputs != nil else {
            let reason = job.reason.isEmpty ? "job \(job.id) failed; see its log" : job.reason
            return job.state == .cancelled ? .cancelled : .failed(reason)
        }
        guard let item = try await desk.smallOutput("mosaic.json", of: job) else {
            return .failed("job \(job.id) has no mosaic.json; run arbutus resume \(job.id) to create it")
        }
        guard let address = options.url ?? desk.webURL else {
            throw SubmitError.notNow("the HTTP API of this node has not started yet; set share.url, or wait")
        }
        let lack = job.state == .complete ? nil : job.reason
        return Self.answer(
            FinishedMosaic(lack: lack, item: item, address: "\(address)/artifacts/\(job.id)"), to: request)
    }

    private static func answer(_ mosaic: FinishedMosaic, to request: ClaimedRequest) -> RequestEnd {
        do {
            let picture = try MosaicRow.overlay(of: mosaic)
            if request.overlay != nil, picture == nil {
                return .failed(mosaic.lack ?? "\(mosaic.address) has no picture; resume the job")
            }
            return .answered(try MosaicRow.all(of: mosaic), lack: mosaic.lack, overlay: picture)
        } catch {
            return .failed("\(error)")
        }
    }

    /// Writes something of a request, as soon as there is a connection.
    ///
    /// - Returns: false when it does not count, or the database refused it for good.
    @discardableResult
    private func write(
        _ what: String, _ request: ClaimedRequest,
        _ body: @escaping @Sendable (RequestQueue, PostgresSession) throws -> Bool
    ) async -> Bool {
        let queue = queue
        while !Task.isCancelled {
            do { return try await database.perform { try body(queue, $0) } } catch {
                guard let failure = error as? DatabaseError, failure.mayPass else {
                    logger.error(
                        "cannot write \(what): \(error)", metadata: ["request": "\(request.id.text)"])
                    return await giveUp(request, "\(error)")
                }
            }
            do { try await Task.sleep(for: .milliseconds(500)) } catch { return false }
        }
        return false
    }

    /// The database does not take the answer: the request says why.
    private func giveUp(_ request: ClaimedRequest, _ reason: String) async -> Bool {
        let queue = queue
        do {
            return try await database.perform { try queue.finish(request, .failed(reason), $0) }
        } catch {
            logger.error("cannot record the reason: \(error)", metadata: ["request": "\(request.id.text)"])
            return false
        }
    }

    // MARK: The connection

    private func leave() async {
        guard database.standing == .connected else { return }
        let queue = queue
        do { try await database.perform { try queue.leave($0) } } catch {
            logger.debug("the lease of the data share will expire: \(error)")
        }
    }

    /// Says in the log when the connection changes.
    private func note(_ standing: DatabaseThread.ConnectionState) {
        switch standing {
        case .connecting: return
        case .connected:
            if wasAway != false { logger.notice("connected to the data share") }
            if wasAway != false { nextLook = .now }
            wasAway = false
        case .away(let reason, _):
            if wasAway != true { logger.warning("lost the data share; reconnecting: \(reason)") }
            wasAway = true
        }
    }
}

extension RequestEnd {
    /// For the log.
    fileprivate var word: String {
        switch self {
        case .answered(_, let lack, _): lack == nil ? "complete" : "partial"
        case .failed(let reason): "failed: \(reason)"
        case .cancelled: "cancelled"
        }
    }
}

extension JobID {
    /// The same 128 bits.
    init(_ id: UUID) {
        let bytes = withUnsafeBytes(of: id.uuid) { Array($0) }
        func word(_ part: ArraySlice<UInt8>) -> UInt64 { part.reduce(0) { $0 << 8 | UInt64($1) } }
        self.init(high: word(bytes[..<8]), low: word(bytes[8...]))
    }
}
