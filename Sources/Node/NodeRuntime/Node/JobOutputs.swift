import Blobs
import Cluster
public import Engine
import Foundation
import Synchronization
import Wire

/// The files of finished jobs. A node without a copy passes on what a holder has, and keeps nothing of it.
public struct JobOutputs: Sendable {
    let id: NodeID
    let loop: NodeLoop
    let shell: JobShell
    let outputs: OutputStore
    let scrubber: Scrubber
    let questions: PeerQuestions

    /// The outputs of a finished job, wherever they are.
    func all(of job: JobView) async throws -> [JobOutput] {
        let manifest = try await manifest(of: job)
        let partitions = manifest.partitions == nil ? [:] : await knownPartitions(of: job)
        return manifest.publicFiles.map { file in
            var output = located(file)
            output.holders =
                manifest.partitions?[file.name].map { partitions[$0]?.holders ?? [] } ?? job.holders
            return output
        }
    }

    /// Returns what a finished job came to, or nil if release 0.5.0 or an earlier one assembled it.
    ///
    /// - Throws: a sentence when the job has no outputs, or no holder answers.
    public func summary(of job: JobView) async throws -> JobSummary? {
        if let summary = try await manifest(of: job).decodedSummary() { return summary }
        // A holder of release 0.5.0 drops the summary from its replica.
        guard let digest = job.outputs else { return nil }
        let holders = Array(job.holders.filter { $0 != id }.reversed())
        return try await questions.blocking { [shell] in try shell.manifest(digest, from: holders) }?
            .decodedSummary()
    }

    /// Returns whether all holders of one of a finished job's partitions are away.
    public func lacksPartition(of job: JobView) async -> Bool {
        // If the list cannot be read, the download of the files will say why.
        (try? await partitions(of: job))?.contains { $0?.holders.isEmpty != false } ?? false
    }

    /// Returns the partitions that a job's manifest names, in their order, with nil for an unknown one.
    /// Returns nil for a job in one piece.
    func partitions(of job: JobView) async throws -> [JobView?]? {
        guard let digest = job.outputs, case let known = await knownPartitions(of: job), !known.isEmpty else {
            return nil
        }
        if let list = shell.partitionLists.withLock({ $0[digest] }) { return list.map { known[$0] } }
        guard let bytes = try await small(OutputManifest.partitionList, of: job) else { return nil }
        let list = try JSONDecoder().decode([String].self, from: Data(bytes))
        shell.partitionLists.withLock { lists in
            if lists.count >= 256 { lists = [:] }
            lists[digest] = list
        }
        return list.map { known[$0] }
    }

    /// Returns the partitions in the book by the digest of their outputs.
    private func knownPartitions(of job: JobView) async -> [String: JobView] {
        await loop.look { node in
            guard let jobs = node.jobs else { return [:] }
            let views = jobs.book.partitions(of: job.id).map { JobView($0.seen(in: jobs.view)) }
            return Dictionary(views.compactMap { view in view.outputs.map { ("\($0.hash)", view) } }) {
                $0.holders.count < $1.holders.count ? $1 : $0
            }
        }
    }

    private func manifest(of job: JobView) async throws -> OutputManifest {
        guard let digest = job.outputs else { throw RuntimeError(job.lackOfOutputs) }
        if let whole = outputs.manifest(digest.hash) { return whole }
        if job.holders.contains(id) { _ = scrubber.status(of: job.id) }
        // What is whole of a damaged copy is still given, also where no other node has one.
        if let listed = outputs.listed(digest.hash) { return listed }
        let holders = job.holders.filter { $0 != id }
        let manifest = try await questions.blocking { [shell] in try shell.manifest(digest, from: holders) }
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
        return (manifest?.ownFiles ?? []).map(located)
    }

    /// A file with its path, if it is on this node's disk in its whole length.
    private func located(_ file: WrittenFile) -> JobOutput {
        var facts = stat()
        let path = ContentHash(hexadecimal: file.digest).map { outputs.path(of: $0) }
        let isHere = path.map { stat($0, &facts) == 0 && facts.st_size == off_t(file.bytes) } ?? false
        return JobOutput(name: file.name, bytes: file.bytes, digest: file.digest, path: isHere ? path : nil)
    }

    /// Some bytes of an output that other nodes have.
    ///
    /// - Parameter range: within the file; a few megabytes, since they are held in memory.
    /// - Throws: `BulkFailure` when no holder gives them.
    public func bytes(_ range: Range<Int>, of file: JobOutput, of job: JobView) async throws -> [UInt8] {
        let holders = file.holders.filter { $0 != id }
        guard let hash = ContentHash(hexadecimal: file.digest), !holders.isEmpty else {
            throw RuntimeError(
                "no node that answers has a whole \(file.name) of job \(job.id); run arbutus verify \(job.id)"
            )
        }
        return try await questions.blocking { [shell] in
            try shell.parts.peers.bytes(range, of: .output(Digest(hash)), from: holders)
        }
    }

    /// A small output of a finished job, from here or from a holder.
    func small(_ name: String, of job: JobView) async throws -> [UInt8]? {
        guard let digest = job.outputs else { return nil }
        let holders = job.holders.filter { $0 != id }
        return try await questions.blocking { [shell, outputs, scrubber] in
            try shell.smallOutput(name, digest, outputs, holders) { _ = scrubber.status(of: job.id) }
        }
    }
}
