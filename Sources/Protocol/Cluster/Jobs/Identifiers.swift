// This file defines the identifiers of jobs, tasks and runs, and the digest that identifies content.

/// Identifies a job by 128 bits. The client chooses them, so a retry is idempotent (Jobs.md, The record).
public struct JobID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The first eight bytes, big endian.
    public let high: UInt64
    /// The last eight bytes, big endian.
    public let low: UInt64

    /// The job whose sixteen bytes are `high` and `low`.
    public init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// Compares the bytes lexicographically.
    public static func < (a: JobID, b: JobID) -> Bool { (a.high, a.low) < (b.high, b.low) }

    /// Thirty-two hexadecimal digits.
    public var description: String { hexadecimal(high) + hexadecimal(low) }
}

/// Identifies a task by its position in the plan, which maps it to the task's key (Stealing.md).
public struct TaskID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The zero-based position in the plan.
    public let index: Int

    public init(_ index: Int) { self.index = index }

    /// Orders tasks as the plan does.
    public static func < (a: TaskID, b: TaskID) -> Bool { a.index < b.index }

    /// `#` and the position.
    public var description: String { "#\(index)" }
}

/// Numbers the attempts at a job: 1 at first, and one more with each resume (Jobs.md, Runs and their state).
public struct RunID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Counts from 1.
    public let number: UInt32

    public init(_ number: UInt32) { self.number = number }

    /// The run of a new job.
    public static let first = RunID(1)

    /// The run that a resume of this one starts.
    public var next: RunID { RunID(number &+ 1) }

    /// Later runs are greater.
    public static func < (a: RunID, b: RunID) -> Bool { a.number < b.number }

    /// `run` and the number.
    public var description: String { "run \(number)" }
}

/// A BLAKE2b-256 hash, computed by the runtime, that identifies content or a task (Jobs.md).
public struct Digest: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The 32 bytes as four words, big endian.
    public let words: (UInt64, UInt64, UInt64, UInt64)

    public init(_ a: UInt64, _ b: UInt64, _ c: UInt64, _ d: UInt64) { words = (a, b, c, d) }

    /// Same bytes.
    public static func == (a: Digest, b: Digest) -> Bool { a.words == b.words }

    /// Compares the bytes lexicographically.
    public static func < (a: Digest, b: Digest) -> Bool { a.words < b.words }

    /// Hashes the bytes.
    public func hash(into hasher: inout Hasher) {
        hasher.combine(words.0)
        hasher.combine(words.1)
        hasher.combine(words.2)
        hasher.combine(words.3)
    }

    /// The first eight bytes in hexadecimal, enough for a log line.
    public var description: String { hexadecimal(words.0) + "…" }
}

/// Formats a number as sixteen hexadecimal digits.
func hexadecimal(_ x: UInt64) -> String {
    let digits = String(x, radix: 16)
    return String(repeating: "0", count: 16 - digits.count) + digits
}

/// A fixed scrambling of 64 bits (the finalizer of splitmix64): the same on every node and in every run,
/// unlike `Hasher`.
func scrambled(_ x: UInt64) -> UInt64 {
    var z = x &+ 0x9e37_79b9_7f4a_7c15
    z = (z ^ (z >> 30)) &* 0xbf58_476d_1ce4_e5b9
    z = (z ^ (z >> 27)) &* 0x94d0_49bb_1331_11eb
    return z ^ (z >> 31)
}
