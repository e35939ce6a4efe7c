import Synchronization

/// Takes down the reads that fail on one thread, whoever passes over them afterwards: GDAL takes a file that
/// it cannot reach for one that is not there, and so may a caller (Reading.md, Planning).
public final class ReadWatch: Sendable {
    /// A source as plans name it, and as GDAL opens it.
    public struct File: Hashable, Sendable {
        public let address: String
        public let path: String

        package init(address: String, path: String) { (self.address, self.path) = (address, path) }
    }

    /// A read that failed, or of which GDAL complained.
    public struct Fault: Hashable, Sendable {
        public let error: RasterError
        /// The file that was being read, where that is known.
        public let file: File?
        /// A reader gave the file up. Otherwise GDAL has only complained.
        public let isThrown: Bool
    }

    private struct State {
        var faults: [Fault] = []
        var isBlind = false
        var file: File?
    }

    /// That of this thread.
    @TaskLocal public static var current: ReadWatch?

    private let state = Mutex(State())

    /// When the attempt began that it watches, or a part of which.
    public let began: ContinuousClock.Instant

    public init(began: ContinuousClock.Instant = .now) { self.began = began }

    /// In the order in which they came.
    public var faults: [Fault] { state.withLock { $0.faults } }

    /// Whether files were read whose failure GDAL does not report, such as an `.aux.xml` on this disk.
    public var isBlind: Bool { state.withLock { $0.isBlind } }

    /// Runs `body`, and watches what it reads on this thread.
    public func watching<T>(_ body: () throws -> T) rethrows -> T {
        try Self.$current.withValue(self, operation: body)
    }

    /// Adds what the watch of another thread has seen.
    public func add(_ other: ReadWatch) {
        let (faults, isBlind) = (other.faults, other.isBlind)
        state.withLock { state in
            state.faults += faults
            state.isBlind = state.isBlind || isBlind
        }
    }

    // MARK: What readers tell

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

    /// Takes an error down if it says that a source could not be read.
    ///
    /// - Parameter file: nil: the one that is being read.
    package static func note(_ error: any Error, of file: File? = nil) {
        guard let error = error as? RasterError, error.failure != nil else { return }
        current?.state.withLock {
            $0.faults.append(Fault(error: error, file: file ?? $0.file, isThrown: true))
        }
    }

    /// The file that is being read.
    var file: File? { state.withLock { $0.file } }

    func add(_ fault: Fault) { state.withLock { $0.faults.append(fault) } }

    package func noteBlindness() { state.withLock { $0.isBlind = true } }

    /// Where the list of faults ends now.
    static var mark: Int { current?.state.withLock { $0.faults.count } ?? 0 }

    /// What failed since `mark` is being read again, so it decides nothing.
    static func retry(since mark: Int) { current?.state.withLock { $0.faults.removeSubrange(mark...) } }
}
