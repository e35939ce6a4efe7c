import Dispatch
import Engine
import Foundation
import Synchronization

/// Turns Ctrl-C, SIGTERM and the end of the terminal (SIGHUP, unless `nohup` says to ignore it) into a
/// `StopSignal`; the second one ends the process at once, unless it only repeats the first.
final class StopSignals {
    /// Slurm, `timeout` and `mpirun` signal a process and its group, which reaches it twice within this time.
    private static let echo = Duration.seconds(1)

    /// How many of these objects there are: the first takes the signals, and the last gives them back.
    private static let listening = Atomic(0)

    private let cancellation: StopSignal
    private let numbers: [Int32]
    private let sources: [any DispatchSourceSignal]

    /// Listens until the object goes away.
    ///
    /// - Parameters:
    ///   - hangUp: called for SIGHUP, which then stops nothing.
    ///   - stopping: called once, on another thread, at the first signal.
    init(
        _ cancellation: StopSignal, hangUp: (@Sendable () -> Void)? = nil,
        stopping: @escaping @Sendable () -> Void
    ) {
        self.cancellation = cancellation
        let queue = DispatchQueue(label: "arbutus.signals")
        let first = FirstSignal()
        numbers = [SIGINT, SIGTERM] + (Self.isIgnored(SIGHUP) ? [] : [SIGHUP])
        let isOutermost = Self.listening.add(1, ordering: .relaxed).oldValue == 0
        sources = numbers.map { number in
            if isOutermost { signal(number, SIG_IGN) }
            let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
            source.setEventHandler {
                if number == SIGHUP, let hangUp { return hangUp() }
                let age = first.age()
                guard cancellation.set() else { return stopping() }
                // People press Ctrl-C twice in less than a second.
                guard age >= (number == SIGINT ? .milliseconds(50) : Self.echo) else { return }
                signal(number, SIG_DFL)
                kill(getpid(), number)
            }
            source.resume()
            return source
        }
    }

    deinit {
        for source in sources { source.cancel() }
        guard Self.listening.subtract(1, ordering: .relaxed).newValue == 0 else { return }
        // A process that is stopping goes on ignoring the repetitions.
        for number in numbers where !cancellation.isSet { signal(number, SIG_DFL) }
    }

    private static func isIgnored(_ number: Int32) -> Bool {
        var now = sigaction()
        sigaction(number, nil, &now)
        // SIG_IGN is 1 (signal(2)); Swift cannot compare C functions.
        return unsafeBitCast(now.__sigaction_handler.sa_handler, to: Int.self) == 1
    }
}

/// When the first signal came.
private final class FirstSignal: Sendable {
    private let moment = Mutex<ContinuousClock.Instant?>(nil)

    /// The time since the first call.
    func age() -> Duration {
        moment.withLock { moment in
            let first = moment ?? .now
            moment = first
            return .now - first
        }
    }
}
