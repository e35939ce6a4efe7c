import Blobs
import Engine
import Platform
import Threads

/// Describes an assembly: writing the output files of a job, or of a partition (a group of its files), from
/// task results. It is `Codable` so that a child process can do the work.
struct AssemblyWork: Codable {
    enum Kind: Codable {
        /// Joins the partitions in `records`, or writes all files from task results if there are none.
        case outputs(records: [PartitionRecord], failures: [Int: String], RunFacts)
        case partition(index: Int, givenUp: [Int])
    }

    struct Written: Codable {
        let files: [WrittenFile]
        /// The job's summary, which is nil for a partition.
        var summary: JobSummary?
    }

    let kind: Kind
    let folder: String
    let limits: MachineLimits

    /// - Parameters:
    ///   - hasher: hashes the blocks of large files on other nodes.
    ///   - read: reads the results that other nodes hold.
    func run(
        _ job: RenderPlan, store: BlobStore, stop: @escaping @Sendable () -> Bool,
        hasher: RemoteResults.Hasher? = nil, read: @escaping RemoteResults.Read
    ) throws -> Written {
        // Half of the memory is left to other jobs.
        let workerMemory = MemoryNeed.forWorkers(within: limits)
        let limits = MachineLimits(
            threads: max(1, min(limits.threads, workerMemory / 2 / job.memoryNeed.worker)),
            memory: limits.memory)
        func assembler(reserving more: Int, bypassingCache: Bool) throws -> JobAssembler {
            try MemoryAccount.reserve(
                min(MemoryBudget.shared.capacity, job.memoryNeed.assembly(threads: limits.threads) + more),
                for: "writing the files")
            return try JobAssembler(
                job: job, store: store, limits: limits, into: folder, bypassingCache: bypassingCache,
                keepingChecksums: true,
                stop: stop)
        }
        switch kind {
        case .outputs(let records, let failures, let facts):
            let assembler = try assembler(reserving: 0, bypassingCache: false)
            TaskHold.wait(in: "assembly")
            let (files, summary) =
                try records.isEmpty
                ? assembler.assemble(givenUp: failures, facts)
                : assembler.join(records, givenUp: failures, facts)
            return Written(files: files, summary: summary)
        case .partition(let index, let givenUp):
            let partition = OutputPartition.all(of: job)[index]
            // Limit the read-ahead for a small file, which would otherwise allocate new memory instead of
            // reusing buffers.
            let remote = RemoteResults(
                memory: min(workerMemory / 4 / limits.threads, partition.bytes / 6), hasher: hasher,
                read: read)
            let assembler = try assembler(
                reserving: limits.threads * remote.maxBytesAhead, bypassingCache: true)
            TaskHold.wait(in: "partition")
            return Written(
                files: try assembler.assemble(partition, givenUp: givenUp, remote: remote))
        }
    }
}
