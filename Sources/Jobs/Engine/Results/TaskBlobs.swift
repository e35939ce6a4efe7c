import Basics
import Blobs
import Foundation
import Plans
import Platform
import Requests
import Synchronization
import Writers

/// Reads the task results (blobs) of one mosaic by their position in it. The files are open only while a
/// caller retains the result of `opened()`, because a time series may exceed the limit on open files.
final class TaskBlobs: Sendable {
    let plan: MosaicPlan
    private let results: [StoredTask]
    private let store: BlobStore
    /// Reads the results that are not in the store, by the numbers that their tasks have in the whole job.
    private let remote: (results: RemoteResults, tasks: [Int])?
    private let openFiles = Mutex(WeakFiles())
    /// Task number by cell (row × columns + column).
    private let cells: [Int: Int]
    private let cellColumns: Int

    /// Keeps the blobs open.
    final class Files: Sendable {
        fileprivate let descriptors: [Int32?]

        fileprivate init(_ results: [StoredTask], _ store: BlobStore) throws {
            var files: [Int32?] = []
            do {
                for result in results { files.append(try result.entry.map(store.open)) }
            } catch {
                for case let file? in files { close(file) }
                throw error
            }
            descriptors = files
        }

        deinit { for case let file? in descriptors { close(file) } }
    }

    private struct WeakFiles { weak var files: Files? }

    init(plan: MosaicPlan, results: [StoredTask], store: BlobStore, remote: (RemoteResults, [Int])?) {
        self.plan = plan
        self.results = results
        self.store = store
        self.remote = remote
        let edge = plan.taskEdge
        let columns = (plan.grid.columns + edge - 1) / edge
        cellColumns = columns
        cells = Dictionary(
            uniqueKeysWithValues: (plan.makesTables ? [] : plan.tasks).map {
                ($0.window.y / edge * columns + $0.window.x / edge, $0.number)
            })
    }

    /// Opens every blob, unless they are open.
    ///
    /// - Throws: an error when one is gone or too many files are open.
    func opened() throws -> Files {
        try openFiles.withLock { openFiles in
            let files = try openFiles.files ?? Files(results, store)
            openFiles.files = files
            return files
        }
    }

    /// Delivers the bytes of a part of a remote task's blob.
    typealias Prefetch = (Blob.Part, _ task: Int) throws -> [UInt8]

    /// Prepares to read parts in the given order. Empty and local parts are left out.
    func prefetch(_ parts: @autoclosure () -> [(task: Int, part: Blob.Part)], maxBytesAhead: Int = .max)
        -> Prefetch
    {
        guard let remote else { return { throw MissingBlobs(tasks: [$1]) } }
        let wanted = parts().filter { results[$0.task].entry == nil && $0.part.length > 0 }
        let reader = RemoteParts(
            wanted.map { Self.span(of: $0.part, in: remote.tasks[$0.task]) }, from: remote.results,
            maxBytesAhead: maxBytesAhead)
        return { try reader.next(Self.span(of: $0, in: remote.tasks[$1])) }
    }

    private static func span(of part: Blob.Part, in task: Int) -> RemoteResults.Span {
        let start = BlobHead.byteCount + part.offset
        return (task, start..<start + part.length)
    }

    /// Prepares to read the tasks' remnants (downsampled pixels) in Z-order, as `TopLevels` needs them.
    func prefetchRemnants(index: Int) -> Prefetch {
        func position(_ cell: Int) -> Int {
            let (row, column) = cell.quotientAndRemainder(dividingBy: cellColumns)
            return (0..<31).reduce(0) { (sum: Int, bit: Int) in
                let quarter: Int = (row >> bit & 1) * 2 + (column >> bit & 1)
                return sum | quarter << (2 * bit)
            }
        }
        // The file cannot begin before the top levels are done, and new memory would delay them.
        return prefetch(
            cells.map { (position($0), $1) }.sorted(by: <).map { ($1, blob($1).layers[index].remnant) },
            maxBytesAhead: 8 << 20)
    }

    /// Returns nil for a result on another node.
    private func descriptor(_ number: Int) -> Int32? {
        guard let files = openFiles.withLock({ $0.files }) else {
            preconditionFailure("blob \(number) is not open")
        }
        return files.descriptors[number]
    }

    /// The number of COG levels whose blocks each lie within one task.
    var levelCount: Int { Blob.levelCount(taskEdge: plan.taskEdge) }

    /// Counts and statistics of an index over the mosaic, folded in block order (Engine.md, Reproducible
    /// arithmetic).
    ///
    /// - Parameter rest: the number of pixels inside the clip that no task covers.
    func totals(of index: Int, rest: Int) -> (counts: ReasonCounts, statistics: PixelStatistics) {
        var counts = ReasonCounts()
        var statistics = PixelStatistics.none
        let blocks = CogLayout(columns: plan.grid.columns, rows: plan.grid.rows).levels[0]
        let shift = levelCount - 1
        for result in results { counts += result.blob.layers[index].counts }
        counts[.outside] += rest
        for row in 0..<blocks.blocksDown {
            for column in 0..<blocks.blocksAcross {
                guard let number = task(row: row >> shift, column: column >> shift) else { continue }
                let blob = results[number].blob
                let across = Blob.level(0, columns: blob.columns, rows: blob.rows).blocksAcross
                let mask = (1 << shift) - 1
                statistics += blob.layers[index].statistics[(row & mask) * across + (column & mask)]
            }
        }
        return (counts, statistics)
    }

    /// The parts of the mosaic that no task has, because no scene touches them.
    var emptyCells: [PixelWindow] {
        let edge = plan.taskEdge
        return (0..<(plan.grid.rows + edge - 1) / edge).flatMap { row in
            (0..<cellColumns).filter { task(row: row, column: $0) == nil }.map { column in
                PixelWindow(x: column * edge, y: row * edge, width: edge, height: edge)
                    .intersection(plan.grid.window)
            }
        }
    }

    /// Locates a compressed block of a level below `levelCount`. Returns nil if it has no valid pixel.
    func blockLocation(index: Int, level: Int, row: Int, column: Int) -> BlockLocation? {
        guard let (number, part) = block(index: index, level: level, row: row, column: column) else {
            return nil
        }
        guard let file = descriptor(number) else { return BlockLocation(part, ofRemoteTask: number) }
        return BlockLocation(
            fileDescriptor: file, offset: BlobStore.Entry.headBytes + part.offset,
            length: part.length)
    }

    /// The blocks of all levels below `levelCount`.
    struct BlockRanges {
        /// Adjacent blocks are joined until a range has this size.
        static let joinedBytes = 4 << 20

        /// The ranges are in the order of the COG, and their tasks are numbered within this mosaic.
        let ranges: [RemoteResults.Span]
        /// Hashes them on other nodes.
        let hash: RemoteResults.Hash
        /// The bytes that may be used for reading them.
        let memory: Int
    }

    /// Prepares to hash the blocks of an output on other nodes. Returns nil if this node has to hash them.
    func blocksHashedElsewhere(index: Int) -> BlockRanges? {
        guard let remote, let hasher = remote.results.hasher else { return nil }
        let levels = CogLayout(columns: plan.grid.columns, rows: plan.grid.rows).levels.prefix(levelCount)
        var ranges: [RemoteResults.Span] = []
        for (level, size) in levels.enumerated().reversed() {
            for position in 0..<size.blocksDown * size.blocksAcross {
                let (row, column) = position.quotientAndRemainder(dividingBy: size.blocksAcross)
                guard let (task, part) = block(index: index, level: level, row: row, column: column) else {
                    continue
                }
                let range = Self.span(of: part, in: task).range
                // One request for adjacent blocks costs both nodes less than one for each.
                if let last = ranges.last, last.task == task, last.range.upperBound == range.lowerBound,
                    last.range.count < BlockRanges.joinedBytes
                {
                    ranges[ranges.count - 1].range = last.range.lowerBound..<range.upperBound
                } else {
                    ranges.append((task, range))
                }
            }
        }
        return hasher(ranges.map { (remote.tasks[$0], $1) }).map {
            BlockRanges(ranges: ranges, hash: $0, memory: remote.results.maxBytesAhead)
        }
    }

    /// Copies a range of a result into a buffer. Returns the unfinished read if another node has the result.
    func copy(_ span: RemoteResults.Span, into target: ResultRead.Target) throws -> ResultRead? {
        let (task, range) = span
        guard let file = descriptor(task) else {
            guard let remote else { throw MissingBlobs(tasks: [task]) }
            let read = ResultRead(range, ofTask: remote.tasks[task], into: target)
            remote.results.read(read)
            return read
        }
        let start = target.buffer.bytes.baseAddress! + target.offset
        guard pread(file, start, range.count, off_t(range.lowerBound)) == range.count else {
            throw damaged(task)
        }
        return nil
    }

    private func block(index: Int, level: Int, row: Int, column: Int) -> (task: Int, part: Blob.Part)? {
        let shift = levelCount - 1 - level
        guard let number = task(row: row >> shift, column: column >> shift) else { return nil }
        let blob = results[number].blob
        let across = Blob.level(level, columns: blob.columns, rows: blob.rows).blocksAcross
        let mask = (1 << shift) - 1
        let part = blob.layers[index].levels[level][(row & mask) * across + (column & mask)]
        return part.length > 0 ? (number, part) : nil
    }

    /// Reads a task's remnant (downsampled pixels) row by row. Returns its size, or nil if all are nodata.
    func remnant<Pixel: OutputPixel>(
        index: Int, column: Int, row: Int, from ahead: @escaping Prefetch,
        into target: UnsafeMutablePointer<Pixel>
    ) throws -> (columns: Int, rows: Int)? {
        guard let number = task(row: row, column: column) else { return nil }
        let blob = results[number].blob
        let part = blob.layers[index].remnant
        guard part.length > 0 else { return nil }
        let size = Blob.level(levelCount, columns: blob.columns, rows: blob.rows)
        guard part.length == size.columns * size.rows * MemoryLayout<Pixel>.stride else {
            throw damaged(number)
        }
        try read(
            part, of: number, from: ahead,
            into: UnsafeMutableRawBufferPointer(start: target, count: part.length))
        return (size.columns, size.rows)
    }

    /// Fills a strip of the mosaic's image: the 512 rows (fewer at the end) of block row `row`.
    ///
    /// - Parameters:
    ///   - pixelBytes: 1 for palette indices, 3 for colours.
    ///   - target: rows × mosaic width.
    func palette(
        index: Int, row: Int, pixelBytes: Int, into target: UnsafeMutablePointer<UInt8>, scratch: ByteSink
    ) throws {
        let width = plan.grid.columns * pixelBytes
        let edge = Grid.blockEdge
        let rows = min(edge, plan.grid.rows - row * edge)
        let shift = levelCount - 1
        target.update(repeating: 0, count: rows * width)
        let ahead = prefetch(
            (0..<cellColumns).compactMap { task(row: row >> shift, column: $0) }.map {
                ($0, blob($0).layers[index].palette[row & ((1 << shift) - 1)])
            })
        for cell in 0..<cellColumns {
            guard let number = task(row: row >> shift, column: cell) else { continue }
            let blob = results[number].blob
            let part = blob.layers[index].palette[row & ((1 << shift) - 1)]
            guard part.length > 0 else { continue }
            let length = blob.columns * pixelBytes
            guard part.length == rows * length else { throw damaged(number) }
            try withBytes(part, of: number, from: ahead, scratch) { bytes in
                let source = bytes.bindMemory(to: UInt8.self).baseAddress!
                for line in 0..<rows {
                    (target + line * width + cell * plan.taskEdge * pixelBytes).update(
                        from: source + line * length, count: length)
                }
            }
        }
    }

    /// Reads a part of a task's blob into `scratch` and hands it to `body`.
    func withBytes<T>(
        _ part: Blob.Part, of number: Int, from ahead: Prefetch? = nil, _ scratch: ByteSink,
        _ body: (UnsafeRawBufferPointer) throws -> T
    ) throws -> T {
        try scratch.fill(part.length) { try read(part, of: number, from: ahead, into: $0) }
        return try body(scratch.bytes)
    }

    func blob(_ number: Int) -> Blob { results[number].blob }

    /// Opens a blob just to read one part, because tables use more blobs at once than can stay open.
    func readWithoutKeepingOpen(_ part: Blob.Part, of number: Int) throws -> [UInt8] {
        guard let entry = results[number].entry else { return try prefetch([(number, part)])(part, number) }
        let file = try store.open(entry)
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: part.length)
        guard pread(file, &bytes, part.length, off_t(BlobStore.Entry.headBytes + part.offset)) == part.length
        else {
            throw damaged(number)
        }
        return bytes
    }

    private func task(row: Int, column: Int) -> Int? {
        column < cellColumns ? cells[row * cellColumns + column] : nil
    }

    private func read(
        _ part: Blob.Part, of number: Int, from ahead: Prefetch?, into target: UnsafeMutableRawBufferPointer
    ) throws {
        guard let file = descriptor(number) else {
            let read = ahead ?? prefetch([(number, part)])
            return try read(part, number).withUnsafeBytes { target.copyMemory(from: $0) }
        }
        let start = BlobStore.Entry.headBytes + part.offset
        guard pread(file, target.baseAddress!, part.length, off_t(start)) == part.length else {
            throw damaged(number)
        }
    }

    func damaged(_ number: Int) -> EngineError {
        let name = results[number].entry?.path ?? results[number].facts.digest
        return EngineError(
            "the cached result \(name) is damaged; remove it and run the job again to recompute it"
        )
    }
}
