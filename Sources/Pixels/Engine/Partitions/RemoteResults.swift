import Blobs
import Mosaic
import Raster
import Synchronization
import Threads

/// Reads parts of the task results that other nodes store, ahead of the thread that writes them to a file.
public final class RemoteResults: Sendable {
    /// Appends a range of a result's file, whose offsets include the head, to an empty buffer; less where the
    /// file ends. Throws `MissingBlobs` if no node sends it.
    public typealias Read =
        @Sendable (_ task: Int, _ range: Range<Int>, _ buffer: inout [UInt8]) throws -> Void

    /// Together, these limits keep a link busy while a peer is slow to answer.
    fileprivate static let maxRequests = 16
    fileprivate static let maxBytesAhead = 16 << 20

    private let read: Read
    /// Buffers are reused, because the page faults of a new one cost more than decrypting its bytes.
    private let spare = Mutex<[[UInt8]]>([])
    private let threads = WorkThreads<@Sendable () -> Void>("results", count: maxRequests) { next in
        while let request = next() { request() }
    }

    public init(read: @escaping Read) { self.read = read }

    deinit { threads.close() }

    fileprivate func request(_ task: Int, _ range: Range<Int>) -> Awaited<[UInt8]> {
        let answer = Awaited<[UInt8]>()
        threads.add { [weak self, read] in
            var buffer = self?.spare.withLock { $0.popLast() } ?? []
            buffer.removeAll(keepingCapacity: true)
            if buffer.capacity < range.count { buffer.reserveCapacity(range.count + range.count / 4) }
            answer.give(Result { try read(task, range, &buffer) }.map { buffer })
        }
        return answer
    }

    fileprivate func recycle(_ buffer: [UInt8]) {
        spare.withLock { if buffer.capacity > 0, $0.count < Self.maxRequests { $0.append(buffer) } }
    }

    /// Reads the heads and directories of results. Results that cannot be read are left out, so that all of
    /// them can be reported at once.
    func directories(of tasks: [Int], of job: RenderPlan) throws -> [Int: StoredTask] {
        let end = BlobHead.byteCount + Blob.maxDirectoryBytes(of: job.plan)
        var results: [Int: StoredTask] = [:]
        for (task, answer) in tasks.map({ ($0, request($0, 0..<end)) }) {
            let bytes: [UInt8]
            do { bytes = try answer.wait() } catch is MissingBlobs { continue }
            guard let head = BlobHead(bytes) else { continue }
            let blob = try bytes[BlobHead.byteCount...].withUnsafeBytes {
                try Blob(parsing: $0, byteCount: head.length)
            }
            guard blob.fits(job.plan.tasks[task], of: job.plan) else { continue }
            results[task] = StoredTask(
                entry: nil, blob: blob, facts: TaskFacts(digest: "\(head.digest)", counters: head.counters))
        }
        return results
    }
}

/// Delivers parts of remote results in an order that is known beforehand. One thread at a time may use it.
final class RemoteParts {
    private let results: RemoteResults
    private let parts: [(task: Int, part: Blob.Part)]
    private var answers: [Awaited<[UInt8]>] = []
    private var (delivered, bytesAhead) = (0, 0)
    private var lastBytes: [UInt8] = []

    init(_ parts: [(task: Int, part: Blob.Part)], from results: RemoteResults) {
        (self.parts, self.results) = (parts, results)
    }

    /// Returns the bytes of the next part, which the caller names as a check of the order.
    func next(_ part: Blob.Part, of task: Int) throws -> [UInt8] {
        precondition(parts[delivered] == (task, part), "\(part) of task \(task) is read out of order")
        results.recycle(exchange(&lastBytes, with: []))
        while delivered + answers.count < parts.count, bytesAhead < RemoteResults.maxBytesAhead,
            answers.count < 4 * RemoteResults.maxRequests
        {
            let (task, part) = parts[delivered + answers.count]
            let start = BlobHead.byteCount + part.offset
            answers.append(results.request(task, start..<start + part.length))
            bytesAhead += part.length
        }
        (delivered, bytesAhead) = (delivered + 1, bytesAhead - part.length)
        lastBytes = try answers.removeFirst().wait()
        guard lastBytes.count == part.length else { throw MissingBlobs(tasks: [task]) }
        return lastBytes
    }
}
