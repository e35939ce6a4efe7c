import Blobs
import Cluster
public import Engine
import Foundation
import NodeDisk
public import NodeState
import NodeWork
import Threads
import Transfers
import Wire

/// Reads the output files of finished jobs. A node without a replica relays them without storing them.
public struct JobOutputs: Sendable {
    let id: NodeID
    let loop: NodeLoop
    let resources: NodeResources
    let caches: QueryCaches
    let scrubber: Scrubber
    let peerQueries: PeerQuestions

    private var outputs: OutputStore { resources.outputs }
    private var peerOutputs: PeerOutputs { PeerOutputs(peers: resources.peers) }

    /// Lists the outputs of a finished job, whichever nodes store them.
    func all(of job: JobView) async throws -> [JobOutput] {
        let manifest = try await manifest(of: job)
        let partitions = manifest.partitions == nil ? [:] : await knownPartitions(of: job)
        return manifest.publicFiles.map { file in
            let replicas =
                manifest.partitions?[file.name].map { partitions[$0]?.outputReplicas ?? [] }
                ?? job.outputReplicas
            var output =
                readsHere(replicas)
                ? located(file)
                : JobOutput(name: file.name, bytes: file.bytes, digest: file.digest, path: nil)
            output.replicas = replicas
            return output
        }
    }

    /// Returns the summary of a finished job, or nil if release 0.5.0 or an earlier one assembled it.
    ///
    /// - Throws: an error when the job has no outputs, or no replica node answers.
    public func summary(of job: JobView) async throws -> JobSummary? {
        if let summary = try await manifest(of: job).decodedSummary() { return summary }
        // A replica that release 0.5.0 stored lacks the summary.
        guard let digest = job.outputs else { return nil }
        let replicas = Array(job.outputReplicas.filter { $0 != id }.reversed())
        return try await peerQueries.blocking { [self] in try peerOutputs.manifest(digest, from: replicas) }?
            .decodedSummary()
    }

    /// Returns whether all replica nodes of one of a finished job's partitions are away.
    public func lacksPartition(of job: JobView) async -> Bool {
        // If the list cannot be read, the download of the files will say why.
        (try? await partitions(of: job))?.contains { $0?.outputReplicas.isEmpty != false } ?? false
    }

    /// Returns the partitions that a job's manifest names, in their order, with nil for an unknown one.
    /// Returns nil for a job in one piece.
    func partitions(of job: JobView) async throws -> [JobView?]? {
        guard let digest = job.outputs, case let known = await knownPartitions(of: job), !known.isEmpty else {
            return nil
        }
        if let list = caches.partitionLists[digest] { return list.map { known[$0] } }
        guard let bytes = try await small(OutputManifest.partitionList, of: job) else { return nil }
        let list = try JSONDecoder().decode([String].self, from: Data(bytes))
        caches.partitionLists[digest] = list
        return list.map { known[$0] }
    }

    /// Returns the partitions in the job table by the digest of their outputs. Partitions with equal keys
    /// have the same public files, so the one with the most replicas serves for all.
    private func knownPartitions(of job: JobView) async -> [String: JobView] {
        await loop.readState { node in
            guard let jobs = node.jobs else { return [:] }
            let views = jobs.jobTable.children(.partition, of: job.id).map { JobView($0.seen(in: jobs.view)) }
            func better(_ one: JobView, _ other: JobView) -> JobView {
                one.outputReplicas.count < other.outputReplicas.count ? other : one
            }
            let best = Dictionary(views.map { ($0.header.origin?.key, $0) }, uniquingKeysWith: better)
            return Dictionary(
                views.compactMap { view in
                    view.outputs.map { ("\($0.hash)", better(view, best[view.header.origin?.key] ?? view)) }
                },
                uniquingKeysWith: better)
        }
    }

    /// Returns whether to look for a job's files on this node. A bad disk is read only if no other has them.
    private func readsHere(_ replicas: [NodeID]) -> Bool {
        resources.disks.disks.mosaics.keepsData || replicas.contains(id)
    }

    private func manifest(of job: JobView) async throws -> OutputManifest {
        guard let digest = job.outputs else { throw RuntimeError(job.lackOfOutputs) }
        if readsHere(job.outputReplicas) {
            if let whole = outputs.manifest(digest.hash) { return whole }
            if job.outputReplicas.contains(id) { _ = scrubber.status(of: job.id) }
            // The intact files of a damaged replica are still served, even if there is no other replica.
            if let listed = outputs.uncheckedManifest(digest.hash) { return listed }
        }
        let replicas = job.outputReplicas.filter { $0 != id }
        let manifest = try await peerQueries.blocking { [self] in
            try peerOutputs.manifest(digest, from: replicas)
        }
        guard let manifest else {
            throw RuntimeError(
                "no node with the outputs of job \(job.id) can be reached; start one of them, or resume "
                    + "the job")
        }
        return manifest
    }

    /// The outputs that are on this node's disk.
    func local(of job: JobView) -> [JobOutput] {
        let manifest = job.outputs.flatMap { outputs.manifest($0.hash) }
        return (manifest?.storedFiles ?? []).map(located)
    }

    /// Describes an output file, with its local path if this node has the complete file.
    private func located(_ file: WrittenFile) -> JobOutput {
        var info = stat()
        let path = ContentHash(hexadecimal: file.digest).map { outputs.path(of: $0) }
        let isHere = path.map { stat($0, &info) == 0 && info.st_size == off_t(file.bytes) } ?? false
        return JobOutput(name: file.name, bytes: file.bytes, digest: file.digest, path: isHere ? path : nil)
    }

    /// Returns a verified byte range of an output, from this node or from the other replica nodes.
    ///
    /// - Parameter range: a range within the file, of a few megabytes at most because it is held in memory.
    /// - Throws: `BulkFailure` or `RuntimeError` when no replica node gives them.
    public func bytes(_ range: Range<Int>, of file: JobOutput, of job: JobView) async throws -> [UInt8] {
        do {
            return try await peerQueries.blocking { [self] in try read(range, of: file) }
        } catch is DamagedOutput {
            throw RuntimeError(
                "no reachable node has an intact \(file.name) of job \(job.id); run arbutus verify \(job.id)"
            )
        }
    }

    /// Does the same on the calling thread.
    func read(_ range: Range<Int>, of file: JobOutput) throws -> [UInt8] {
        guard let hash = ContentHash(hexadecimal: file.digest) else {
            throw RuntimeError("output \(file.name) has no checksum")
        }
        return try [UInt8](unsafeUninitializedCapacity: range.count) { memory, count in
            try peerOutputs.read(
                into: .init(start: memory.baseAddress, count: range.count), at: range.lowerBound, of: hash,
                in: readsHere(file.replicas) ? outputs : nil, replicas: file.replicas.filter { $0 != id })
            count = range.count
        }
    }

    /// A small output of a finished job, from here or from a replica node.
    func small(_ name: String, of job: JobView) async throws -> [UInt8]? {
        guard let digest = job.outputs else { return nil }
        let replicas = job.outputReplicas.filter { $0 != id }
        let local = readsHere(job.outputReplicas) ? outputs : nil
        return try await peerQueries.blocking { [self] in
            try peerOutputs.smallOutput(name, digest, local, replicas) { _ = scrubber.status(of: job.id) }
        }
    }
}
