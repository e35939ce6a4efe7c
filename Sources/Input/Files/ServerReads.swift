import Foundation
import Threads

/// Bounds what this process fetches before it is read. What cannot be had ahead is asked for by whoever
/// reads it, with patience.
public final class ServerReads: Sendable {
    /// Those of this process.
    public static let shared = ServerReads()

    /// Bytes that are fetched before they are read.
    static let maxAhead = DownloadedPiece.limit / 5 * 2
    /// What a process needs for all this, at most: pieces that no store takes, and answers on their way.
    public static let maxBytes = DownloadedPiece.maxMemory / 5 * 7

    /// Who is going to read a part.
    private struct Reader: Equatable {
        let errand: Int
        let task: Int
    }

    private struct State {

        /// Parts that were announced and not read.
        var expected: [ServerRange: Reader] = [:]
        var expectedBytes = 0
        var lastErrand = 0
        var errands: Set<Int> = []

        /// A part is read, or nobody will.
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

    /// The most requests that may be under way for these paths: as many as the host with the highest limit
    /// takes. nil when none is at a server.
    public func connections(for paths: some Sequence<String>) -> Int? {
        let hosts = Set(paths.lazy.filter(ServerRange.isAtServer).map(ServerPath.host))
        return hosts.map { HostRequests.shared.limit(of: $0).maximum }.max()
    }

    // MARK: Reading

    /// Runs `body`, which reads a block of a server's file, when all of the block is here.
    ///
    /// - Parameter part: where the block lies; nil when that is not known.
    func reading<T>(_ part: ServerRange?, _ body: () throws -> T) throws -> T {
        if let part {
            defer { state.change { $0.drop(part) } }
            if let file = part.file { try Downloads.of(file).fetch(part.bytes, of: file) }
        }
        return try body()
    }

    /// Whether a part can be read without asking its server.
    func isHere(_ part: ServerRange) -> Bool { part.file.map { Downloads.of($0).has(part.bytes) } ?? false }

    // MARK: Reading ahead

    /// Begins to have parts fetched before they are read.
    ///
    /// - Returns: the errand's number.
    func begin() -> Int {
        state.withLock { state in
            state.lastErrand += 1
            state.errands.insert(state.lastErrand)
            return state.lastErrand
        }
    }

    /// Announces parts that tasks are going to read, as soon as there is room for them.
    ///
    /// - Returns: false when the errand has ended.
    func expect(_ parts: [(part: ServerRange, task: Int)], on errand: Int) -> Bool {
        let bytes = parts.reduce(0) { $0 + $1.part.count }
        return state.wait { state in
            guard state.errands.contains(errand) else { return false }
            guard state.expectedBytes == 0 || state.expectedBytes + bytes <= Self.maxAhead else {
                return nil
            }
            for (part, task) in parts
            where state.expected.updateValue(Reader(errand: errand, task: task), forKey: part) == nil {
                state.expectedBytes += part.count
            }
            return true
        }
    }

    /// Fetches a part before it is read. Who was refused makes a pause.
    func fetchAhead(_ part: ServerRange) {
        guard let file = part.file else { return }
        let download = Downloads.of(file)
        do {
            try part.access.use {
                try GDALRuntime.with("GDAL_HTTP_MAX_RETRY", "1") {
                    // Whoever holds one of the host's requests must not wait for another thread's.
                    _ = try download.facts(file)
                    _ = try HostRequests.shared.asking(ServerPath.host(of: file.path), isUrgent: false) {
                        try download.fetch(part.bytes, of: file, waits: false)
                    }
                }
            }
        } catch { Thread.sleep(forTimeInterval: 1) }
    }

    /// What was announced for a task and not read makes room for others.
    func finished(_ task: Int, of errand: Int) { drop { $0 == Reader(errand: errand, task: task) } }

    /// Nothing is read ahead on this errand any more.
    func end(_ errand: Int) {
        state.change { _ = $0.errands.remove(errand) }
        drop { $0.errand == errand }
    }

    private func drop(where isMeant: (Reader) -> Bool) {
        state.change { state in
            for (part, reader) in state.expected where isMeant(reader) { state.drop(part) }
        }
    }
}
