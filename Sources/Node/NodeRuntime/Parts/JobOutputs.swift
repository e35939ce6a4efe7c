import Blobs
import Cluster
import Engine
import Foundation
import Wire

/// The files of finished jobs. A node without a copy passes on what a holder has, and keeps nothing of it.
public struct JobOutputs: Sendable {
    let id: NodeID
    let shell: JobShell
    let outputs: OutputStore
    let scrubber: Scrubber
    let questions: PeerQuestions

    /// The outputs of a finished job, wherever they are.
    func all(of job: JobView) async throws -> [JobOutput] {
        guard let digest = job.outputs else { throw RuntimeError(job.lackOfOutputs) }
        let here = local(of: job)
        guard here.isEmpty else { return here }
        if job.holders.contains(id) { _ = scrubber.status(of: job.id) }
        let holders = job.holders.filter { $0 != id }
        // What is whole of a damaged copy is still given, also where no other node has one.
        if let listed = outputs.listed(digest.hash) { return listed.files.map(located) }
        let manifest = try await questions.blocking { [shell] in try shell.manifest(digest, from: holders) }
        guard let manifest else {
            throw RuntimeError(
                "no node with the outputs of job \(job.id) can be reached; start one of them, or resume "
                    + "the job")
        }
        return manifest.files.map { JobOutput(name: $0.name, bytes: $0.bytes, digest: $0.digest, path: nil) }
    }

    /// The outputs that are on this node's disk.
    func local(of job: JobView) -> [JobOutput] {
        let manifest = job.outputs.flatMap { outputs.manifest($0.hash) }
        return (manifest?.files ?? []).map(located)
    }

    /// A file with its path, if it is on this node's disk in its whole length.
    private func located(_ file: JobAssembler.File) -> JobOutput {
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
        let holders = job.holders.filter { $0 != id }
        guard let hash = ContentHash(hexadecimal: file.digest), !holders.isEmpty else {
            throw RuntimeError(
                "no node that answers has a whole \(file.name) of job \(job.id); run arbutus verify \(job.id)"
            )
        }
        return try await questions.blocking { [shell] in
            var bytes: [UInt8] = []
            bytes.reserveCapacity(range.count)
            try shell.parts.peers.copy(
                .part(of: .output(Digest(hash)), from: range.lowerBound, count: range.count), from: holders,
                limit: range.upperBound
            ) { bytes.append(contentsOf: $0) }
            return bytes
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
