import Blobs
public import Cluster
import Engine
import Foundation
import Journals
import Mosaic
import Sodium
import Synchronization
import Threads
import Wire

/// Requests and plans by their digests: in the journal, and those in use in memory.
final class JobContents: Sendable {
    /// A plan in its three forms.
    struct Known: Sendable {
        let content: JobContent
        let plan: JobPlan
        let engine: RenderPlan
        /// Whether this node lacks some of the files on the disks of nodes.
        let readsPeers: Bool

        /// - Parameter scenes: looks for the files that the plan does not know to be on this node.
        /// - Parameter size: the bytes of the encoded plan.
        init(_ content: JobContent, _ digest: Digest, size: Int = 0, _ scenes: SceneLocator? = nil) {
            (self.content, engine) = (content, content.job)
            var (places, lacksFiles) = (content.inputPlaces.places, false)
            for (number, place) in places.enumerated() {
                guard let scenes, !(place.readers + [place.provider]).contains(scenes.own.short) else {
                    continue
                }
                if scenes.findsQuickly(place.samples) {
                    places[number].readers.append(scenes.own.short)
                } else {
                    lacksFiles = true
                }
            }
            (plan, readsPeers) = (
                JobPlan(content, engine, digest: digest, size: size, places: places), lacksFiles
            )
        }
    }

    private let journal: Journal
    private let peers: any PeerFiles
    private let scenes: SceneLocator?
    private let known = Mutex(Memory())
    /// Is told of each job for which something was written.
    let written = Mutex<@Sendable (JobID) -> Void>({ _ in })

    /// Plans in memory; who needs another one reads it again from the journal.
    private struct Memory {
        private static let most = 64
        /// Beyond this many scenes in all, only the `fewest` plans that were used last stay.
        private static let maxScenes = 100_000
        private static let fewest = 8

        private var plans: [Digest: (plan: Known, used: Int)] = [:]
        private var uses = 0
        private var added = ContinuousClock.now

        subscript(digest: Digest) -> Known? {
            mutating get {
                uses += 1
                plans[digest]?.used = uses
                return plans[digest]?.plan
            }
        }

        /// Drops the plans that no job needs. The latest one may belong to a job that does not name it yet.
        mutating func forget(except needed: Set<Digest>) {
            plans = plans.filter {
                needed.contains($0.key) || $0.value.used == uses && .now - added < .seconds(5)
            }
        }

        /// Takes a plan, in the place of the one that was not needed for the longest time.
        mutating func add(_ plan: Known, _ digest: Digest) {
            uses += 1
            (plans[digest], added) = ((plan, uses), .now)
            var scenes = 0
            for (rank, entry) in plans.sorted(by: { $0.value.used > $1.value.used }).enumerated() {
                scenes += entry.value.plan.content.plan.scenes.count
                if rank >= Self.most || rank >= Self.fewest && scenes > Self.maxScenes {
                    plans[entry.key] = nil
                }
            }
        }
    }

    init(journal: Journal, peers: any PeerFiles, scenes: SceneLocator? = nil) {
        (self.journal, self.peers, self.scenes) = (journal, peers, scenes)
    }

    /// Bytes that are here.
    func bytes(_ digest: Digest) throws -> [UInt8]? { try journal.content(digest.bytes) }

    /// Keeps bytes for a job.
    ///
    /// - Returns: their digest.
    func keep(_ bytes: [UInt8], of job: JobID) throws -> Digest {
        let digest = Digest(of: bytes)
        try journal.setContent(digest.bytes, bytes, of: job.bytes)
        written.withLock { $0 }(job)
        return digest
    }

    /// Bytes from here, or from one of the nodes; what arrives is checked against the digest and kept.
    ///
    /// - Throws: a sentence when nobody has them.
    func bytes(_ digest: Digest, of job: JobID, from nodes: [NodeID]) throws -> [UInt8] {
        if let bytes = try bytes(digest) { return bytes }
        let bytes = try fetch(digest, of: job, from: nodes)
        _ = try keep(bytes, of: job)
        return bytes
    }

    private func fetch(_ digest: Digest, of job: JobID, from nodes: [NodeID]) throws -> [UInt8] {
        var failure = "no node is known to have it"
        for node in nodes {
            do {
                let bytes = try peers.bytes(
                    .content(digest), from: node,
                    limit: min(JobContent.byteLimit, MemoryBudget.shared.capacity / JobContent.memoryPerByte))
                guard Digest(of: bytes) == digest else {
                    failure = "node \(node) sent different content"
                    continue
                }
                return bytes
            } catch let error as BulkFailure {
                failure = "\(error)"
            }
        }
        throw ContentAbsent(description: "cannot get content \(digest) of job \(job): \(failure)")
    }

    /// A plan, from memory, the journal, or one of the nodes.
    ///
    /// - Throws: a sentence when nobody has it, or it is none that this program makes.
    func plan(_ digest: Digest, of job: JobID, from nodes: [NodeID] = []) throws -> Known {
        if let found = known.withLock({ $0[digest] }) { return found }
        let bytes = try bytes(digest, of: job, from: nodes)
        return try MemoryAccount.holding(
            JobContent.decodingMemory(bytes: bytes.count), for: "reading the plan"
        ) {
            remember(try JobContent(reading: bytes), digest, size: bytes.count)
        }
    }

    /// Frees the memory of all other plans, which stay in the journal.
    func forgetPlans(except needed: Set<Digest>) { known.withLock { $0.forget(except: needed) } }

    /// The same to show a job, which a node can do when its journal is full or broken, too.
    ///
    /// - Throws: `RuntimeError` when nobody has it.
    func planToShow(_ digest: Digest, of job: JobID, from nodes: [NodeID]) throws -> Known {
        do {
            do { return try plan(digest, of: job, from: nodes) } catch is JournalError {
                return Known(try JobContent(reading: fetch(digest, of: job, from: nodes)), digest)
            }
        } catch is ContentAbsent {
            throw RuntimeError(
                "no node that answers has the plan of job \(job); start one that made or kept it")
        }
    }

    /// A plan that is in memory already.
    func plan(inMemory digest: Digest) -> Known? { known.withLock { $0[digest] } }

    /// Keeps a plan that was made here, in the compact form if it is large and all members read that.
    ///
    /// - Throws: `RuntimeError` if other nodes would refuse it for its size.
    func keep(_ content: JobContent, of job: JobID, isCompactAllowed: Bool = false) throws -> Known {
        let count = content.plan.scenes.count
        try MemoryAccount.reserve(
            count * (isCompactAllowed ? 4000 : 20000), for: "storing the plan of \(count) scenes")
        let content = isCompactAllowed && count >= JobContent.minCompactScenes ? content.compacted() : content
        let (bytes, limit) = (
            try content.bytes(), isCompactAllowed ? JobContent.byteLimit : JobContent.legacyByteLimit
        )
        guard bytes.count <= limit else {
            throw RuntimeError(
                "the plan of \(count) scenes has \(bytes.count >> 20) MiB, "
                    + "and the limit is \(limit >> 20) MiB; "
                    + (isCompactAllowed
                        ? "" : "upgrade or remove the nodes of release 0.5.0 and earlier, or ")
                    + "split the job by area or dates")
        }
        return remember(content, try keep(bytes, of: job), size: bytes.count)
    }

    private func remember(_ content: JobContent, _ digest: Digest, size: Int) -> Known {
        let found = Known(content, digest, size: size, scenes)
        known.withLock { $0.add(found, digest) }
        return found
    }
}

/// A request or a plan that no node has that was asked.
struct ContentAbsent: Error, CustomStringConvertible {
    let description: String
}

extension JobID {
    /// The sixteen bytes.
    var bytes: [UInt8] {
        [high, low].flatMap { word in (0..<8).map { UInt8(truncatingIfNeeded: word >> (56 - 8 * UInt64($0))) }
        }
    }

    /// Returns the number that marks the results of a run (`TaskCounters.runTag`).
    func tag(of run: RunID) -> UInt32 {
        (UInt32(truncatingIfNeeded: Digest(of: bytes).words.0) &+ run.number) % TaskCounters.maxRunTag + 1
    }

    /// A new job's id. Nodes of release 0.3.0 cut only jobs into sheets whose ids end with four zeros.
    static func new() -> JobID { JobID(high: RandomBytes.number(), low: RandomBytes.number() & ~0xFFFF) }

    /// Reads 32 hexadecimal digits; nil for anything else.
    public init?(_ text: String) {
        guard text.utf8.count == 32, text.utf8.allSatisfy({ isxdigit(Int32($0)) != 0 }),
            let high = UInt64(text.prefix(16), radix: 16), let low = UInt64(text.suffix(16), radix: 16)
        else { return nil }
        self.init(high: high, low: low)
    }

    /// Reads sixteen bytes; nil for another number of them.
    init?(bytes: [UInt8]) {
        guard bytes.count == 16 else { return nil }
        func word(_ part: ArraySlice<UInt8>) -> UInt64 { part.reduce(0) { $0 << 8 | UInt64($1) } }
        self.init(high: word(bytes[..<8]), low: word(bytes[8...]))
    }
}
