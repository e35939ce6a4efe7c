import CGDAL
import Foundation
import Threads

/// How this process reads files at servers: nothing that is on its way is asked for again, and a host answers
/// a bounded number of requests at a time.
///
/// What comes is kept in GDAL's own memory of `memory` bytes, where every driver finds it: a read that was
/// prepared asks no server. What cannot be had ahead is asked for by whoever reads it, with patience.
public final class ServerReads: Sendable {
    /// Those of this process.
    public static let shared = ServerReads()
    /// Bytes that GDAL keeps of servers' files. A part counts as new again when it is read, so it takes twice
    /// `maxAhead` and more to keep the parts that wait.
    static let memory = 60 << 20
    /// Bytes that are fetched before they are read.
    static let maxAhead = 24 << 20
    /// What a process needs for all this, at most: GDAL's memory, and answers on their way.
    public static let maxBytes = memory + maxAhead

    /// Who is going to read a part.
    private struct Reader: Equatable {
        let errand: Int
        let task: Int
    }

    private struct State {
        var book: ChunkCache
        var opening: Set<String> = []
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

    private let state: Monitor<State>

    private init() {
        GDALRuntime.start()
        func option(_ name: String, _ usual: Int) -> Int {
            CPLGetConfigOption(name, nil).flatMap { Int(String(cString: $0)) } ?? usual
        }
        let chunk = max(1024, min(option("CPL_VSIL_CURL_CHUNK_SIZE", 16_384), 10 << 20))
        let kept = option("CPL_VSIL_CURL_CACHE_SIZE", Self.memory) / chunk
        state = Monitor(State(book: ChunkCache(size: chunk, limit: max(1, kept * 3 / 5))))
    }

    /// Bounds the requests that a host answers at a time.
    ///
    /// - Parameter host: with its port, when the address names one.
    public func limit(_ host: String, to connections: Int) {
        HostRequests.shared.limit(host.lowercased(), to: connections)
    }

    /// The most requests that may be under way for these paths: as many as the host with the highest limit
    /// takes. nil when none is at a server.
    public func connections(for paths: some Sequence<String>) -> Int? {
        let hosts = Set(paths.lazy.filter(ServerRange.isAtServer).map(Self.host))
        return hosts.map { HostRequests.shared.limit(of: $0).maximum }.max()
    }

    /// Host and port of a path; for object storage, the file system and the bucket.
    static func host(of path: String) -> String {
        guard let mark = path.firstRange(of: "://") else {
            return path.split(separator: "/").prefix(2).joined(separator: "/")
        }
        let place = path[mark.upperBound...].prefix { !"/?".contains($0) }
        return (place.split(separator: "@").last ?? place).lowercased()
    }

    // MARK: Reading

    /// Runs `body`, which asks a server for something, as soon as its host answers fewer requests than it
    /// may.
    ///
    /// - Parameter isUrgent: whether it comes before all that is fetched ahead.
    func connected<T>(to path: String, isUrgent: Bool = true, _ body: () throws -> T) rethrows -> T {
        guard ServerRange.isAtServer(path) else { return try body() }
        return try HostRequests.shared.asking(Self.host(of: path), isUrgent: isUrgent, body)
    }

    /// Runs `body`, which makes GDAL open a file: where several threads want the same one, the first asks for
    /// its header, and the others find that in GDAL's memory.
    func opening<T>(_ path: String, _ body: () throws -> T) rethrows -> T {
        guard ServerRange.isAtServer(path) else { return try body() }
        state.wait { $0.opening.insert(path).inserted ? () : nil }
        defer { state.change { _ = $0.opening.remove(path) } }
        let opened = try connected(to: path, body)
        state.change { state in
            for header in state.book.claim(0..<1, of: path) {
                state.book.ended(header, of: path, isHere: true)
            }
        }
        return opened
    }

    /// Runs `body`, which reads a block of a server's file.
    ///
    /// - Parameter part: where the block lies; nil when that is not known.
    func reading<T>(_ part: ServerRange?, at path: String, _ body: () throws -> T) rethrows -> T {
        if let part, prepare(part) { return try body() }
        return try connected(to: path, body)
    }

    /// Fetches what of a part is neither here nor on its way, and waits for the rest.
    ///
    /// - Returns: whether it is in GDAL's memory.
    private func prepare(_ part: ServerRange) -> Bool {
        defer { state.change { $0.drop(part) } }
        while true {
            let claimed = state.wait { state -> [Range<Int>]? in
                let claimed = state.book.claim(part.bytes, of: part.access.path)
                return claimed.isEmpty && state.book.isComing(part.bytes, of: part.access.path)
                    ? nil : claimed
            }
            if claimed.isEmpty { return true }
            guard connected(to: part.access.path, { fetch(claimed, of: part.access) }) else { return false }
        }
    }

    /// Has GDAL ask for claimed bytes: once, and again if the server is busy.
    ///
    /// - Returns: whether all are in its memory. Why not is for the reader of the bytes to find out, who asks
    ///   again and has patience.
    private func fetch(_ claimed: [Range<Int>], of access: SourceAccess) -> Bool {
        var areHere = true
        for range in claimed {
            // A server that refuses one range is not asked for the next.
            let hasHeader = state.withLock { $0.book.renewHeader(of: access.path) }
            areHere = areHere && Self.fetch(range, of: access, keepingHeader: hasHeader)
            let isHere = areHere
            state.change { $0.book.ended(range, of: access.path, isHere: isHere) }
        }
        return areHere
    }

    /// - Parameter keepingHeader: reads the first byte again: a header that GDAL forgot among the pixels
    ///   would have to be fetched for the next job.
    private static func fetch(
        _ range: Range<Int>, of access: SourceAccess, keepingHeader: Bool
    ) -> Bool {
        let read = { () -> Bool in
            guard let file = OpaqueFile(opening: access.path) else { return false }
            var first: UInt8 = 0
            if keepingHeader, !file.read(into: &first, at: 0, count: 1) { return false }
            let size = VirtualFile.remembered(access.path)?.size ?? 0
            let count = (size > 0 ? min(size, range.upperBound) : range.upperBound) - range.lowerBound
            guard count > 0 else { return true }
            let target = UnsafeMutableRawPointer.allocate(byteCount: count, alignment: 64)
            defer { target.deallocate() }
            let read = file.readMost(into: target, at: range.lowerBound, count: count)
            // GDAL would keep what came before the connection broke, and take it for the end of the file.
            if (1..<count).contains(read) { ServerFile.forget(access.path) }
            return read == count
        }
        return access.use {
            GDALRuntime.with("GDAL_HTTP_MAX_RETRY", "1") { GDALRuntime.capturing(read).value }
        }
    }

    /// Whether a part can be read without asking its server.
    func isHere(_ part: ServerRange) -> Bool {
        state.withLock { $0.book.isHere(part.bytes, of: part.access.path) }
    }

    /// GDAL's memory has nothing of a file any more.
    func forgot(_ path: String) { state.withLock { $0.book.forget(path) } }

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
        let areHere = connected(to: part.access.path, isUrgent: false) {
            fetch(state.withLock { $0.book.claim(part.bytes, of: part.access.path) }, of: part.access)
        }
        if !areHere { Thread.sleep(forTimeInterval: 1) }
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
