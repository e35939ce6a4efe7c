import Basics
import Foundation
import Plans
public import Requests
import Threads

/// Exchanges messages with one Python process, which loads a function and computes chunks with it. The Python
/// side is `_function_worker.py`. Whatever the process sends is untrusted, and its time and memory are
/// watched.
///
/// One thread uses it at a time. After an error, it is not used again.
public final class FunctionProcess: @unchecked Sendable {
    /// The limits of one call.
    public struct Limits {
        var bytes: Int
        /// Whether the process may take more than `bytes` from the memory budget.
        let mayGrow: Bool
        var seconds: Double
        let isStopped: () -> Bool

        /// - Parameter isStopped: is asked several times a second; true ends the call with
        ///   `CancellationError`.
        public init(
            bytes: Int, mayGrow: Bool = false, seconds: Double, isStopped: @escaping () -> Bool = { false }
        ) {
            self.bytes = bytes
            self.mayGrow = mayGrow
            self.seconds = seconds
            self.isStopped = isStopped
        }
    }

    private struct Reply: Decodable {
        struct Failure: Decodable {
            let summary, traceback: String
            let isMemory: Bool?
        }

        let failure: Failure?
        let environment: PythonEnvironment?
        let description: FunctionProbe?
        let warnings: [String]?
        let planes: Int?
    }

    private static let maxMessageBytes = 4 << 20
    private static let maxThreads = 256

    private(set) var environment = PythonEnvironment(python: "", packages: [:], modules: [])
    private let child: SpawnedPython
    private let files: FunctionFiles
    private let isSandboxed: Bool
    /// The writable folders of a sandbox that cannot limit them itself.
    private var watchedFolders: [(path: String, bytes: Int, handle: FileHandle)] = []
    private var limits = Limits(bytes: .max, seconds: 120)
    /// The time that the current call has waited for the process, and when its usage was last checked.
    private var timeWaited = Duration.zero
    private var lastCheck = ContinuousClock.now
    private var cpuSeconds = 0.0

    /// Starts the process and waits for its environment, which it reports before any of the user's code runs.
    init(_ setup: PythonSetup, files: FunctionFiles, printed: @escaping @Sendable (String) -> Void) throws {
        self.files = files
        isSandboxed = setup.sandbox != nil
        child = try SpawnedPython(setup, job: files.folder, printed: printed)
        do { environment = try receive().environment ?? environment } catch var failure as FunctionFailure {
            let sandboxNote = isSandboxed ? " in the sandbox" : ""
            failure.description = "cannot start \(setup.python)\(sandboxNote): \(child.ending().text)"
            throw failure
        }
        guard setup.sandbox?.limitsFolders == false else { return }
        watchedFolders = try Sandbox.writable.map { ($0.path, $0.bytes, try child.folder($0.path)) }
    }

    /// Applies limits while `body` talks to the process, and counts its CPU time for the current task.
    /// The memory limit in `limits` rises by what the process has reserved meanwhile.
    func withLimits<T>(_ limits: inout Limits, _ body: () throws -> T) rethrows -> T {
        self.limits = limits
        timeWaited = .zero
        defer {
            limits.bytes = self.limits.bytes
            self.limits = Limits(bytes: .max, seconds: 0)
            if let seconds = child.usage?.seconds {
                TaskMeter.add(cpuSeconds: seconds - exchange(&cpuSeconds, with: seconds))
            }
        }
        return try body()
    }

    /// Loads the function, after importing the modules that the probe saw it use.
    func load(_ program: PlannedFunction.Program, imports: [String]) throws {
        struct LoadCommand: Encodable {
            let name, code: String
            let arguments, files: [String: String]
            let imports: [String]
            let limits: [String: Int]
        }
        let folder = isSandboxed ? Sandbox.jobFolder : files.folder
        let paths = FunctionFiles.paths(of: program)
        let bytes = limits.bytes + (limits.mayGrow ? MemoryAccount.headroom : 0)
        // Libraries map far more than they use, so this only stops allocations between two memory checks.
        let sandboxLimits = [
            "RLIMIT_AS": 2 * bytes + (4 << 30), "RLIMIT_NOFILE": 256, "RLIMIT_CORE": 0,
            "RLIMIT_FSIZE": Sandbox.temporaryBytes,
        ]
        try send(
            ChunkMessage.frame(
                LoadCommand(
                    name: program.name, code: "\(folder)/\(paths.code)", arguments: program.arguments,
                    files: paths.files.mapValues { "\(folder)/\($0)" },
                    imports: imports, limits: isSandboxed ? sandboxLimits : ["RLIMIT_CORE": 0])))
        _ = try receive()
    }

    /// Sends a sample chunk without expected outputs, and returns the outputs that the function declares.
    ///
    /// - Parameter sample: a `ChunkMessage` with its planes.
    public func probe(_ sample: [UInt8]) throws -> (probe: FunctionProbe, warnings: [String]) {
        try send(sample)
        return try description()
    }

    /// Waits for the answer to a chunk that names no outputs.
    public func description() throws -> (probe: FunctionProbe, warnings: [String]) {
        let reply = try receive()
        guard let probe = reply.description else { throw Self.invalidMessage }
        try probe.validate()
        return (probe, (reply.warnings ?? []).map(\.onOneLine))
    }

    /// Waits for the function to end, and checks that it announces the planes that the job expects.
    public func awaitResult(planes: Int) throws {
        guard try receive().planes == planes else { throw Self.invalidMessage }
        // The next chunk of the task has its own time.
        timeWaited = .zero
    }

    // MARK: Bytes

    private static let invalidMessage = FunctionFailure("the function's process sent an invalid message")

    private func send(_ bytes: [UInt8]) throws { try bytes.withUnsafeBytes { try send($0) } }

    /// Sends a message or a plane of a chunk.
    public func send(_ bytes: UnsafeRawBufferPointer) throws {
        guard let start = bytes.baseAddress else { return }
        let isSent = try transfer(bytes.count, when: POLLOUT) {
            Foundation.send(child.socket, start + $0, bytes.count - $0, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
        }
        guard !isSent else { return }
        // A process that has stopped reading may have said why.
        _ = try receive()
        throw Self.invalidMessage
    }

    /// Fills a buffer with the next bytes of a result.
    public func read(into target: UnsafeMutableRawBufferPointer) throws {
        guard let start = target.baseAddress else { return }
        let isRead = try transfer(target.count, when: POLLIN) {
            recv(child.socket, start + $0, target.count - $0, Int32(MSG_DONTWAIT))
        }
        guard !isRead else { return }
        let ending = child.ending()
        var failure = FunctionFailure(
            "the function's process ended (\(ending.text.onOneLine))"
                + (ending.signal == SIGKILL ? "; the machine may be out of memory" : ""))
        failure.isInterruption = [SIGTERM, SIGINT, SIGHUP, SIGKILL].contains(ending.signal ?? 0)
        throw failure
    }

    private func receive() throws -> Reply {
        var length: UInt32 = 0
        try withUnsafeMutableBytes(of: &length) { try read(into: $0) }
        guard UInt32(littleEndian: length) <= Self.maxMessageBytes else { throw Self.invalidMessage }
        var text = Data(count: Int(UInt32(littleEndian: length)))
        try text.withUnsafeMutableBytes { try read(into: $0) }
        guard let reply = try? JSONDecoder().decode(Reply.self, from: text) else { throw Self.invalidMessage }
        guard let failure = reply.failure else { return reply }
        let remedy = failure.isMemory == true ? "; \(memoryRemedy)" : ""
        throw FunctionFailure(
            String(failure.summary.prefix(500)).onOneLine + remedy,
            traceback: String(failure.traceback.suffix(20_000)))
    }

    /// Repeats a system call until it has moved `count` bytes. Returns false if the connection ends first.
    private func transfer(_ count: Int, when event: Int32, _ move: (_ done: Int) -> Int) throws -> Bool {
        var done = 0
        while done < count {
            let moved = move(done)
            guard moved > 0 || moved < 0 && (errno == EAGAIN || errno == EINTR) else { return false }
            done += max(0, moved)
            if moved < 0 {
                var socket = pollfd(fd: child.socket, events: Int16(event), revents: 0)
                // A paused process, such as on a sleeping laptop, does not use up the function's time.
                timeWaited += min(.seconds(1), ContinuousClock().measure { poll(&socket, 1, 50) })
            }
            if .now - lastCheck >= .milliseconds(50) { try checkLimits() }
        }
        return true
    }

    private func checkLimits() throws {
        lastCheck = .now
        if limits.isStopped() { throw CancellationError() }
        guard timeWaited.inSeconds <= limits.seconds else {
            throw FunctionFailure(
                "the function was stopped after \(Int(limits.seconds)) s; look for an endless loop, "
                    + "or raise `function_timeout`")
        }
        try checkUsage()
    }

    private var memoryRemedy: String {
        "raise `\(limits.mayGrow ? "memory" : "function_memory")`, or use a smaller `chunk`"
    }

    /// Reserves more memory for a process that has outgrown its limit. It is paused while that has to wait.
    private func grow(to bytes: Int) throws {
        let more = min(bytes + bytes / 8 - limits.bytes, MemoryAccount.headroom)
        guard more > 0 else { return }
        child.signal(SIGSTOP)
        defer { child.signal(SIGCONT) }
        try MemoryAccount.reserve(more, for: "the function")
        limits.bytes += more
    }

    /// - Throws: `FunctionFailure` if the process has more memory or threads than it may.
    func checkUsage(bytes: Int? = nil) throws {
        guard let usage = child.usage else { return }
        if limits.mayGrow, usage.bytes > limits.bytes { try grow(to: usage.bytes) }
        guard usage.bytes <= bytes ?? limits.bytes else {
            throw FunctionFailure(
                "the function was stopped because its process took more than "
                    + "\((bytes ?? limits.bytes) / 1_000_000) MB of memory; \(memoryRemedy)")
        }
        for (path, bytes, handle) in watchedFolders {
            var disk = statvfs()
            fstatvfs(handle.fileDescriptor, &disk)
            guard Int(disk.f_blocks - disk.f_bfree) * Int(disk.f_frsize) <= bytes else {
                throw FunctionFailure(
                    "the function was stopped because it wrote over \(bytes >> 20) MiB to \(path)")
            }
        }
        guard usage.threads <= Self.maxThreads else {
            throw FunctionFailure(
                "the function was stopped because it started over \(Self.maxThreads) threads")
        }
    }
}
