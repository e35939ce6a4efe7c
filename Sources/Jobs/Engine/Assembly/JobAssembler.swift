import Basics
public import Blobs
import Formats
import Foundation
import Plans
public import Platform
import Render
import Requests

/// Turns the results of a job's tasks into its files and its summary (Outputs.md).
/// Every process that assembles the same results writes the same bytes.
///
/// An assembler is used once. It locks the output folder as long as it exists, and unpublished files are
/// removed with it.
public final class JobAssembler {
    let need: MemoryNeed
    let threads: Int
    let phase: AssemblyPhase
    private let job: RenderPlan
    private let store: BlobStore
    private let folder: OutputFolder
    private let overlay: Overlay?
    private var parts: [RenderedPart] = []
    /// The keys of the blobs that represent failed tasks.
    private var placeholders: [ContentHash] = []

    /// A job's files in the order of writing, and its summary. Only `provenance.json` differs between runs.
    public typealias Outputs = (files: [WrittenFile], summary: JobSummary)

    /// - Parameters:
    ///   - output: the folder that gets the files; made when it is missing.
    ///   - bypassingCache: keeps large outputs out of the page cache, as they are not read again soon.
    ///   - keepingChecksums: leaves the `ChunkChecksums` of the outputs beside them.
    ///   - stop: is polled often, and returns true to abort with `JobCancelled`.
    /// - Throws: `EngineError` if the memory is too small or the folder cannot be written.
    public init(
        job: RenderPlan, store: BlobStore, limits: MachineLimits, into output: String,
        bypassingCache: Bool = false, keepingChecksums: Bool = false,
        stop: @escaping @Sendable () -> Bool = { false }
    ) throws {
        self.job = job
        self.store = store
        need = job.memoryNeed
        threads = try need.threads(within: limits)
        overlay = try job.request.overlay ? Overlay(of: job.plan.grid, cutTo: job.request.area) : nil
        folder = try OutputFolder(output, bypassingCache: bypassingCache, keepingChecksums: keepingChecksums)
        phase = AssemblyPhase(stop: stop)
    }

    deinit { for key in placeholders { store.forget(key) } }

    /// Fails before any rendering if the outputs would replace an input, or cannot fit on the disk.
    func checkFolder(keeping inputs: [String]) throws {
        try folder.check(job.outputNames, keeping: job.filesRead + inputs)
        do { try folder.checkFreeSpace(for: TaskEstimate.minOutputBytes(of: job)) } catch {
            guard store.removeDownloads() > 0 else { throw error }
            try folder.checkFreeSpace(for: TaskEstimate.minOutputBytes(of: job))
        }
    }

    /// Adds the results of all tasks of the job, or of one of its `parts`.
    func add(_ part: RenderPlan, results: [StoredTask]) throws {
        if parts.isEmpty { try phase.beginTables(of: job.plan, in: folder) }
        for mosaic in 0..<part.plan.mosaicCount {
            parts.append(RenderedPart(mosaic: mosaic, of: part, in: store) { results[$0] })
            try phase.add(parts[parts.count - 1], into: folder)
        }
    }

    /// Writes and publishes all outputs of the results that were added.
    func finish(_ run: RunFacts) throws -> Outputs {
        let outputs = try writeOutputs()
        let mosaics = parts.map {
            SidecarWriter.MosaicTasks(job: $0.job, numbers: $0.tasks, facts: $0.results.map(\.facts))
        }
        return try publish(outputs, try writeOverlays(outputs) + writeProvenanceRasters(), mosaics, run)
    }

    /// Writes and publishes all outputs from the results in the store.
    ///
    /// - Parameter givenUp: the tasks that failed, and why. Their pixels are marked `readFailed`.
    /// - Throws: `MissingBlobs` when blobs are not in the store; an error when the disk is full or fails.
    public func assemble(givenUp: [Int: String] = [:], _ run: RunFacts = RunFacts()) throws -> Outputs {
        let results = try results(of: Array(job.keys.indices), givenUp: givenUp, remote: nil)
        guard !job.plan.isStage else { return try publishStage(results, run) }
        try add(job, results: job.keys.indices.compactMap { results[$0] })
        return try finish(run)
    }

    /// Writes and publishes the files of one partition, and its record. Results that the store lacks are
    /// streamed from other nodes.
    ///
    /// - Throws: the same errors as the other `assemble`, and errors from reading `remote`.
    public func assemble(_ partition: OutputPartition, givenUp: [Int], remote: RemoteResults?) throws
        -> [WrittenFile]
    {
        // The coordinator knows the reasons, and adds them in `join`.
        let failed = Dictionary(uniqueKeysWithValues: givenUp.map { ($0, "the task failed") })
        let results = try results(of: partition.tasks(in: job.plan), givenUp: failed, remote: remote)
        for mosaic in partition.mosaics {
            parts.append(RenderedPart(mosaic: mosaic, of: job, in: store, remote: remote) { results[$0] })
            try phase.add(parts[parts.count - 1], only: partition, into: folder)
        }
        let outputs = try writeOutputs()
        let isFirst = partition.hasRasters && partition.layers.contains(0)
        let record = PartitionRecord(
            outputs, overlays: try writeOverlays(outputs),
            provenance: isFirst ? try writeProvenanceRasters() : [],
            tasks: isFirst ? results.mapValues(\.facts) : [:])
        let file = try folder.write(PartitionRecord.fileName, record.bytes())
        try folder.publish()
        return record.files + [file]
    }

    /// Writes and publishes the small files of a job whose partitions are finished.
    ///
    /// - Returns: all files of the job. The files of the partitions are not in the folder.
    public func join(_ records: [PartitionRecord], givenUp: [Int: String] = [:], _ run: RunFacts = RunFacts())
        throws -> Outputs
    {
        let whole = PartitionRecord(joining: records)
        var outputs = [WrittenOutput]()
        var mosaics = [SidecarWriter.MosaicTasks]()
        for number in 0..<job.plan.mosaicCount {
            let (mosaic, tasks) = job.mosaic(number)
            outputs += try whole.outputs(of: mosaic.plan)
            let facts = try tasks.map { task in
                var facts = try whole.facts(ofTask: task)
                if let reason = givenUp[task] { facts.failures = [reason] }
                return facts
            }
            mosaics.append(SidecarWriter.MosaicTasks(job: mosaic, numbers: tasks, facts: facts))
        }
        return try publish(outputs, whole.overlays + whole.provenance, mosaics, run)
    }

    private func publishStage(_ results: [Int: StoredTask], _ run: RunFacts) throws -> Outputs {
        let periods = (0..<job.plan.mosaicCount).map {
            RenderedPart(mosaic: $0, of: job, in: store) { results[$0] }
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let file = try folder.write(
            StageResult.fileName, Array(encoder.encode(StageResult.numbers(of: job.plan, from: periods))))
        try folder.publish()
        return (
            [file],
            JobSummary(
                of: job, run, tasks: periods.flatMap { $0.results.map(\.facts) }, outputs: [], files: [file])
        )
    }

    private func writeOutputs() throws -> [WrittenOutput] {
        let made = try phase.finish(in: folder, threads: threads)
        let byName = Dictionary(uniqueKeysWithValues: made.map { ($0.layer.name, $0) })
        let order = job.plan.makesTables ? job.plan.tableNames : job.plan.outputs.map(\.name)
        return order.compactMap { byName[$0] }
    }

    private func writeOverlays(_ outputs: [WrittenOutput]) throws -> [WrittenFile] {
        try outputs.flatMap { output -> [WrittenFile] in
            guard let overlay, let cog = output.cog else { return [] }
            return try overlay.write(
                output.layer, mosaic: job.plan.grid, cogPath: folder.temporaryPath(of: cog.name),
                into: folder, checkCancellation: phase.checkCancellation)
        }
    }

    private func writeProvenanceRasters() throws -> [WrittenFile] {
        guard job.plan.rules.provenance else { return [] }
        return try parts.map {
            try ProvenanceRaster(job: $0.job).write(
                $0.blobs, into: folder, checkCancellation: phase.checkCancellation)
        }
    }

    private func publish(
        _ outputs: [WrittenOutput], _ images: [WrittenFile], _ mosaics: [SidecarWriter.MosaicTasks],
        _ run: RunFacts
    ) throws -> Outputs {
        let sidecars = SidecarWriter(job: job, outputs: outputs, mosaics: mosaics, images: images, run: run)
        let files = try outputs.flatMap(\.files) + sidecars.write(into: folder)
        try phase.checkCancellation()
        let renamed = try folder.publish(removing: job.outputNames)
        var summary = JobSummary(
            of: job, run, tasks: mosaics.flatMap(\.facts), outputs: outputs, files: files)
        summary.output = folder.path
        summary.warnings += renamed.map {
            "renamed the existing file \($0) to \($1) in \(folder.path), because arbutus did not write it"
        }
        return (files, summary)
    }

    /// Finds the result of each task. A failed task gets a blob in which all pixels are nodata.
    private func results(of tasks: [Int], givenUp: [Int: String], remote: RemoteResults?) throws -> [Int:
        StoredTask]
    {
        var renderer: TaskRenderer?
        var results: [Int: StoredTask] = [:]
        for task in tasks {
            guard let reason = givenUp[task] else {
                results[task] = try StoredTask(stored: task, of: job, in: store)
                continue
            }
            let current = try renderer ?? TaskRenderer(plan: job.plan, cache: BlockCache(limit: 0))
            renderer = current
            let rendered = current.renderFailed(job.plan.tasks[task], for: [RasterError(reason)])
            let entry = try store.put(.random(), rendered.blob.bytes)
            placeholders.append(entry.key)
            results[task] = try StoredTask(entry, ofTask: task, of: job, in: store)
            results[task]?.facts.failures = [reason]
        }
        let absent = tasks.filter { results[$0] == nil }
        let found = try remote?.directories(of: absent, of: job) ?? [:]
        guard found.count == absent.count else {
            throw MissingBlobs(tasks: absent.filter { found[$0] == nil }.sorted())
        }
        return results.merging(found) { local, _ in local }
    }
}
