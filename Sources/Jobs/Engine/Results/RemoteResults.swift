import Basics
public import Blobs
import Plans
import Synchronization
import Writers

/// Reads parts of the task results that other nodes store, ahead of the thread that writes them to a file.
public final class RemoteResults: Sendable {
    /// Starts a read, which ends with `MissingBlobs` if no node sends the bytes.
    public typealias Read = @Sendable (ResultRead) -> Void
    /// A range of bytes in the file of a task's result.
    public typealias Span = (task: Int, range: Range<Int>)
    /// Continues a hash on other nodes. It blocks, and returns nil if that fails or `isStopped` returns true.
    public typealias Hash = @Sendable (ContentHasher.State, _ isStopped: () -> Bool) -> ContentHasher.State?
    /// Lets other nodes prepare to hash ranges, until the result is released. Returns nil if this node has to
    /// hash them.
    public typealias Hasher = @Sendable ([Span]) -> Hash?

    fileprivate static let maxPartsAhead = 512

    /// The limit of each file's read-ahead. A file has long runs of blocks from one node, and both nodes that
    /// assemble a replica share that node's link. To fill their own links, they must read into the next run.
    public let maxBytesAhead: Int
    let hasher: Hasher?
    let read: Read
    /// Buffers are reused, because the page faults of a new one cost more than decrypting its bytes.
    private let spareBuffers = Mutex<[[UInt8]]>([])
    /// The results of small tasks are read beyond their directories, which often saves the request for their
    /// only block.
    private let smallResults = Mutex((byTask: [Int: [UInt8]](), bytes: 0))
    private static let maxSmallPixels = 128 * 128
    private static let maxSmallBytes = 8 << 10
    private static let smallResultsMemory = 8 << 20

    /// - Parameters:
    ///   - memory: the bytes that each file may use for reading ahead.
    ///   - hasher: takes the hashing of the COGs' blocks off this node.
    public init(memory: Int = 0, hasher: Hasher? = nil, read: @escaping Read) {
        self.hasher = hasher
        self.read = read
        maxBytesAhead = min(max(memory, 16 << 20), 128 << 20)
    }

    fileprivate func request(_ task: Int, _ range: Range<Int>) -> ResultRead {
        var buffer = spareBuffers.withLock { $0.popLast() } ?? []
        buffer.removeAll(keepingCapacity: true)
        let pending = ResultRead(range, ofTask: task, buffer: consume buffer)
        if let start = smallResults.withLock({ $0.byTask[task] }), range.upperBound <= start.count {
            pending.complete { Array(start[range]) }
        } else {
            read(pending)
        }
        return pending
    }

    fileprivate func recycle(_ buffer: [UInt8]) {
        spareBuffers.withLock { if buffer.capacity > 0, $0.count < maxBytesAhead >> 20 { $0.append(buffer) } }
    }

    /// Reads the headers and directories of results. Unreadable results are omitted, so that the caller can
    /// report all of them at once.
    func directories(of tasks: [Int], of job: RenderPlan) throws -> [Int: StoredTask] {
        let end = BlobHead.byteCount + Blob.maxDirectoryBytes(of: job.plan)
        var results: [Int: StoredTask] = [:]
        let spare = (Self.smallResultsMemory - smallResults.withLock { $0.bytes }) / max(1, tasks.count)
        let reads = tasks.map { task in
            let isSmall = job.plan.tasks[task].window.count <= Self.maxSmallPixels
            return (task, request(task, 0..<max(end, isSmall ? min(spare, Self.maxSmallBytes) : 0)))
        }
        for (task, pending) in reads {
            let bytes: [UInt8]
            do { bytes = try pending.wait() } catch is MissingBlobs { continue }
            guard let head = BlobHead(bytes) else { continue }
            let blob = try bytes[BlobHead.byteCount...].withUnsafeBytes {
                try Blob(parsing: $0, byteCount: head.length)
            }
            guard blob.fits(job.plan.tasks[task], of: job.plan) else { continue }
            if bytes.count > end {
                // The copy has none of the buffer's unused capacity.
                let start = bytes.withUnsafeBufferPointer { Array($0) }
                smallResults.withLock {
                    $0.byTask[task] = start
                    $0.bytes += start.count
                }
            }
            results[task] = StoredTask(
                entry: nil, blob: blob, facts: TaskFacts(digest: "\(head.digest)", counters: head.counters))
        }
        return results
    }
}

/// Delivers parts of remote results in an order that is known beforehand. One thread at a time may use it.
public final class RemoteParts {
    private let results: RemoteResults
    private let parts: [RemoteResults.Span]
    private let maxBytesAhead: Int
    private var pendingReads: [ResultRead] = []
    private var delivered = 0
    private var bytesAhead = 0
    private var lastBytes: [UInt8] = []

    /// - Parameter maxBytesAhead: lowers the limit of `results`.
    public init(_ parts: [RemoteResults.Span], from results: RemoteResults, maxBytesAhead: Int = .max) {
        self.parts = parts
        self.results = results
        self.maxBytesAhead = min(maxBytesAhead, results.maxBytesAhead)
    }

    /// Starts to read as many of the next parts as the limits allow.
    public func readAhead() {
        while delivered + pendingReads.count < parts.count, bytesAhead < maxBytesAhead,
            pendingReads.count < RemoteResults.maxPartsAhead
        {
            let (task, range) = parts[delivered + pendingReads.count]
            pendingReads.append(results.request(task, range))
            bytesAhead += range.count
        }
    }

    /// Returns the bytes of the next part, which the caller names as a check of the order.
    public func next(_ part: RemoteResults.Span) throws -> [UInt8] {
        precondition(parts[delivered] == part, "\(part) is read out of order")
        results.recycle(exchange(&lastBytes, with: []))
        readAhead()
        delivered += 1
        bytesAhead -= part.range.count
        lastBytes = try pendingReads.removeFirst().wait()
        guard lastBytes.count == part.range.count else { throw MissingBlobs(tasks: [part.task]) }
        return lastBytes
    }
}
