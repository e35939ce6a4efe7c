import Foundation
import Platform
import Synchronization
import Threads

/// A running Python process with a socket as its standard input. It inherits no other descriptor of ours.
///
/// A thread of its own starts it, passes on what it prints, and waits for its end. The kernel kills the
/// process when that thread ends, and so also when this program is killed.
final class SpawnedPython: Sendable {
    private struct State {
        var child: ChildProcess?
        /// The exit status. The child's id may then belong to another process.
        var ending: ChildProcess.Ending?
        /// The end of what it has printed, for the message about a crash.
        var lastOutput: [UInt8] = []
    }

    let socket: Int32
    /// The process that runs the function, which is a child of bubblewrap in a sandbox.
    private let interpreter: pid_t
    private let state = Monitor(State())

    /// - Parameter printed: receives the text of its standard output and standard error.
    /// - Throws: `FunctionFailure` if the system does not start it.
    init(_ setup: PythonSetup, job: String, printed: @escaping @Sendable (String) -> Void) throws {
        let (messages, output, info, filter) = try (Self.pair(), Self.pair(), Self.pair(), Self.pair())
        let program = Sandbox.systemCallFilter
        write(filter.ours, program, program.count)
        close(filter.ours)
        let bootstrap =
            "import sys; sys.path[0] = sys.argv.pop(); "
            + "from arbutus_worker._function_worker import main; main()"
        let command =
            (setup.sandbox?.command(job: job, filter: 3, info: 4) ?? [])
            + [setup.python, "-c", bootstrap, setup.sandbox == nil ? job : Sandbox.jobFolder]
        let descriptors =
            [messages.theirs, output.theirs, output.theirs]
            + (setup.sandbox == nil ? [] : [filter.theirs, info.theirs])
        let started = BlockingFuture<ChildProcess>()
        Thread.detachNewThread { [state, isForInquiry = Inquiry.current != nil] in
            // A function that never returns must not take the cores from the previews of others.
            if isForInquiry { _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10) }
            let child = Result { try Self.start(command, setup.variables, descriptors) }
            for pair in [messages, output, info, filter] { close(pair.theirs) }
            defer { close(output.ours) }
            state.change { $0.child = try? child.get() }
            started.resolve(child)
            if case .success(let child) = child { Self.relayOutput(child, output.ours, state, printed) }
        }
        defer { close(info.ours) }
        let id: pid_t
        do { id = try started.wait().id } catch {
            close(messages.ours)
            throw error
        }
        struct Info: Decodable {
            let id: pid_t
            enum CodingKeys: String, CodingKey { case id = "child-pid" }
        }
        let infoJSON = FileHandle(fileDescriptor: info.ours).readDataToEndOfFile()
        (socket, interpreter) = (
            messages.ours, (try? JSONDecoder().decode(Info.self, from: infoJSON))?.id ?? id
        )
        // If the machine runs out of memory, the kernel shall choose this process, and not the node.
        let score = open("/proc/\(interpreter)/oom_score_adj", O_WRONLY | O_CLOEXEC)
        write(score, "1000", 4)
        close(score)
    }

    deinit {
        kill()
        close(socket)
    }

    func kill() {
        state.withLock { if $0.ending == nil { $0.child?.kill() } }
    }

    func signal(_ number: Int32) {
        state.withLock { if $0.ending == nil { _ = Foundation.kill(interpreter, number) } }
    }

    /// Ends the process unless it ends by itself at once, and says how it ended and what it printed last.
    func ending() -> (signal: Int32?, text: String) {
        let ending = state.wait(atMost: .seconds(2)) { $0.ending }
        kill()
        let last = String(decoding: state.withLock { $0.lastOutput }, as: UTF8.self)
            .split(separator: "\n").last.map { "; its last output: \($0)" }
        guard var ending else { return (nil, "it closed its connection" + (last ?? "")) }
        // Bubblewrap passes a signal on as an exit code above 128.
        if case .exited(let code) = ending, code > 128, code < 160 { ending = .killed(signal: code - 128) }
        let signal: Int32? = if case .killed(let signal) = ending { signal } else { nil }
        return (signal, ending.description + (last ?? ""))
    }

    /// The resident memory, the threads and the CPU time of the process, or nil after its end.
    var usage: (bytes: Int, threads: Int, seconds: Double)? {
        var bytes = [UInt8](repeating: 0, count: 2048)
        let file = open("/proc/\(interpreter)/stat", O_RDONLY | O_CLOEXEC)
        defer { close(file) }
        let count = read(file, &bytes, 2048)
        let text = bytes.prefix(max(0, count))
        // The name comes first and may contain anything, so fields count from its last parenthesis (proc(5)).
        let fields = text.lastIndex(of: UInt8(ascii: ")")).map { text[$0...].split(separator: 0x20) } ?? []
        let statFields = fields.map { Int(String(decoding: $0, as: UTF8.self)) ?? 0 }
        guard statFields.count > 22 else { return nil }
        // Fields 12 to 15 are CPU times in ticks, 18 is the thread count, and 22 the resident pages.
        let cpuSeconds = Double(statFields[12...15].reduce(0, +)) / Double(sysconf(Int32(_SC_CLK_TCK)))
        return (statFields[22] * sysconf(Int32(_SC_PAGESIZE)), statFields[18], cpuSeconds)
    }

    /// Opens a folder as the process sees it.
    func folder(_ path: String) throws -> FileHandle {
        let folder = open("/proc/\(interpreter)/root\(path)", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else {
            throw FunctionFailure(
                "cannot limit the size of the sandbox's \(path); install bubblewrap 0.7 or newer")
        }
        return FileHandle(fileDescriptor: folder, closeOnDealloc: true)
    }

    private static func pair() throws -> (ours: Int32, theirs: Int32) {
        var ends: [Int32] = [0, 0]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw FunctionFailure("cannot start Python: \(String(cString: strerror(errno)))")
        }
        // The child's end gets a number that none of the child's own descriptors will replace.
        defer { close(ends[1]) }
        return (ends[0], fcntl(ends[1], F_DUPFD_CLOEXEC, 10))
    }

    private static func start(_ command: [String], _ variables: [String: String], _ descriptors: [Int32])
        throws -> ChildProcess
    {
        do {
            return try ChildProcess(
                command, environment: variables, descriptors: descriptors, isDetached: true)
        } catch {
            throw FunctionFailure("cannot start \(command[0]): \(error.reason)")
        }
    }

    /// Passes on the output of a process until it ends, and then records its status.
    private static func relayOutput(
        _ child: ChildProcess, _ output: Int32, _ state: Monitor<State>, _ printed: (String) -> Void
    ) {
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        var line = [UInt8]()
        while case let count = read(output, &buffer, buffer.count), count > 0 || count < 0 && errno == EINTR {
            line += buffer.prefix(max(0, count))
            guard let end = line.lastIndex(of: 0x0A) ?? (line.count > 4096 ? line.count - 1 : nil) else {
                continue
            }
            state.withLock { [tail = Array(line[...end].suffix(400))] in $0.lastOutput = tail }
            printed(String(decoding: line[...end], as: UTF8.self))
            line.removeSubrange(...end)
        }
        if !line.isEmpty { printed(String(decoding: line, as: UTF8.self)) }
        // The process is reaped under the lock, so that `kill` never meets a reused id.
        child.waitWithoutReaping()
        state.change { $0.ending = child.wait() }
    }
}
