import Blobs
import Engine
import Threads

/// Describes the writing of a job's files or of a partition's, which the node or its child process does.
struct AssemblyWork: Codable {
    enum Kind: Codable {
        /// Without records, all files are made from the results in the store.
        case outputs(records: [PartitionRecord], failures: [Int: String], RunFacts)
        case partition(index: Int, givenUp: [Int])
    }

    struct Written: Codable {
        let files: [WrittenFile]
        /// A partition has none.
        var summary: JobSummary?
    }

    let kind: Kind
    let folder: String
    let limits: MachineLimits

    /// - Parameters:
    ///   - source: returns a number for the node that holds a task's result.
    ///   - read: reads the results that other nodes hold.
    func run(
        _ job: RenderPlan, store: BlobStore, stop: @escaping @Sendable () -> Bool,
        source: @escaping @Sendable (Int) -> Int, read: @escaping RemoteResults.Read
    ) throws -> Written {
        // Half of the memory is left to other jobs.
        let room = MemoryNeed.forWorkers(within: limits)
        let limits = MachineLimits(
            threads: max(1, min(limits.threads, room / 2 / job.memoryNeed.worker)), memory: limits.memory)
        func assembler(reserving more: Int, bypassingCache: Bool) throws -> JobAssembler {
            try MemoryAccount.reserve(
                min(MemoryBudget.shared.capacity, job.memoryNeed.assembly(threads: limits.threads) + more),
                for: "writing the files")
            return try JobAssembler(
                job: job, store: store, limits: limits, into: folder, bypassingCache: bypassingCache,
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
            // Reading a small file ahead all at once would only touch new memory instead of reusing buffers.
            let remote = RemoteResults(
                memory: min(room / 4 / limits.threads, partition.bytes / 6), source: source, read: read)
            let assembler = try assembler(
                reserving: limits.threads * remote.maxBytesAhead, bypassingCache: true)
            TaskHold.wait(in: "partition")
            return Written(
                files: try assembler.assemble(partition, givenUp: givenUp, remote: remote))
        }
    }
}
