import CSQLite
import Foundation
import Synchronization
public import Threads

/// The durable state of a node in one SQLite file: its epoch, keys and peers, and its jobs with their
/// requests, plans and results (Jobs.md, The record). A write is on disk when it returns.
///
/// Values are opaque bytes that other modules interpret. All methods are thread-safe and block on disk I/O.
public final class Journal: Sendable {
    /// A row of the job table.
    public struct Job: Equatable, Sendable {
        public let id: [UInt8]
        public let header: [UInt8]
        /// The time when the job ended, in seconds since 1970, or nil while it is active.
        public let finished: Double?

        public init(id: [UInt8], header: [UInt8], finished: Double?) {
            self.id = id
            self.header = header
            self.finished = finished
        }
    }

    /// A task's number in its plan and its blob's digest.
    public struct Result: Equatable, Sendable {
        public let task: Int
        public let digest: [UInt8]

        public init(task: Int, digest: [UInt8]) {
            self.task = task
            self.digest = digest
        }
    }

    /// A log message about damage that was repaired on opening, or nil if the file was intact.
    public let recovery: String?
    /// Files of the journal that other users of the machine could read before it was opened.
    public let exposed: [String]
    let database: Database
    private let commits: JournalCommits
    private let reserve: DiskReserve
    private let clock: NodeClock
    private let failure = Mutex<(error: JournalError, time: NodeClock.Instant)?>(nil)

    /// Opens or creates the journal. A damaged file is renamed, and its readable rows are copied to a new
    /// one.
    ///
    /// - Throws: `JournalError` when the file can be neither opened nor made.
    public init(path: String, clock: NodeClock) throws {
        exposed = JournalFiles(path: path).restrictPermissions()
        let reserve = DiskReserve(path: URL(filePath: path).deletingPathExtension().path + ".reserve")
        self.reserve = reserve
        self.clock = clock
        do {
            database = try reserve.spending { try Self.open(path) }
            recovery = nil
        } catch let error as DatabaseError where Self.isDamage(error) {
            (database, recovery) = try Self.rescue(path, error, at: clock.unixTime)
        } catch {
            throw JournalError("cannot open the journal \(path)", error)
        }
        commits = JournalCommits(database)
    }

    /// Returns the error of the latest write that has failed since a time.
    public func failure(since time: NodeClock.Instant) -> JournalError? {
        failure.withLock { $0.flatMap { $0.time >= time ? $0.error : nil } }
    }

    /// Checks that the disk has space for the first records of a new job. Single writes may succeed on a full
    /// disk, because SQLite reuses its log file, and the job would then be stored only in part.
    ///
    /// - Throws: `JournalError` if the disk is full.
    public func checkSpaceForJob() throws {
        var disk = statvfs()
        guard statvfs(database.path, &disk) == 0, disk.f_blocks > 0, disk.f_bavail * disk.f_frsize < 256 << 10
        else { return }
        throw JournalError(
            "cannot write the journal \(database.path)",
            DatabaseError(code: SQLITE_FULL, description: "the disk is full"))
    }

    static func open(_ path: String) throws -> Database {
        let database = try Database(path: path)
        try database.use { connection in
            try connection.execute(script: "PRAGMA journal_mode = WAL")
            // In WAL mode FULL syncs the log at every commit: what has returned survives a power cut.
            try connection.execute(script: "PRAGMA synchronous = FULL")
            // What is deleted is overwritten. `purge` does the same for the log.
            try connection.execute(script: "PRAGMA secure_delete = ON")
            let verdict = try connection.rows("PRAGMA quick_check(1)") { try $0[0].asText() }.joined()
            guard verdict == "ok" else { throw DatabaseError(code: SQLITE_CORRUPT, description: verdict) }
        }
        try JournalSchema.createTables(in: database)
        return database
    }

    private static func isDamage(_ error: DatabaseError) -> Bool {
        [SQLITE_CORRUPT, SQLITE_NOTADB].contains(error.code)
    }

    /// Sets a damaged journal aside and copies what can be read.
    private static func rescue(_ path: String, _ damage: DatabaseError, at time: Double) throws -> (
        Database, String
    ) {
        let aside = "\(path).damaged-\(Int(time))"
        do {
            for ending in ["", "-wal", "-shm"] where FileManager.default.fileExists(atPath: path + ending) {
                try FileManager.default.moveItem(atPath: path + ending, toPath: aside + ending)
            }
            _ = JournalFiles(path: path).restrictPermissions()
            let fresh = try open(path)
            let saved = JournalRescue(from: aside).copy(into: fresh)
            return (
                fresh,
                "the journal \(path) is damaged (\(damage)); it was "
                    + "moved to \(aside), and \(saved) of its rows were saved. Other nodes will send "
                    + "what is missing"
            )
        } catch {
            throw JournalError("cannot replace the damaged journal \(path)", error)
        }
    }

    // MARK: Values by name

    /// Returns the value with a name, such as `epoch`.
    public func value(_ name: String) throws -> [UInt8]? {
        try blobs("SELECT bytes FROM value WHERE name = ?", .text(name)).first
    }

    /// Returns whether a value exists, without reading it.
    public func hasValue(_ name: String) throws -> Bool {
        try !read("SELECT 1 FROM value WHERE name = ?", [.text(name)]) { $0 }.isEmpty
    }

    /// Returns all values whose names start with `prefix`.
    public func values(beginning prefix: String) throws -> [String: [UInt8]] {
        let range: [DatabaseValue] = [.text(prefix), .text(prefix + "\u{10FFFF}")]
        let rows = try read("SELECT name, bytes FROM value WHERE name >= ? AND name < ?", range) {
            try ($0[0].asText(), $0[1].asBlob())
        }
        return Dictionary(rows) { $1 }
    }

    /// Stores bytes under a name, in place of those before.
    ///
    /// - Parameter isEssential: whether the write may use the space that is reserved for a full disk.
    public func setValue(_ name: String, _ bytes: [UInt8], isEssential: Bool = false) throws {
        try write(isEssential: isEssential) {
            try $0.execute("REPLACE INTO value VALUES (?, ?)", .text(name), .blob(bytes))
        }
    }

    /// Returns the name of the value that holds a schedule's request. Unlike other content, it belongs to no
    /// job.
    public static func nameOfScheduledRequest(_ digest: [UInt8]) -> String {
        "schedule-" + Data(digest).base64EncodedString()
    }

    /// Deletes the value with this name.
    public func removeValue(_ name: String) throws {
        try write { try $0.execute("DELETE FROM value WHERE name = ?", .text(name)) }
    }

    // MARK: Peers

    /// Records of the peers to dial after a start, in the order of their ids.
    public func peers() throws -> [[UInt8]] {
        try blobs("SELECT record FROM peer ORDER BY id")
    }

    /// Remembers a peer's record, and forgets those not seen for 30 days (Members.md, Leaving).
    public func setPeer(_ id: [UInt8], _ record: [UInt8], now: Double) throws {
        try write {
            try $0.execute("REPLACE INTO peer VALUES (?, ?, ?)", .blob(id), .blob(record), .real(now))
            try $0.execute("DELETE FROM peer WHERE seen < ?", .real(now - 30 * 86_400))
        }
    }

    /// Removes a peer, so that it is no longer dialled.
    public func removePeer(_ id: [UInt8]) throws {
        try write(isEssential: true) {
            try $0.execute("DELETE FROM peer WHERE id = ?", .blob(id))
        }
    }

    // MARK: Jobs

    /// All jobs, in the order of their ids.
    public func jobs() throws -> [Job] {
        try read("SELECT id, header, finished FROM job ORDER BY id") {
            try Job(
                id: $0[0].asBlob(), header: $0[1].asBlob(), finished: $0[2] == .null ? nil : $0[2].asReal())
        }
    }

    /// Returns the stored header of one job.
    public func header(of job: [UInt8]) throws -> [UInt8]? {
        try blobs("SELECT header FROM job WHERE id = ?", .blob(job)).first
    }

    /// Stores a job's header, and contents that belong to it (request, plan), together or not at all.
    public func setJob(
        _ job: Job, contents: [(digest: [UInt8], bytes: [UInt8])] = [], isEssential: Bool = false
    ) throws {
        try setJobs([(job, contents)], isEssential: isEssential)
    }

    /// Stores several jobs and their contents in one transaction.
    public func setJobs(
        _ jobs: [(job: Job, contents: [(digest: [UInt8], bytes: [UInt8])])], isEssential: Bool = false
    ) throws {
        try write(isEssential: isEssential) { connection in
            for (job, contents) in jobs {
                try connection.execute(
                    "REPLACE INTO job VALUES (?, ?, ?)", .blob(job.id), .blob(job.header),
                    job.finished.map(DatabaseValue.real) ?? .null)
                for content in contents {
                    try connection.execute(
                        "INSERT OR IGNORE INTO content VALUES (?, ?, ?)", .blob(content.digest),
                        .blob(job.id),
                        .blob(content.bytes))
                }
            }
        }
    }

    /// Returns the content, such as a request or a plan, that has this digest.
    public func content(_ digest: [UInt8]) throws -> [UInt8]? {
        try blobs("SELECT bytes FROM content WHERE digest = ? LIMIT 1", .blob(digest)).first
    }

    /// Returns whether a request or plan with this digest is stored, without reading it.
    public func hasContent(_ digest: [UInt8]) throws -> Bool {
        try !read("SELECT 1 FROM content WHERE digest = ? LIMIT 1", [.blob(digest)]) { $0 }.isEmpty
    }

    /// Stores a job's request or plan, even if the job has no header yet.
    public func setContent(_ digest: [UInt8], _ bytes: [UInt8], of job: [UInt8]) throws {
        try write {
            try $0.execute(
                "INSERT OR IGNORE INTO content VALUES (?, ?, ?)", .blob(digest), .blob(job), .blob(bytes))
        }
    }

    /// Records completed tasks of a plan. Existing results are not replaced.
    public func addResults(_ results: [Result], plan: [UInt8], of job: [UInt8]) throws {
        try write {
            try $0.run(
                "INSERT OR IGNORE INTO result VALUES (?, ?, ?, ?)",
                each: results.lazy.map { [.blob(plan), .integer($0.task), .blob($0.digest), .blob(job)] })
        }
    }

    /// Returns the results of a plan's completed tasks, in task order.
    public func results(plan: [UInt8]) throws -> [Result] {
        try read("SELECT task, digest FROM result WHERE plan = ? ORDER BY task", [.blob(plan)]) {
            try Result(task: $0[0].asInteger(), digest: $0[1].asBlob())
        }
    }

    /// Returns the digests of a job's stored request and plans.
    public func contents(of job: [UInt8]) throws -> [[UInt8]] {
        try blobs("SELECT digest FROM content WHERE job = ? ORDER BY digest", .blob(job))
    }

    /// Returns the ids of the jobs that have a stored request or plan.
    public func jobsWithContents() throws -> [[UInt8]] {
        try blobs("SELECT DISTINCT job FROM content")
    }

    /// Empties the write-ahead log, in which deleted rows can still be read.
    ///
    /// - Throws: `JournalError`, also while another process reads the journal.
    public func purge() throws {
        do { try database.use { try $0.truncateLog() } } catch {
            throw JournalError("cannot truncate the write-ahead log of the journal \(database.path)", error)
        }
        reserve.refill()
    }

    /// Removes all data of a job except its header. An unchanged header keeps its time.
    ///
    /// - Parameters:
    ///   - header: the new header and the time of the deletion, or nil to keep the stored header.
    ///   - heirs: the digests of requests or plans that other jobs still need, each with such a job. They are
    ///     reassigned to that job, together with their task results.
    ///   - values: the names of the job's entries in the table `value`.
    public func eraseJob(
        _ id: [UInt8], header: (bytes: [UInt8], time: Double)?, heirs: [(content: [UInt8], job: [UInt8])],
        values: [String] = []
    ) throws {
        try write { connection in
            try Self.removeContentsAndResults(of: id, heirs, connection)
            for name in values { try connection.execute("DELETE FROM value WHERE name = ?", .text(name)) }
            guard let header else { return }
            try connection.execute(
                """
                INSERT INTO job VALUES (?, ?, ?) ON CONFLICT (id) DO UPDATE
                SET header = excluded.header, finished = excluded.finished
                WHERE header <> excluded.header
                """, .blob(id), .blob(header.bytes), .real(header.time))
        }
    }

    private static func removeContentsAndResults(
        of job: [UInt8], _ heirs: [(content: [UInt8], job: [UInt8])], _ connection: DatabaseConnection
    ) throws {
        let all = try Set(
            connection.rows("SELECT digest FROM content WHERE job = ?", [.blob(job)]) { try $0[0].asBlob() })
        for heir in heirs where all.contains(heir.content) {
            for (table, name) in [("content", "digest"), ("result", "plan")] {
                try connection.execute(
                    "UPDATE OR IGNORE \(table) SET job = ? WHERE \(name) = ? AND job = ?", .blob(heir.job),
                    .blob(heir.content), .blob(job))
            }
        }
        for table in ["result", "content"] {
            try connection.execute("DELETE FROM \(table) WHERE job = ?", .blob(job))
        }
    }

    /// Closes the file; later calls fail.
    public func close() { database.close() }

    private func read<Row>(
        _ sql: String, _ arguments: [DatabaseValue] = [], _ convert: ([DatabaseValue]) throws -> Row
    ) throws -> [Row] {
        do { return try database.use { try $0.rows(sql, arguments, convert) } } catch {
            throw JournalError("cannot read the journal \(database.path)", error)
        }
    }

    private func blobs(_ sql: String, _ arguments: DatabaseValue...) throws -> [[UInt8]] {
        try read(sql, arguments) { try $0[0].asBlob() }
    }

    private func write(isEssential: Bool = false, _ body: @escaping JournalCommits.Body) throws {
        do {
            try isEssential ? reserve.spending { try commits.write(body) } : commits.write(body)
            reserve.refill()
        } catch {
            let error = JournalError("cannot write the journal \(database.path)", error)
            failure.withLock { $0 = (error, clock.now) }
            throw error
        }
    }
}
