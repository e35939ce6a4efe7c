import Cluster
internal import SwiftProtobuf

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

// Converts single fields between Protocol Buffers and `Cluster` values. Decoding validates each field, and
// encoding always succeeds.

/// The limits of the wire format, in addition to those that `Cluster` defines.
public enum WireLimit {
    /// One past the highest index of a task. The planner makes at most 4,000,000.
    public static let tasks = 1 << 22
    /// The maximum length in bytes of an error message, a note or similar text.
    public static let textBytes = 1024
    /// The slowest valid speed of a worker, in seconds per unit of predicted task cost.
    public static let secondsPerCost = 1e9
    /// The longest valid duration, which is a hundred years.
    static let microseconds: UInt64 = 100 * 31_557_600 * 1_000_000
    /// The maximum nesting depth of messages. The protocol needs five levels.
    static let depth = 8
}

/// Decodes and validates single fields. Each `name` argument identifies the field in error messages.
enum Field {
    /// Reads a whole message. Fields that this version does not know are skipped.
    static func read<Proto: SwiftProtobuf.Message>(
        _ type: Proto.Type, _ bytes: [UInt8], _ name: String
    ) throws(WireError) -> Proto {
        var options = BinaryDecodingOptions()
        options.messageDepthLimit = WireLimit.depth
        options.discardUnknownFields = true
        do {
            return try Proto(serializedBytes: bytes, partial: true, options: options)
        } catch {
            throw .malformed(name)
        }
    }

    /// Encodes a message. Ours have no required fields and no `Any`, so only one of 2 GiB could fail.
    static func write(_ message: some SwiftProtobuf.Message) -> [UInt8] {
        do {
            return try message.serializedBytes()
        } catch {
            preconditionFailure("a message cannot be encoded: \(error)")
        }
    }

    /// The value of an optional field that has to be there.
    static func required<Value>(_ isGiven: Bool, _ value: Value, _ name: String) throws(WireError) -> Value {
        guard isGiven else { throw .missing(name) }
        return value
    }

    /// Unwraps a required `oneof`, which is nil if it is unset or has a case from a newer version.
    static func requiredCase<Value>(_ value: Value?, _ name: String) throws(WireError) -> Value {
        guard let value else { throw .unknown(name) }
        return value
    }

    static func node(_ isGiven: Bool, _ value: UInt64, _ name: String) throws(WireError) -> NodeID {
        NodeID(short: try required(isGiven, value, name))
    }

    /// Decodes a digest of exactly 32 bytes.
    static func digest(_ bytes: Data, _ name: String) throws(WireError) -> Digest {
        if bytes.isEmpty { throw .missing(name) }
        guard bytes.count == 32 else { throw .refused(name, "\(bytes.count) bytes instead of 32") }
        return digests(bytes)[0]
    }

    static func digest(_ isGiven: Bool, _ bytes: Data, _ name: String) throws(WireError) -> Digest? {
        isGiven ? try digest(bytes, name) : nil
    }

    /// Decodes concatenated digests.
    static func digests(_ bytes: Data) -> [Digest] {
        bytes.withUnsafeBytes { raw in
            (0..<raw.count / 32).map { index in
                func word(_ number: Int) -> UInt64 {
                    UInt64(
                        bigEndian: raw.loadUnaligned(fromByteOffset: index * 32 + number * 8, as: UInt64.self)
                    )
                }
                return Digest(word(0), word(1), word(2), word(3))
            }
        }
    }

    /// Decodes a job ID of exactly 16 bytes.
    static func job(_ bytes: Data, _ name: String) throws(WireError) -> JobID {
        if bytes.isEmpty { throw .missing(name) }
        guard bytes.count == 16 else { throw .refused(name, "\(bytes.count) bytes instead of 16") }
        return jobs(bytes)[0]
    }

    /// Decodes concatenated job IDs.
    static func jobs(_ bytes: Data) -> [JobID] {
        bytes.withUnsafeBytes { raw in
            (0..<raw.count / 16).map { index in
                func word(_ number: Int) -> UInt64 {
                    UInt64(
                        bigEndian: raw.loadUnaligned(fromByteOffset: index * 16 + number * 8, as: UInt64.self)
                    )
                }
                return JobID(high: word(0), low: word(1))
            }
        }
    }

    static func task(_ index: UInt32, _ name: String) throws(WireError) -> TaskID {
        guard index < WireLimit.tasks else { throw .refused(name, "no plan can have a task \(index)") }
        return TaskID(Int(index))
    }

    static func tasks(_ bytes: Data, _ name: String) throws(WireError) -> TaskSet {
        guard let set = TaskSet(decoding: [UInt8](bytes), count: WireLimit.tasks) else {
            throw .refused(name, "an invalid set of tasks")
        }
        return set
    }

    static func results(
        _ results: ProtoResults, most: Int, _ name: String
    ) throws(WireError) -> [TaskResult] {
        try checkCount(results.tasks.count, most: most, name)
        guard results.digests.count == results.tasks.count * 32 else {
            throw .refused(name, "\(results.digests.count) bytes of digests for \(results.tasks.count) tasks")
        }
        var pairs: [TaskResult] = []
        for (index, digest) in zip(results.tasks, digests(results.digests)) {
            pairs.append(TaskResult(task: try task(index, name), digest: digest))
        }
        return pairs
    }

    static func text(_ text: String, most: Int, _ name: String) throws(WireError) -> String {
        let count = text.utf8.count
        guard count <= most else { throw .refused(name, "\(count) bytes, more than \(most)") }
        return text
    }

    static func speed(_ secondsPerCost: Double, _ name: String) throws(WireError) -> Double {
        guard secondsPerCost >= 0, secondsPerCost <= WireLimit.secondsPerCost else {
            throw .refused(name, "\(secondsPerCost) seconds per unit of cost")
        }
        return secondsPerCost
    }

    static func rate(_ bytesPerSecond: Double, _ name: String) throws(WireError) -> Double {
        guard bytesPerSecond >= 0, bytesPerSecond <= LinkMeasure.fastest else {
            throw .refused(name, "\(bytesPerSecond) bytes a second")
        }
        return bytesPerSecond
    }

    static func span(_ microseconds: UInt64, _ name: String) throws(WireError) -> Span {
        guard microseconds <= WireLimit.microseconds else { throw .refused(name, "over a hundred years") }
        return Span(nanoseconds: Int64(microseconds) * 1000)
    }

    static func checkCount(_ count: Int, most: Int, _ name: String) throws(WireError) {
        guard count <= most else { throw .refused(name, "\(count) of them, more than \(most)") }
    }

    static func int(_ value: UInt64, _ name: String) throws(WireError) -> Int {
        guard let int = Int(exactly: value) else { throw .refused(name, "\(value) is too large") }
        return int
    }

    static func version(
        _ epoch: UInt32, _ incarnation: UInt32, _ name: String
    ) throws(WireError) -> Cluster.Version {
        let version = Cluster.Version(epoch: epoch, incarnation: incarnation)
        guard version.isPlausible else { throw .refused(name, "version \(version) is not valid") }
        return version
    }
}

extension Data {
    init(_ digest: Digest) { self.init([digest]) }

    init(_ digests: some Collection<Digest>) {
        self.init(capacity: 32 * digests.count)
        for digest in digests {
            for word in [digest.words.0, digest.words.1, digest.words.2, digest.words.3] { append(word) }
        }
    }

    init(_ job: JobID) { self.init([job]) }

    init(_ jobs: some Collection<JobID>) {
        self.init(capacity: 16 * jobs.count)
        for job in jobs {
            append(job.high)
            append(job.low)
        }
    }

    init(_ tasks: TaskSet) { self.init(tasks.encoded) }

    private mutating func append(_ word: UInt64) {
        Swift.withUnsafeBytes(of: word.bigEndian) { append(contentsOf: $0) }
    }
}

extension Span {
    /// The duration in the wire format: whole microseconds, never negative.
    var microseconds: UInt64 { UInt64(max(0, nanoseconds / 1000)) }
}

extension TaskID {
    var wire: UInt32 { UInt32(clamping: index) }
}

extension ProtoResults {
    init(_ results: [TaskResult]) {
        self.init()
        tasks = results.map(\.task.wire)
        digests = Data(results.map(\.digest))
    }
}

extension String {
    /// The text, truncated to the wire format's limit for messages.
    var truncatedForWire: String {
        guard utf8.count > WireLimit.textBytes else { return self }
        var end = utf8.index(utf8.startIndex, offsetBy: WireLimit.textBytes - 3)
        while end.samePosition(in: unicodeScalars) == nil { end = utf8.index(before: end) }
        return String(self[..<end]) + "…"
    }
}
