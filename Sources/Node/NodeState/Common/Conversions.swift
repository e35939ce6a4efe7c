package import Blobs
package import Cluster
import Engine
import Mosaic

// Only this module knows both the protocol's digests and the store's hashes: the same 32 bytes.

extension Digest {
    /// Reads what `hash` writes; nil for anything else.
    init?(hexadecimal text: String) {
        guard let hash = ContentHash(hexadecimal: text) else { return nil }
        self.init(hash)
    }

    package init(_ hash: ContentHash) {
        func word(_ number: Int) -> UInt64 {
            hash.bytes[number * 8..<number * 8 + 8].reduce(0) { $0 << 8 | UInt64($1) }
        }
        self.init(word(0), word(1), word(2), word(3))
    }

    /// Hashes bytes.
    init(of bytes: [UInt8]) { self.init(ContentHash(of: bytes)) }

    /// The 32 bytes.
    var bytes: [UInt8] {
        [words.0, words.1, words.2, words.3].flatMap { word in
            (0..<8).map { UInt8(truncatingIfNeeded: word >> (56 - 8 * UInt64($0))) }
        }
    }

    /// As the store names content.
    var hash: ContentHash { ContentHash(bytes: bytes) }
}

extension JobPlan {
    /// The plan as the protocol sees it.
    ///
    /// - Parameters:
    ///   - digest: of the content's bytes.
    ///   - size: their number.
    ///   - places: those of the content, as this node sees them.
    init(_ content: JobContent, _ job: RenderPlan, digest: Digest, size: Int = 0, places: [InputPlaces.Place])
    {
        let estimates = content.estimates(of: job)
        let shared = job.memoryNeed.minimum - job.memoryNeed.worker + JobContent.decodingMemory(bytes: size)
        let groups = places.enumerated().map { number, place in
            InputGroup(
                provider: NodeID(short: place.provider), readers: place.readers.map(NodeID.init(short:)),
                bytes: estimates.map { $0.bytesByPlace[number] ?? 0 })
        }
        let tasks = zip(job.keys, estimates).map { key, estimate in
            PlannedTask(
                key: Digest(key), cost: estimate.cost, inputBytes: estimate.inputBytes,
                resultBytes: estimate.resultBytes, memory: min(estimate.memory, 1 << 42) + shared)
        }
        self.init(
            digest: digest, fingerprint: Digest(of: Array(content.fingerprint.utf8)), tasks: tasks,
            inputs: groups,
            allowsHoles: content.request.onError == .partial,
            sheets: (content.cut?.sheets ?? []).compactMap { sheet in
                let readers =
                    sheet.place.flatMap { groups.indices.contains($0) ? groups[$0].readers : nil } ?? []
                return Digest(hexadecimal: sheet.key).map {
                    PlannedSheet(number: sheet.number, key: $0, readers: readers)
                }
            })
        (sharedMemory, assemblyMemory) = (shared, shared + job.memoryNeed.worker)
        partitions = OutputPartition.all(of: job).map {
            PlannedPartition(tasks: TaskSet($0.tasks(in: job.plan).map(TaskID.init)), bytes: $0.bytes)
        }
        if let need = content.cut?.need {
            sheetNeed = AssemblyNeed(memory: need.memory, diskBytes: need.diskBytes)
        }
    }
}
