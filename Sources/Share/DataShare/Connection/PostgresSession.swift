import CPostgres
import Foundation
import Platform

/// A blocking libpq connection to PostgreSQL. It must be used from one thread only.
final class PostgresSession {
    /// A notification sent with `NOTIFY`.
    struct Notice: Equatable, Sendable {
        let channel: String
        let payload: String
    }

    private let handle: OpaquePointer
    /// The notifications received since the last `takeNotices()`.
    private var notices: [Notice] = []

    /// The system's CA bundle. By default libpq looks only in the user's home folder, and refuses
    /// `verify-full` without a file there.
    private static let caBundle = ProgramFiles.trustedCertificates

    /// Connects; waits for the server.
    ///
    /// - Throws: `DatabaseError` with the reason and what to do.
    init(_ address: PostgresAddress, name: String) throws(DatabaseError) {
        var handle = Self.connect(address.parameters(name: name))
        if PQstatus(handle) != CONNECTION_OK, Self.lacksCABundle(handle) {
            PQfinish(handle)
            handle = Self.connect(address.parameters(name: name, certificates: Self.caBundle))
        }
        guard let handle else { throw DatabaseError(.disconnected, "cannot connect: out of memory") }
        guard PQstatus(handle) == CONNECTION_OK else {
            let message = PQerrorMessage(handle).map { String(cString: $0) } ?? ""
            let user = PQuser(handle).map { String(cString: $0) }
            PQfinish(handle)
            throw DatabaseError(.disconnected, ConnectionFailure.sentence(message, user: user))
        }
        self.handle = handle
        // Server notices such as "relation already exists" must not be printed to the terminal.
        PQsetNoticeProcessor(handle, { _, _ in }, nil)
    }

    deinit { PQfinish(handle) }

    private static func connect(_ parameters: [(key: String, value: String)]) -> OpaquePointer? {
        withCStrings(parameters.map { $0.key } + [nil]) { keys in
            withCStrings(parameters.map { $0.value } + [nil]) { values in PQconnectdbParams(keys, values, 1) }
        }
    }

    /// Whether certificate verification is requested, but no CA file is configured.
    private static func lacksCABundle(_ handle: OpaquePointer?) -> Bool {
        guard let handle, let options = PQconninfo(handle) else { return false }
        defer { PQconninfoFree(options) }
        var values: [String: String] = [:]
        var option = options
        while let keyword = option.pointee.keyword {
            values[String(cString: keyword)] = option.pointee.val.map { String(cString: $0) }
            option += 1
        }
        let home = ProcessInfo.processInfo.environment["HOME"] ?? ""
        return values["sslmode"]?.hasPrefix("verify-") == true && (values["sslrootcert"] ?? "").isEmpty
            && !FileManager.default.fileExists(atPath: home + "/.postgresql/root.crt")
            && FileManager.default.fileExists(atPath: caBundle)
    }

    // MARK: Properties

    /// The connection's socket, which becomes readable when the server sends data.
    var socket: Int32 { PQsocket(handle) }

    /// The server's version as an integer: `150018` means 15.18.
    var serverVersion: Int { Int(PQserverVersion(handle)) }

    var isEncrypted: Bool { PQsslInUse(handle) == 1 }

    /// The database, host and port for messages, such as `team on db.example.org, port 5432`.
    var location: String {
        let parts = [PQdb(handle), PQhost(handle), PQport(handle)].map {
            $0.map { String(cString: $0) } ?? ""
        }
        return "\(parts[0]) on \(parts[1].hasPrefix("/") ? "this machine" : parts[1]), port \(parts[2])"
    }

    var user: String { PQuser(handle).map { String(cString: $0) } ?? "" }

    // MARK: Statements

    /// Runs one statement. Values are bound to placeholders (`$1`) and never become part of the SQL, which is
    /// therefore a compile-time constant.
    ///
    /// - Throws: `DatabaseError`; the connection is of no more use when that says `disconnected`.
    @discardableResult
    func run(_ statement: StaticString, _ values: [Parameter] = [], within span: Duration = .seconds(20))
        throws(DatabaseError) -> [ResultRow]
    {
        let isSent = Self.withCStrings(values) { texts in
            PQsendQueryParams(handle, statement.text, Int32(values.count), nil, texts, nil, nil, 0)
        }
        guard isSent == 1 else { throw connectionLostError() }
        return try rows(until: .now + span)
    }

    /// Runs an SQL script of several statements without parameters.
    func run(script: String, within span: Duration = .seconds(60)) throws(DatabaseError) {
        guard PQsendQuery(handle, script) == 1 else { throw connectionLostError() }
        _ = try rows(until: .now + span)
    }

    /// Runs `body` in a transaction. The lock timeout is short, because another client may hold a lock for
    /// hours.
    func transaction<T>(_ body: () throws -> T) throws -> T {
        try run(script: "BEGIN; SET LOCAL lock_timeout = '5s'; SET LOCAL statement_timeout = '15s'")
        do {
            let value = try body()
            try run("COMMIT")
            return value
        } catch {
            if (error as? DatabaseError)?.kind != .disconnected { try run("ROLLBACK") }
            throw error
        }
    }

    /// Waits for all results of a statement, and returns the rows of the last one.
    private func rows(until end: ContinuousClock.Instant) throws(DatabaseError) -> [ResultRow] {
        var rows: [ResultRow] = []
        var failure: DatabaseError?
        while true {
            while PQisBusy(handle) == 1 {
                guard ContinuousClock.now < end else {
                    throw DatabaseError(
                        .disconnected, "the database did not answer in time; reconnecting")
                }
                _ = Self.wait(socket, for: end - .now)
                guard PQconsumeInput(handle) == 1 else { throw connectionLostError() }
            }
            guard let result = PQgetResult(handle) else { break }
            defer { PQclear(result) }
            // A COPY would never leave this loop, but no statement here starts one.
            switch PQresultStatus(result) {
            case PGRES_TUPLES_OK: rows = Self.rows(of: result)
            case PGRES_COMMAND_OK, PGRES_EMPTY_QUERY: rows = []
            default: failure = failure ?? statementError(result)
            }
        }
        collectNotices()
        if PQstatus(handle) != CONNECTION_OK { throw connectionLostError() }
        if let failure { throw failure }
        return rows
    }

    private static func rows(of result: OpaquePointer) -> [ResultRow] {
        let width = PQnfields(result)
        let names = (0..<width).map { PQfname(result, $0).map { String(cString: $0) } ?? "" }
        let columns = Dictionary(names.enumerated().map { ($1, $0) }) { first, _ in first }
        return (0..<PQntuples(result)).map { row in
            let texts = (0..<width).map { column -> String? in
                guard PQgetisnull(result, row, column) == 0 else { return nil }
                return PQgetvalue(result, row, column).map { String(cString: $0) }
            }
            return ResultRow(columns: columns, texts: texts)
        }
    }

    // MARK: Notices

    /// Returns the notifications received since the last call, without blocking.
    ///
    /// - Throws: `DatabaseError` when the connection broke.
    func takeNotices() throws(DatabaseError) -> [Notice] {
        guard PQconsumeInput(handle) == 1 else { throw connectionLostError() }
        collectNotices()
        defer { notices = [] }
        return notices
    }

    /// Drains the notifications that libpq reads along with each result.
    private func collectNotices() {
        while let notice = PQnotifies(handle) {
            notices.append(
                Notice(
                    channel: String(cString: notice.pointee.relname),
                    payload: String(cString: notice.pointee.extra)))
            PQfreemem(notice)
        }
    }

    // MARK: Failures

    private func connectionLostError() -> DatabaseError {
        let message = PQerrorMessage(handle).map { String(cString: $0) } ?? ""
        let reason = message.split(whereSeparator: \.isNewline).first.map(String.init) ?? "no reason given"
        return DatabaseError(.disconnected, "lost the connection to the database: \(reason)")
    }

    private func statementError(_ result: OpaquePointer) -> DatabaseError {
        func field(_ letter: Character) -> String? {
            PQresultErrorField(result, Int32(letter.asciiValue ?? 0)).map { String(cString: $0) }
        }
        // PG_DIAG_SQLSTATE and PG_DIAG_MESSAGE_PRIMARY.
        let code = field("C") ?? ""
        let message = field("M") ?? "no reason given"
        // 57P01 to 57P05: the server ends the connection.
        guard !code.hasPrefix("57P"), !code.isEmpty else {
            return DatabaseError(.disconnected, "the database closed the connection: \(message)")
        }
        let remedy =
            switch code {
            case "42501": "; the role lacks permissions; to list the missing ones, run: arbutus share status"
            case "25006": "; the server is read-only: connect to the primary server"
            default: ""
            }
        return DatabaseError(.refused(code), "the database rejected a statement: \(message)\(remedy)")
    }

    // MARK: C

    /// Waits until a descriptor can be read, or the time is over.
    private static func wait(_ descriptor: Int32, for time: Duration) -> Bool {
        var item = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&item, 1, Int32(max(1, min(time / .milliseconds(1), 60_000)))) > 0
    }

    private static func withCStrings<T>(
        _ texts: [String?], _ body: (UnsafePointer<UnsafePointer<CChar>?>?) -> T
    ) -> T {
        let copies = texts.map { $0.flatMap { strdup($0) } }
        defer { for copy in copies { free(copy) } }
        return copies.map { UnsafePointer($0) }.withUnsafeBufferPointer { body($0.baseAddress) }
    }
}

extension StaticString {
    fileprivate var text: String { withUTF8Buffer { String(decoding: $0, as: UTF8.self) } }
}
