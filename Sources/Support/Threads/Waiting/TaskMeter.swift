import Glibc
import Synchronization

/// Adds up the CPU time of one task and its waits for input, over all threads that work on it.
public final class TaskMeter: Sendable {
    @TaskLocal static var current: TaskMeter?
    private let totals = Mutex((cpu: 0.0, waits: [String: Double]()))

    public init() {}

    /// The CPU time so far.
    public var cpuSeconds: Double { totals.withLock { $0.cpu } }

    /// The seconds of waiting so far, by the name of the source.
    public var waits: [String: Double] { totals.withLock { $0.waits } }

    /// The CPU time of this process since its start.
    public static var processSeconds: Double { seconds(CLOCK_PROCESS_CPUTIME_ID) }

    /// Runs a part of the task on the calling thread.
    public func measuring<T>(_ body: () throws -> T) rethrows -> T {
        let start = Self.seconds(CLOCK_THREAD_CPUTIME_ID)
        defer { totals.withLock { $0.cpu += Self.seconds(CLOCK_THREAD_CPUTIME_ID) - start } }
        return try Self.$current.withValue(self, operation: body)
    }

    /// Runs `body`, which reads and decodes input, and counts the time that the thread spends off the CPU.
    /// A thread that was only preempted has not waited, nor has one that read a local file from memory.
    ///
    /// - Parameter source: names the server or the node, and is empty for a local disk.
    public static func reading<T>(from source: @autoclosure () -> String, _ body: () throws -> T) rethrows
        -> T
    {
        guard current != nil else { return try body() }
        let before = usage()
        let start = secondsOffCPU
        defer {
            let after = usage()
            if after.ru_nvcsw > before.ru_nvcsw, case let name = source(),
                !name.isEmpty || after.ru_inblock > before.ru_inblock
            {
                waited(secondsOffCPU - start, for: name)
            }
        }
        return try body()
    }

    /// Counts CPU time that another process has spent for the task on this thread.
    public static func add(cpuSeconds: Double) { current?.totals.withLock { $0.cpu += max(0, cpuSeconds) } }

    /// Counts a wait of the task on this thread.
    public static func waited(_ seconds: Double, for source: String) {
        current?.totals.withLock { $0.waits[source, default: 0] += max(0, seconds) }
    }

    private static var secondsOffCPU: Double { seconds(CLOCK_MONOTONIC) - seconds(CLOCK_THREAD_CPUTIME_ID) }

    static func seconds(_ clock: clockid_t) -> Double {
        var time = timespec()
        clock_gettime(clock, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    private static func usage() -> rusage {
        // This is RUSAGE_THREAD, which the headers declare only with _GNU_SOURCE.
        let callingThread: Int32 = 1
        var usage = rusage()
        getrusage(callingThread, &usage)
        return usage
    }
}
