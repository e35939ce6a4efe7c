import Dispatch
import Foundation
import Platform
import Synchronization
import Threads

/// Sets a cancellation flag on SIGINT, SIGTERM or SIGHUP (unless `nohup` ignores it). A second signal ends
/// the process at once, unless it follows so quickly that it is a duplicate of the first.
final class StopSignals {
    /// Slurm, `timeout` and `mpirun` signal a process and its group, which reaches it twice within this time.
    private static let duplicateWindow = Duration.seconds(1)

    /// The number of live instances. The first takes over the signals, and the last restores their defaults.
    private static let instances = Atomic(0)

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
        let isOutermost = Self.instances.add(1, ordering: .relaxed).oldValue == 0
        sources = numbers.map { number in
            if isOutermost { signal(number, SIG_IGN) }
            let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
            source.setEventHandler {
                if number == SIGHUP, let hangUp { return hangUp() }
                let age = first.age()
                let wasStopping = cancellation.set()
                guard wasStopping else { return stopping() }
                // SIGINT has a shorter window, because people press Ctrl-C twice in less than a second.
                guard age >= (number == SIGINT ? .milliseconds(50) : Self.duplicateWindow) else { return }
                signal(number, SIG_DFL)
                kill(getpid(), number)
            }
            source.resume()
            return source
        }
    }

    deinit {
        for source in sources { source.cancel() }
        guard Self.instances.subtract(1, ordering: .relaxed).newValue == 0 else { return }
        // A process that is stopping continues to ignore duplicate signals.
        for number in numbers where !cancellation.isSet { signal(number, SIG_DFL) }
    }

    private static func isIgnored(_ number: Int32) -> Bool {
        var action = sigaction()
        sigaction(number, nil, &action)
        // SIG_IGN is 1 (signal(2)); Swift cannot compare C functions.
        return unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self) == 1
    }
}

/// Records when the first signal arrived.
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

/// The user pressed Ctrl-C.
struct ClientStopped: Error, CustomStringConvertible {
    let description = "stopped; the cluster continues its jobs"
}

/// The user interrupted `arbutus sample`, which leaves no files behind.
struct SampleStopped: Error, CustomStringConvertible {
    var description: String { "stopped; nothing was written" }
}
