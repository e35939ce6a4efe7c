import Foundation
import Synchronization
import TestSupport
import Testing

@testable import DataShare

/// A temporary PostgreSQL server for tests. It stops when the test process exits, even after a crash.
final class PostgresServer: Sendable {
    static let shared = Result { try PostgresServer() }

    /// Debian keeps each version's programs in a folder of its own.
    static let programs: String? = {
        let root = "/usr/lib/postgresql"
        let versions = (try? FileManager.default.contentsOfDirectory(atPath: root)) ?? []
        return versions.sorted().map { "\(root)/\($0)/bin" }.last {
            FileManager.default.isExecutableFile(atPath: $0 + "/initdb")
        }
    }()
    static let reason: Comment = "PostgreSQL's server is not installed (scripts/setup --test)"

    let folder: String
    let port: Int
    private let supervisor = Mutex<ServerSupervisor?>(nil)
    private let databases = Mutex(0)

    init() throws {
        folder = FileManager.default.temporaryDirectory.path + "/pg-\(UUID().uuidString.prefix(8))"
        port = try FreePort.take()
        try ServerSupervisor.makeFolder(folder)
        try start()
    }

    /// Starts it; returns when it answers.
    func start() throws {
        let script = """
            if [ ! -d data ]; then
                $1/initdb -D data -A trust -U postgres -E UTF8 --locale=C.UTF-8 --no-sync >log 2>&1
                printf '%s\\n' 'host all secretive 127.0.0.1/32 scram-sha-256' \\
                    'local all all trust' 'host all all 127.0.0.1/32 trust' >data/pg_hba.conf
            fi
            $1/postgres -D data -k "$PWD" -p $2 -c listen_addresses=127.0.0.1 -c fsync=off \\
                -c max_connections=100 >>log 2>&1 &
            """
        let programs = try unwrap(Self.programs)
        let begun = try ServerSupervisor(script, [programs, "\(port)"], in: folder, signal: "INT")
        supervisor.withLock { $0 = begun }
        try waitForAnswer(from: address())
    }

    /// Ends it as an operator does; its data stay.
    func stop() { supervisor.withLock { $0?.end(keepingFolder: true) } }

    /// Ends it for good.
    func end() { supervisor.withLock { $0?.end() } }

    private func address(_ database: String = "postgres") throws -> PostgresAddress {
        try PostgresAddress("host=127.0.0.1 port=\(port) user=postgres dbname=\(database)")
    }

    /// A new, empty database.
    func database() throws -> TestDatabase {
        let name = databases.withLock { number in
            number += 1
            return "t\(number)"
        }
        try PostgresSession(address(), name: "tests").run(
            script: "CREATE DATABASE \(name) TEMPLATE template0")
        return TestDatabase(name: name, port: port, address: try address(name))
    }
}

struct TestDatabase {
    let name: String
    let port: Int
    let address: PostgresAddress

    func session() throws -> PostgresSession { try PostgresSession(address, name: "tests") }

    /// A session in a database that has the share's tables.
    func migrated() throws -> PostgresSession {
        let session = try session()
        try ShareSchema.migrate(session)
        return session
    }

    func address(_ more: String) throws -> PostgresAddress {
        try PostgresAddress("host=127.0.0.1 port=\(port) dbname=\(name) \(more)")
    }
}

/// Returns when a server takes connections.
func waitForAnswer(from address: PostgresAddress) throws {
    var failure = ""
    try eventually("the server takes connections", showing: failure) {
        do {
            _ = try PostgresSession(address, name: "tests")
            return true
        } catch {
            failure = "\(error)"
            return false
        }
    }
}

/// A shell that starts a server as a non-root user, and stops it on command or when the test process exits.
/// It is not thread-safe.
final class ServerSupervisor: @unchecked Sendable {
    private let process: Process
    private let commands = Pipe()

    /// - Parameters:
    ///   - script: begins the server in the background, as its last command.
    ///   - signal: ends the server.
    init(_ script: String, _ arguments: [String], in folder: String, signal: String) throws {
        process = Process()
        let whole = """
            set -e
            \(script)
            server=$!
            read -r word || word=
            kill -\(signal) $server
            wait $server || true
            [ "$word" = stop ] || rm -rf "$PWD"
            """
        let drop =
            geteuid() == 0 ? ["setpriv", "--reuid", Self.user, "--regid", "nogroup", "--clear-groups"] : []
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = drop + ["sh", "-c", whole, "sh"] + arguments
        process.currentDirectoryURL = URL(filePath: folder)
        process.standardInput = commands
        process.standardOutput = FileHandle.nullDevice
        process.standardError = FileHandle.nullDevice
        try process.runWithSignalsUnblocked()
    }

    /// Ends the server.
    func end(keepingFolder isKept: Bool = false) {
        commands.fileHandleForWriting.write(Data((isKept ? "stop\n" : "end\n").utf8))
        process.waitUntilExit()
    }

    /// Servers refuse to run as root.
    private static let user = getpwnam("postgres") == nil ? "nobody" : "postgres"

    /// A folder that the server's user may fill.
    static func makeFolder(_ path: String) throws {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        guard geteuid() == 0, let entry = getpwnam(user) else { return }
        guard chown(path, entry.pointee.pw_uid, entry.pointee.pw_gid) == 0 else { throw POSIXError(.EPERM) }
    }
}

extension Process {
    /// Starts the process with signals unblocked. A child inherits the blocked signals of a pool thread, and
    /// a shell would then wait for ever for its children.
    func runWithSignalsUnblocked() throws {
        var (none, former) = (sigset_t(), sigset_t())
        sigemptyset(&none)
        pthread_sigmask(SIG_SETMASK, &none, &former)
        defer { pthread_sigmask(SIG_SETMASK, &former, nil) }
        try run()
    }
}

extension FreePort {
    /// Calls `body` with a reserved port on which nothing listens.
    static func held<T>(_ body: (Int) throws -> T) throws -> T {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(descriptor) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isBound = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { place in
                bind(descriptor, place, size) == 0 && getsockname(descriptor, place, &size) == 0
            }
        }
        guard isBound else { throw POSIXError(.EADDRINUSE) }
        return try body(Int(UInt16(bigEndian: address.sin_port)))
    }
}
