import CKernels
import Foundation

/// A spawned child process, which can be paused, killed and waited for.
public struct ChildProcess: Sendable {
    public let id: Int32
    private let isDetached: Bool

    /// The exit status of the process.
    public enum Ending: Equatable, Sendable, CustomStringConvertible {
        case exited(Int32)
        case killed(signal: Int32)

        public var description: String {
            switch self {
            case .exited(let code): "exit code \(code)"
            case .killed(let signal): "signal \(signal), \(String(cString: strsignal(signal)))"
            }
        }
    }

    /// The system did not start the process.
    public struct StartFailure: Error {
        /// The system's message, such as `No such file or directory`.
        public let reason: String
    }

    /// Starts a program with no signal blocked, and with the default actions for `SIGTERM` and `SIGINT`.
    ///
    /// - Parameters:
    ///   - command: the program's path and its arguments.
    ///   - descriptors: our descriptors that become the child's 0, 1, 2 and so on, in this order.
    ///   - isDetached: whether the child inherits no other descriptor and no ignored signal, and leads a new
    ///     process group. It then gets no Ctrl-C, and its own children are killed with it.
    public init(
        _ command: [String], environment: [String: String], descriptors: [Int32], isDetached: Bool
    ) throws(StartFailure) {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        for (number, descriptor) in descriptors.enumerated() {
            posix_spawn_file_actions_adddup2(&actions, descriptor, Int32(number))
        }
        // Libraries such as GDAL open files without `O_CLOEXEC`.
        if isDetached { arb_spawn_close_from(&actions, Int32(descriptors.count)) }

        // We ignore or block the signals that we handle ourselves, and the child must not inherit that.
        var blockedSignals = sigset_t()
        var defaultSignals = sigset_t()
        for signal in [SIGTERM, SIGINT] { sigaddset(&defaultSignals, signal) }
        if isDetached { sigfillset(&defaultSignals) }
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        posix_spawnattr_setsigmask(&attributes, &blockedSignals)
        posix_spawnattr_setsigdefault(&attributes, &defaultSignals)
        let flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (isDetached ? POSIX_SPAWN_SETPGROUP : 0)
        posix_spawnattr_setflags(&attributes, Int16(flags))

        let arguments = command.map { strdup($0) }
        let variables = environment.map { strdup("\($0)=\($1)") }
        defer { for text in arguments + variables { free(text) } }
        var id: pid_t = 0
        let code = posix_spawn(&id, command[0], &actions, &attributes, arguments + [nil], variables + [nil])
        guard code == 0 else { throw StartFailure(reason: String(cString: strerror(code))) }
        self.id = id
        self.isDetached = isDetached
    }

    /// Kills the process, and its whole group if it is detached. It must not be called after `wait`.
    public func kill() { Foundation.kill(isDetached ? -id : id, SIGKILL) }

    /// Keeps the process from running while `body` does.
    public func paused(_ body: () throws -> Void) rethrows {
        Foundation.kill(id, SIGSTOP)
        defer { Foundation.kill(id, SIGCONT) }
        try body()
    }

    /// Waits for the end of the process, but keeps its id reserved until `wait` is called.
    public func waitWithoutReaping() {
        var info = siginfo_t()
        while waitid(P_PID, id_t(id), &info, WEXITED | WNOWAIT) < 0, errno == EINTR {}
    }

    /// Waits for the end of the process and reaps it. The id may then belong to another process.
    public func wait() -> Ending {
        var status: Int32 = 0
        while waitpid(id, &status, 0) < 0, errno == EINTR {}
        let signal = status & 0x7f
        return signal == 0 ? .exited(status >> 8 & 0xff) : .killed(signal: signal)
    }
}
