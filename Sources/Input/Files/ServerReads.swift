import Basics
import Foundation
import Threads

/// Limits how much prefetched data of this process waits to be read. If a prefetch fails, the reader requests
/// the range itself, with the full retries.
public final class ServerReads: Sendable {
    /// The instance for this process.
    public static let shared = ServerReads()

    /// The number of concurrent requests to a host without a configured limit.
    public static let defaultConnections = HostRequests.defaultLimit

    /// The most bytes that may be prefetched and still unread.
    package static let maxAhead = DownloadedPiece.limit / 5 * 2
    /// The most memory that downloads need, for pieces that are not on disk and responses in flight.
    public static let maxBytes = DownloadedPiece.maxMemory / 5 * 7

    /// The prefetch session and the task that will read a range.
    private struct Reader: Equatable {
        let session: Int
        let task: Int
    }

    private struct State {

        /// The ranges that are scheduled for prefetching and have not been read.
        var expected: [ServerRange: Reader] = [:]
        var expectedBytes = 0
        var lastSession = 0
        var sessions: Set<Int> = []

        /// Removes a range that has been read or is no longer needed.
        mutating func drop(_ part: ServerRange) {
            if expected.removeValue(forKey: part) != nil { expectedBytes -= part.count }
        }
    }

    private let state = Monitor(State())

    /// Bounds the requests that a host answers at a time.
    ///
    /// - Parameter host: with its port, when the address names one.
    public func limit(_ host: String, to connections: Int) {
        HostRequests.shared.limit(host.lowercased(), to: connections)
    }

    /// Returns the highest limit on concurrent requests among the hosts of these paths, or nil if no path is
    /// on a server.
    public func connections(for paths: some Sequence<String>) -> Int? {
        let hosts = Set(paths.lazy.map(Location.init(fileOf:)).filter(\.isAtServer).map(\.host))
        return hosts.map { HostRequests.shared.limit(of: $0).maximum }.max()
    }

    // MARK: Reading

    /// Runs `body`, which reads a block of a remote file, once the whole block is downloaded.
    ///
    /// - Parameter part: the byte range of the block, or nil if it is unknown.
    package func reading<T>(_ part: ServerRange?, _ body: () throws -> T) throws -> T {
        if let part {
            defer { state.change { $0.drop(part) } }
            if let file = part.file { try Downloads.of(file).fetch(part.bytes, of: file) }
        }
        return try body()
    }

    /// Returns whether a byte range can be read without a request to its server.
    package func isCached(_ part: ServerRange) -> Bool {
        part.file.map { Downloads.of($0).has(part.bytes) } ?? false
    }

    // MARK: Reading ahead

    /// Starts a prefetch session.
    ///
    /// - Returns: the number of the session.
    package func begin() -> Int {
        state.withLock { state in
            state.lastSession += 1
            state.sessions.insert(state.lastSession)
            return state.lastSession
        }
    }

    /// Registers byte ranges that tasks will read. It waits until they fit within `maxAhead`.
    ///
    /// - Returns: false if the session has ended.
    package func expect(_ parts: [(part: ServerRange, task: Int)], on session: Int) -> Bool {
        let bytes = parts.reduce(0) { $0 + $1.part.count }
        return state.wait { state in
            guard state.sessions.contains(session) else { return false }
            guard state.expectedBytes == 0 || state.expectedBytes + bytes <= Self.maxAhead else {
                return nil
            }
            for (part, task) in parts
            where state.expected.updateValue(Reader(session: session, task: task), forKey: part) == nil {
                state.expectedBytes += part.count
            }
            return true
        }
    }

    /// Prefetches a range. After a failure, the thread pauses for a second.
    package func fetchAhead(_ part: ServerRange) {
        guard let file = part.file else { return }
        let download = Downloads.of(file)
        do {
            try part.access.use(decodes: false) {
                guard let bytes = try part.lookup == nil ? part.bytes : part.lookup?.find() else { return }
                // The file is opened first, because a thread with a request slot must not wait for another's
                // request.
                let count = bytes.lowerBound == 0 ? min(bytes.count, Download.maxRequest) : Download.chunk
                _ = try download.metadata(file, fetching: count, isAhead: true)
                try HTTPVariables.$maxAttempts.withValue(2) {
                    _ = try HostRequests.shared.withSlot(Location(file.path).host, isUrgent: false) {
                        try download.fetch(bytes, of: file, waits: false)
                    }
                }
            }
        } catch { if (error as? RasterError)?.failure != .absent { Inquiry.sleep(seconds: 1) } }
    }

    /// Releases the ranges that were scheduled for a task and not read.
    package func finished(_ task: Int, of session: Int) {
        drop { $0 == Reader(session: session, task: task) }
    }

    /// Ends a prefetch session.
    package func end(_ session: Int) {
        state.change { _ = $0.sessions.remove(session) }
        drop { $0.session == session }
    }

    private func drop(where matches: (Reader) -> Bool) {
        state.change { state in
            for (part, reader) in state.expected where matches(reader) { state.drop(part) }
        }
    }
}
