import Foundation
import NodeState

/// A spawned child process, which the node can pause, kill and wait for.
struct ChildProcess {
    let id: pid_t

    /// The exit status of the process.
    enum Ending: Equatable, CustomStringConvertible {
        case exited(Int32)
        case killed(signal: Int32)

        var description: String {
            switch self {
            case .exited(let code): "exit code \(code)"
            case .killed(let signal): "signal \(signal), \(String(cString: strsignal(signal)))"
            }
        }
    }

    /// Starts a command that has one descriptor of ours as its standard input, and our standard error as both
    /// outputs. Our other files and sockets close by themselves (`O_CLOEXEC`).
    ///
    /// - Parameter command: the program's path and its arguments.
    /// - Throws: `RuntimeError` when the system does not start it.
    init(_ command: [String], input: Int32) throws {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_adddup2(&actions, input, 0)
        posix_spawn_file_actions_adddup2(&actions, 2, 1)
        // The node ignores or blocks the signals that it handles itself, and the child must not inherit that.
        var (attributes, noSignals, stopSignals) = (posix_spawnattr_t(), sigset_t(), sigset_t())
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        for signal in [SIGTERM, SIGINT] { sigaddset(&stopSignals, signal) }
        posix_spawnattr_setsigmask(&attributes, &noSignals)
        posix_spawnattr_setsigdefault(&attributes, &stopSignals)
        posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
        let arguments = command.map { strdup($0) }
        // A backtrace would take longer than the task, and the exit status gives the cause of death.
        let variables = ProcessInfo.processInfo.environment.merging(["SWIFT_BACKTRACE": "enable=no"]) { $1 }
        let environment = variables.map { strdup("\($0.key)=\($0.value)") }
        defer { for text in arguments + environment { free(text) } }
        var id: pid_t = 0
        let code = posix_spawn(&id, command[0], &actions, &attributes, arguments + [nil], environment + [nil])
        guard code == 0 else {
            throw RuntimeError(
                "cannot start \(command[0]) to retry crashed work in a separate process: "
                    + "\(String(cString: strerror(code))); check the installation and the machine's memory")
        }
        self.id = id
    }

    func kill() { Foundation.kill(id, SIGKILL) }

    /// Keeps the process from running while `body` does.
    func paused(_ body: () throws -> Void) rethrows {
        Foundation.kill(id, SIGSTOP)
        defer { Foundation.kill(id, SIGCONT) }
        try body()
    }

    func wait() -> Ending {
        var status: Int32 = 0
        while waitpid(id, &status, 0) < 0, errno == EINTR {}
        let signal = status & 0x7f
        return signal == 0 ? .exited(status >> 8 & 0xff) : .killed(signal: signal)
    }
}
