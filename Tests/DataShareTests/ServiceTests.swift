import Cluster
import Foundation
import Logging
import Requests
import Synchronization
import TestSupport
import Testing
import Threads

@testable import DataShare
@testable import NodeState

/// A fake job service whose jobs finish on command. These tests use it to check how `ShareService` processes
/// the requests in a real database.
private final class FakeJobService: JobService {
    /// Jobs, and whether they have ended.
    private let known = Mutex<[JobID: Bool]>([:])
    private let waits = Mutex<[JobID]>([])
    /// Wakes the callers of `end(of:)`.
    private let listeners = Mutex<[AsyncStream<Void>.Continuation]>([])
    let webAddress: String? = "vm1:8480"

    func submit(
        _ request: MosaicRequest, id: JobID?, reading scenes: ReadableScenes
    ) async throws(SubmitError) -> (id: JobID, copies: Int) {
        guard let id, scenes == .shared else { throw .wrong("the data share names its jobs") }
        known.withLock { $0[id] = $0[id] ?? false }
        return (id, 1)
    }

    func job(_ id: JobID) async -> JobView? {
        known.withLock { $0[id] }.map { hasEnded in
            let term = Term(counter: 1, node: NodeID(short: 1), start: 1)
            let manifest = hasEnded ? RunOutcome.complete(outputs: Digest(1, 2, 3, 4)) : .running
            return JobView(
                JobHeader(
                    id: id, title: "ndvi", request: Digest(5, 6, 7, 8), termState: TermState(term: term),
                    state: RunState(run: .first, outcome: manifest, author: term)))
        }
    }

    func end(of id: JobID) async throws -> JobView {
        let (changes, listener) = AsyncStream<Void>.makeStream()
        listeners.withLock { $0.append(listener) }
        waits.withLock { $0.append(id) }
        listener.yield()
        for await _ in changes {
            if let job = await job(id), job.state != .running { return job }
        }
        throw CancellationError()
    }

    func jobs() async -> [JobView] { [] }
    func events(of job: JobView, after id: LiveEventID) async throws -> LiveEvents? { nil }
    func outputs(of job: JobView) async throws -> [JobOutput] { [] }
    func smallOutput(_ name: String, of job: JobView) async throws -> [UInt8]? { Self.item }

    /// The jobs whose end was waited for.
    var served: [JobID] { waits.withLock { $0 } }

    func finishAll() {
        known.withLock { jobs in jobs = jobs.mapValues { _ in true } }
        for listener in listeners.withLock({ $0 }) { listener.yield() }
    }

    private static let item = Array(
        #"""
        {"type": "Feature", "geometry": {"type": "Point", "coordinates": [1, 2]}, "properties": {},
         "assets": {
            "ndvi": {"href": "./ndvi.tif", "title": "NDVI", "roles": ["data"],
                     "bands": [{"name": "ndvi", "statistics": {"mean": 0.5}}]},
            "ndvi-3857": {"href": "./ndvi.3857.png", "roles": ["overview"]}}}
        """#.utf8)
}

@Suite(.tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
struct ServiceTests {
    private func service(_ address: PostgresAddress, _ desk: FakeJobService, node: String = "1") -> Task<
        Void, Never
    > {
        let rules = RequestRules(catalogues: ["earthdaily"], largestArea: 1e6)
        let options = ShareService.Options(
            address: address, node: node, name: "vm\(node)", rules: rules, overlayCatalogue: "earthdaily")
        let service = ShareService(options, jobService: desk, clock: .system, logger: Logger(label: "share"))
        return Task { await service.run() }
    }

    private static let request = #"{"indices": ["ndvi"], "scenes": ["/data/a"]}"#

    @discardableResult
    private func ask(_ session: PostgresSession, _ text: String = request) throws -> UUID {
        try session.run("INSERT INTO mosaic_request (request) VALUES ($1::jsonb) RETURNING id", [text])[0]
            .uuid("id")
    }

    private func count(_ state: String, _ session: PostgresSession) throws -> Int {
        try session.run("SELECT count(*) AS rows FROM mosaic_request WHERE state = $1", [state])[0].value(
            "rows")
    }

    @Test func anInsertStartsAMosaicAndTheAnswerIsHeard() async throws {
        let database = try PostgresServer.shared.get().database()
        let (session, desk) = (try database.migrated(), FakeJobService())
        let service = service(database.address, desk)
        defer { service.cancel() }
        try session.run("LISTEN mosaic")
        let id = try ask(session)
        try await eventually("the request is served") { desk.served == [JobID(id)] }
        desk.finishAll()
        var heard: [PostgresSession.Notice] = []
        try await eventually("a notice arrives") {
            heard += try session.takeNotices()
            return !heard.isEmpty
        }
        expectEqual(heard, [PostgresSession.Notice(channel: "mosaic", payload: id.text)])
        let rows = try session.run(
            """
            SELECT title, index, outputs->>'ndvi.3857.png' AS picture, statistics->>'mean' AS mean,
                stac->'assets'->'ndvi'->>'href' AS file
            FROM mosaic WHERE request = $1::uuid
            """, [id.text])
        let row = try unwrap(rows.first)
        expectEqual(row["title"], "NDVI")
        expectEqual(row["picture"], "http://vm1:8480/artifacts/\(JobID(id))/ndvi.3857.png")
        expectEqual(row["file"], "http://vm1:8480/artifacts/\(JobID(id))/ndvi.tif")
        expectEqual(row["mean"], "0.5")
    }

    /// Only one insert notifies; follow-up polls find the others.
    @Test func insertsAtOnceAreAllServed() async throws {
        let database = try PostgresServer.shared.get().database()
        let (session, desk) = (try database.migrated(), FakeJobService())
        let service = service(database.address, desk)
        defer { service.cancel() }
        let ids = try await withThrowingTaskGroup(of: UUID.self) { group in
            for _ in 0..<20 { group.addTask { try self.ask(database.session()) } }
            return try await group.reduce(into: Set<JobID>()) { $0.insert(JobID($1)) }
        }
        try await eventually("all requests are served") { Set(desk.served) == ids }
        expectEqual(desk.served.count, 20)
        try expectEqual(count("running", session), 20)
    }

    @Test func aRequestThatIsNotAllowedSaysWhy() async throws {
        let database = try PostgresServer.shared.get().database()
        let (session, desk) = (try database.migrated(), FakeJobService())
        let service = service(database.address, desk)
        defer { service.cancel() }
        try ask(session, #"{"indices": ["nd vi"], "scenes": ["/data/a"]}"#)
        try await eventually("the request has failed") { try count("failed", session) == 1 }
        try expectEqual(session.run("SELECT error FROM mosaic_request")[0]["error"]?.contains("nd vi"), true)
        expectEqual(desk.served, [])
    }

    /// A node that was killed says nothing: its lease ends. The next one finds the job under the same id.
    @Test func anotherNodeAnswersForADeadOne() async throws {
        let database = try PostgresServer.shared.get().database()
        let (session, desk) = (try database.migrated(), FakeJobService())
        let dead = RequestQueue(node: "0", name: "vm0")
        try dead.renew(session)
        let id = try ask(session)
        try expectEqual(dead.claim(excluding: [], session).map(\.id), [id])
        let service = service(database.address, desk)
        defer { service.cancel() }
        let lease = try session.run(
            "SELECT extract(epoch FROM until - now()) AS rest FROM share_node WHERE node = '0'")[0]
        #expect(try lease.value("rest", as: Double.self) <= 15)
        try session.run("UPDATE share_node SET until = now() - interval '1 second' WHERE node = '0'")
        try await eventually("the request is served") { desk.served == [JobID(id)] }
        desk.finishAll()
        try await eventually("the request is complete") { try count("complete", session) == 1 }
    }

    @Test func aNodeThatLeavesGivesItsRequestsAway() async throws {
        let database = try PostgresServer.shared.get().database()
        let (session, desk) = (try database.migrated(), FakeJobService())
        let first = service(database.address, desk)
        let id = try ask(session)
        try await eventually("the request is served") { desk.served == [JobID(id)] }
        first.cancel()
        await first.value
        let second = service(database.address, desk, node: "2")
        defer { second.cancel() }
        try await eventually("the second node serves the request") { desk.served == [JobID(id), JobID(id)] }
    }

    /// Jobs continue during a database outage, and their results are written afterwards.
    @Test func answersSurviveAServerThatIsAway() async throws {
        let server = try PostgresServer()
        defer { server.end() }
        let (database, desk) = (try server.database(), FakeJobService())
        var session = try database.migrated()
        let service = service(database.address, desk)
        defer { service.cancel() }
        for _ in 0..<5 { try ask(session) }
        try await eventually("all requests are served") { desk.served.count == 5 }
        server.stop()
        desk.finishAll()
        try server.start()
        session = try database.session()
        try await eventually("all requests are complete") { try count("complete", session) == 5 }
        expectEqual(desk.served.count, 5)
        // It listens again, too.
        try ask(session)
        try await eventually("the new request is served") { desk.served.count == 6 }
    }

    /// In transaction mode no notifications arrive, but polling still finds the requests.
    @Test(.enabled(if: PgBouncer.isInstalled, "pgbouncer is not installed (scripts/setup --test)"))
    func worksThroughPgBouncer() async throws {
        let database = try PostgresServer.shared.get().database()
        let (session, desk) = (try database.migrated(), FakeJobService())
        let bouncer = try PgBouncer(to: database.port)
        defer { bouncer.end() }
        let address = try PostgresAddress(
            "host=127.0.0.1 port=\(bouncer.port) user=postgres dbname=\(database.name)")
        try waitForAnswer(from: address)
        let service = service(address, desk)
        defer { service.cancel() }
        let id = try ask(session)
        try await eventually("the request is served") { desk.served == [JobID(id)] }
        desk.finishAll()
        try await eventually("the request is complete") { try count("complete", session) == 1 }
    }
}

/// PgBouncer in transaction mode, before the tests' server.
private struct PgBouncer {
    static let isInstalled = FileManager.default.isExecutableFile(atPath: "/usr/sbin/pgbouncer")
    let port: Int
    private let supervisor: ServerSupervisor

    init(to server: Int) throws {
        port = try FreePort.take()
        let folder = FileManager.default.temporaryDirectory.path + "/bouncer-\(UUID().uuidString.prefix(8))"
        try ServerSupervisor.makeFolder(folder)
        let settings = """
            [databases]
            * = host=127.0.0.1 port=\(server)
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = \(port)
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            """
        // `any` takes whoever comes, and needs the name under which the server is asked.
        let named = settings.replacingOccurrences(of: "port=\(server)", with: "port=\(server) user=postgres")
        supervisor = try ServerSupervisor(
            "printf '%s' \"$1\" >settings; /usr/sbin/pgbouncer settings >log 2>&1 &", [named], in: folder,
            signal: "TERM")
    }

    func end() { supervisor.end() }
}
