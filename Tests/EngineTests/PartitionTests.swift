import Blobs
import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Platform

/// Tests that assembling a job in partitions, from task results on other nodes, gives the same files and
/// summary as `arbutus run`.
struct PartitionTests {
    private let limits = MachineLimits(threads: 2, memory: 1 << 31)

    /// Three months of two outputs, on a grid of several tasks. The last month has no valid pixel.
    private func trial(seed: Int) throws -> TrialJob {
        let trial = try TrialJob()
        for month in 1...3 {
            let band = TinyBand(columns: 1100 + 470 * seed, rows: 1030) { x, y in
                month == 3 || x < 520 && y < 520
                    ? 0 : Double(500 + (x * 131 * month + y * 57 + x * y * seed) % 6000)
            }
            let item = """
                {"type": "Feature", "stac_version": "1.0.0", "id": "s\(month)", "properties":
                 {"datetime": "2024-0\(month)-03T10:00:00Z", "earthsearch:boa_offset_applied": true},
                 "assets": {"nir": {"href": "B08.tif", "roles": ["data"]}}}
                """
            try trial.scene("s\(month)", ["B08": band], item: item)
        }
        trial.setFormula("nir")
        trial.request.expressions.append(NamedExpression(name: "half", formula: "nir / 2"))
        (trial.request.png, trial.request.provenance, trial.request.overlay) = (true, true, seed == 0)
        return trial
    }

    private func remote(_ store: BlobStore, _ job: RenderPlan, hasher: RemoteResults.Hasher? = nil)
        -> RemoteResults
    {
        RemoteResults(hasher: hasher) { read in
            read.complete {
                guard let entry = store.find(job.keys[read.task], verify: false) else {
                    throw MissingBlobs(tasks: [read.task])
                }
                let file = try Data(contentsOf: URL(filePath: entry.path))
                return Array(file.dropFirst(read.range.lowerBound).prefix(read.range.count))
            }
        }
    }

    /// The hash of the other nodes is used only if they have hashed the bytes that were written.
    @Test func otherNodesHashTheBlocksOfACog() throws {
        let trial = try trial(seed: 1)
        let expected = ContentHash(of: Array(try trial.run(threads: 2).bytes("half.tif")))
        let (job, others) = (try trial.job(), try trial.store())
        let home = try BlobStore(folder: trial.folder + "/home")
        _ = try TaskPool.renderOnce(1, of: OpenJob(job, cacheBytes: 1 << 24), into: home) { _ in }
        let partition = try unwrap(OutputPartition.all(of: job, minBytes: 1).last { $0.hasRasters })

        func digest(
            shift: Int = 0, _ change: @escaping @Sendable (ContentHasher.State) -> ContentHasher.State?
        ) throws -> String? {
            @Sendable func hash(_ ranges: [RemoteResults.Span], after start: ContentHasher.State)
                -> ContentHasher.State?
            {
                guard let hasher = ContentHasher(continuing: start) else { return nil }
                for (task, range) in ranges {
                    guard let entry = others.find(job.keys[task]), let file = try? others.open(entry) else {
                        return nil
                    }
                    _ = hasher.update(fromFile: file, offset: range.lowerBound - shift, limit: range.count) {
                        _ in
                    }
                    close(file)
                }
                return hasher.state.flatMap(change)
            }
            let remote = remote(others, job) { ranges in { start, _ in hash(ranges, after: start) } }
            let folder = "\(trial.folder)/\(UUID())"
            let files = try JobAssembler(
                job: job, store: home, limits: limits, into: folder, keepingChecksums: true
            )
            .assemble(partition, givenUp: [], remote: remote)
            let file = try unwrap(files.first { $0.name == "half.tif" })
            expectEqual(
                ContentHash(of: Array(try Data(contentsOf: URL(filePath: "\(folder)/half.tif")))), expected)
            #expect(FileManager.default.fileExists(atPath: "\(folder)/.checksums-\(file.digest)"))
            return file.digest
        }

        try expectEqual(digest { $0 }, "\(expected)")
        try expectEqual(digest { _ in nil }, "\(expected)")
        try expectEqual(digest(shift: 1) { $0 }, "\(expected)")
        // A changed hash beside the right checksums shows that this node has not hashed the blocks itself.
        let changed = try digest { state in
            let json = String(decoding: try! JSONEncoder().encode(state), as: UTF8.self)
                .replacing(/"words":\[\d+/, with: "\"words\":[0")
            return try! JSONDecoder().decode(ContentHasher.State.self, from: Data(json.utf8))
        }
        #expect(changed != "\(expected)")
    }

    @Test(arguments: [(0, false), (1, true)]) func filesAndSummaryAreThoseOfRun(seed: Int, isSeries: Bool)
        throws
    {
        let trial = try trial(seed: seed)
        if isSeries { trial.request.each = .month }
        let alone = try trial.run(threads: 2)
        let (job, others, home) = (
            try trial.job(), try trial.store(), try BlobStore(folder: trial.folder + "/home")
        )
        let open = OpenJob(job, cacheBytes: 1 << 24)
        for task in job.keys.indices where task % 3 == seed {
            _ = try TaskPool.renderOnce(task, of: open, into: home) { _ in }
        }
        let partitions = OutputPartition.all(of: job, minBytes: 1)
        expectEqual(partitions.count, (isSeries ? 3 : 4))
        var folders: [String: String] = [:]
        let records = try partitions.enumerated().map { number, partition in
            let folder = "\(trial.folder)/partition-\(number)"
            let files = try JobAssembler(job: job, store: home, limits: limits, into: folder).assemble(
                partition, givenUp: [], remote: remote(others, job))
            for file in files { folders[file.name] = folder }
            return try JSONDecoder().decode(
                PartitionRecord.self,
                from: Data(contentsOf: URL(filePath: "\(folder)/\(PartitionRecord.fileName)")))
        }
        let root = trial.folder + "/joined"
        let (files, summary) = try JobAssembler(job: job, store: home, limits: limits, into: root).join(
            records)
        expectEqual(files.map(\.name), alone.summary.files)
        for file in files where file.name != "provenance.json" {
            let bytes = try Data(contentsOf: URL(filePath: "\(folders[file.name] ?? root)/\(file.name)"))
            try expectEqual(bytes, alone.bytes(file.name), "\(file.name)")
        }
        expectTrue(summary.warnings == alone.summary.warnings && summary.tasks == alone.summary.tasks)
        expectEqual(summary.products.map(\.mean), alone.summary.products.map(\.mean))

        for task in [2, 5] { others.remove(job.keys[task]) }
        #expect(throws: MissingBlobs(tasks: [2, 5])) {
            try JobAssembler(job: job, store: home, limits: limits, into: root).assemble(
                partitions[0], givenUp: [], remote: remote(others, job))
        }
    }
}
