import Basics
import Engine
import Files
import Foundation
import NodeState
import Platform
import Threads

/// An error which says that a child process ended without finishing its work.
struct ChildDeath: Error, CustomStringConvertible {
    let description: String
    /// This is false if somebody asked the process to stop, as a service manager does in a restart.
    var isCrash = true
    /// The files that it was reading, or else the last that it had read.
    var files: [String] = []
}

/// The node's side of one child process: it answers questions about peers' files, gets permits, and charges
/// the child's memory to the account of the calling thread.
final class ChildSession {
    /// The child is measured every 10 ms, and is not expected to grow by more than this meanwhile.
    private static let margin = 24 << 20
    /// The child's memory limit leaves this much for the node. The two share their code pages.
    private static let nodeBytes = 32 << 20
    private static let purpose = "a separate process"

    private let channel: ChildChannel
    private let child: ChildProcess
    private let files: any PeerFileSource
    private var reserved: Int
    private var hasEnded = false
    private let permits = ClusterLimit.source
    /// The ticket of the permit that the child is using.
    private var ticket: UInt64?
    /// The wait that the child has reported last.
    private var childWait: Wait?
    /// The files that the child is reading, once for each read, and the last that it has begun to read.
    private var openFiles: [String] = []
    private var lastFile: String?

    /// - Throws: `RuntimeError` if the child cannot be started; `MemoryShortage`.
    init(_ command: [String], files: any PeerFileSource) throws {
        self.files = files
        reserved = 2 * Self.margin
        try MemoryAccount.reserve(reserved, for: Self.purpose)
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw RuntimeError(
                "cannot create a socket for a child process: \(String(cString: strerror(errno)))")
        }
        defer { close(ends[1]) }
        do { child = try Self.start(command, input: ends[1]) } catch {
            close(ends[0])
            throw error
        }
        channel = ChildChannel(socket: ends[0])
    }

    /// Starts a command that has one descriptor of ours as its standard input, and our standard error as both
    /// outputs. Our other files and sockets close by themselves (`O_CLOEXEC`).
    private static func start(_ command: [String], input: Int32) throws -> ChildProcess {
        // A backtrace would take longer than the task, and the exit status gives the cause of death.
        let environment = ProcessInfo.processInfo.environment.merging(["SWIFT_BACKTRACE": "enable=no"]) { $1 }
        do {
            return try ChildProcess(
                command, environment: environment, descriptors: [input, STDERR_FILENO], isDetached: false)
        } catch {
            throw RuntimeError(
                "cannot start \(command[0]) to retry crashed work in a separate process: "
                    + "\(error.reason); check the installation and the machine's memory")
        }
    }

    deinit {
        if !hasEnded { _ = end() }
        releasePermit()
        channel.close()
    }

    /// Gives the child its work, and passes its reports to `handle` until that returns a value.
    ///
    /// - Throws: `ChildDeath`; `JobCancelled`; `MemoryShortage`; what `handle` throws.
    func run<Value>(
        _ order: ChildChannel.Order, _ content: [UInt8] = [], isStopped: () -> Bool,
        handle: (ChildChannel.Report, [UInt8]) throws -> Value?
    ) throws -> Value {
        let budget = MemoryBudget.shared
        defer { Waits.announce(nil) }
        do {
            try channel.send(
                ChildChannel.Order.setup(memoryLimit: budget.limit.map { $0 - Self.nodeBytes }, .current))
            try channel.send(order, content)
            while !isStopped() {
                try followMemory()
                guard let (report, bytes) = try channel.next(ChildChannel.Report.self, within: 10) else {
                    continue
                }
                switch report {
                case .waits(let wait):
                    childWait = wait
                    Waits.announce(wait)
                case .reads(let file, let isOpen): noteRead(of: file, isOpen: isOpen)
                case .shortage(var shortage):
                    let limit = budget.limit ?? shortage.limit
                    shortage.needed = shortage.needed + limit - shortage.limit
                    shortage.limit = limit
                    throw shortage
                case .status(let node, let path):
                    try answer(from: node, path) {
                        let status = try files.status(node: node, path: path)
                        return (.status(status.map(ChildChannel.Status.init)), [])
                    }
                case .list(let node, let path):
                    try answer(from: node, path) { (.names(try files.list(node: node, path: path)), []) }
                case .read(let node, let path, let version, let offset, let count):
                    try answer(from: node, path) {
                        let bytes = try [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
                            filled = try files.read(
                                node: node, path: path, version: version, offset: offset,
                                into: .init(start: buffer.baseAddress, count: count))
                        }
                        return (.bytes, bytes)
                    }
                case .isLimited(let host):
                    try answer { (.isLimited(ClusterLimit.archive(limiting: host) != nil), []) }
                case .acquirePermit(let host):
                    acquirePermit(for: ClusterLimit.archive(limiting: host) ?? host)
                    try answer { (.permit(ticket), []) }
                case .releasePermit: releasePermit()
                default: if let value = try handle(report, bytes) { return value }
                }
            }
            throw JobCancelled()
        } catch is ChildChannel.Ended {
            throw death()
        }
    }

    private func noteRead(of file: String, isOpen: Bool) {
        if isOpen {
            openFiles.append(file)
            lastFile = file
        } else if let at = openFiles.lastIndex(of: file) {
            openFiles.remove(at: at)
        }
    }

    private func death() -> ChildDeath {
        let ending = end()
        let files = Set(openFiles.isEmpty ? [lastFile].compactMap(\.self) : openFiles).sorted()
        let names = files.prefix(3).joined(separator: " or ") + (files.count > 3 ? " or another file" : "")
        let when = openFiles.isEmpty ? "after reading" : "while reading"
        return ChildDeath(
            description: files.isEmpty ? "\(ending)" : "\(ending), \(when) \(names.withoutSecrets)",
            isCrash: ![SIGTERM, SIGINT, SIGHUP].contains { ending == .killed(signal: $0) }, files: files)
    }

    /// Sends the child the result of `body`, or its error.
    func answer(_ body: () throws -> (ChildChannel.Order, [UInt8])) throws {
        switch Result(catching: body) {
        case .success(let (order, bytes)): try channel.send(order, bytes)
        case .failure(let error): try channel.send(ChildChannel.Order.refused(RasterError(error)))
        }
    }

    /// Answers a question about another node's file. That read may hang, and the child cannot report it then.
    private func answer(from node: String, _ path: String, _ body: () throws -> (ChildChannel.Order, [UInt8]))
        throws
    {
        try Waits.reading("node \(node) (\(path))") { try answer(body) }
    }

    /// Reports the wait on behalf of the child, whose own messages are not read meanwhile.
    private func acquirePermit(for archive: String) {
        Waits.announce(.connection(host: archive))
        ticket = permits?.acquire(for: archive)
        Waits.announce(childWait)
    }

    private func releasePermit() { if let ticket = ticket.take() { permits?.release(ticket) } }

    private func followMemory() throws {
        guard let limit = MemoryBudget.shared.limit else { return }
        let resident = ResidentMemory.bytes(ofProcess: "\(child.id)")
        let capacity = MemoryBudget.shared.capacity
        guard resident.all <= limit - Self.nodeBytes + limit / 8 else {
            throw ChildDeath(description: "it exceeded the node's memory limit of \(limit / 1_000_000) MB")
        }
        guard reserved < min(resident.unshared + Self.margin, capacity - (1 << 20)) else { return }
        let wanted = min(resident.unshared + 2 * Self.margin, capacity)
        try child.paused { try MemoryAccount.reserve(wanted - reserved, for: Self.purpose) }
        reserved = wanted
    }

    private func end() -> ChildProcess.Ending {
        hasEnded = true
        child.kill()
        return child.wait()
    }
}
