public import Basics
import Synchronization

/// Records the failed reads of one thread, even if their errors are ignored later. GDAL and other callers may
/// mistake an unreachable file for a missing one (Planning.md).
public final class ReadWatch: Sendable {
    /// A source file, with its address in plans and the path that GDAL opens.
    public struct File: Hashable, Sendable {
        public let address: String
        public let path: String

        package init(address: String, path: String) {
            self.address = address
            self.path = path
        }
    }

    /// A read that failed, or for which GDAL reported an error.
    public struct Fault: Hashable, Sendable {
        public let error: RasterError
        /// The file that was being read, where that is known.
        public let file: File?
        /// Whether a reader threw the error. Otherwise GDAL has only logged it.
        public let isThrown: Bool
    }

    private struct State {
        var faults: [Fault] = []
        var mayMissFailures = false
        var file: File?
    }

    /// The watch of the current thread.
    @TaskLocal public static var current: ReadWatch?

    private let state = Mutex(State())

    /// The start time of the planning attempt that this watch belongs to.
    public let began: ContinuousClock.Instant

    public init(began: ContinuousClock.Instant = .now) { self.began = began }

    /// The failures in the order in which they occurred.
    public var faults: [Fault] { state.withLock { $0.faults } }

    /// Whether files were read whose failure GDAL does not report, such as an `.aux.xml` on this disk.
    public var mayMissFailures: Bool { state.withLock { $0.mayMissFailures } }

    /// Runs `body`, and watches what it reads on this thread.
    public func watching<T>(_ body: () throws -> T) rethrows -> T {
        try Self.$current.withValue(self, operation: body)
    }

    /// Adds what the watch of another thread has seen.
    public func add(_ other: ReadWatch) {
        let faults = other.faults
        let mayMissFailures = other.mayMissFailures
        state.withLock { state in
            state.faults += faults
            state.mayMissFailures = state.mayMissFailures || mayMissFailures
        }
    }

    // MARK: Recording

    /// Runs `body`, in which GDAL reads this file.
    static func reading<T>(_ file: @autoclosure () -> File, _ body: () throws -> T) rethrows -> T {
        guard let watch = current else { return try body() }
        let file = file()
        let outer = watch.state.withLock { exchange(&$0.file, with: file) }
        defer { watch.state.withLock { $0.file = outer } }
        do { return try body() } catch {
            note(error)
            throw error
        }
    }

    /// Records an error if it is a read failure.
    ///
    /// - Parameter file: defaults to the file that is being read.
    package static func note(_ error: any Error, of file: File? = nil) {
        guard let error = error as? RasterError, error.failure != nil else { return }
        current?.state.withLock {
            $0.faults.append(Fault(error: error, file: file ?? $0.file, isThrown: true))
        }
    }

    /// The file that is being read.
    var file: File? { state.withLock { $0.file } }

    func add(_ fault: Fault) { state.withLock { $0.faults.append(fault) } }

    package func noteUnmonitoredRead() { state.withLock { $0.mayMissFailures = true } }

    /// The number of failures recorded so far, to pass to `discardFaults(since:)`.
    package static var faultCount: Int { current?.state.withLock { $0.faults.count } ?? 0 }

    /// Discards the failures since `mark`, because those reads are being retried.
    package static func discardFaults(since mark: Int) {
        current?.state.withLock { $0.faults.removeSubrange(mark...) }
    }
}
