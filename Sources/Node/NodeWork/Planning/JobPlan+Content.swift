import Blobs
import Cluster
import Engine
import NodeState
import Plans
import Requests

extension JobPlan {
    /// Reduces a full plan to what the cluster protocol needs for scheduling.
    ///
    /// - Parameters:
    ///   - digest: the digest of the encoded plan.
    ///   - size: the size of the encoded plan in bytes.
    ///   - sceneGroups: the groups of input files, with the nodes that can read them.
    init(
        _ content: JobContent, _ job: RenderPlan, digest: Digest, size: Int = 0,
        sceneGroups: [InputLocality.SceneGroup]
    ) {
        let estimates = content.estimates(of: job)
        let shared = job.memoryNeed.minimum - job.memoryNeed.worker + JobContent.decodingMemory(bytes: size)
        let groups = sceneGroups.enumerated().map { number, group in
            InputGroup(
                provider: NodeID(short: group.provider), readers: group.readers.map(NodeID.init(short:)),
                bytes: estimates.map { $0.bytesByGroup[number] ?? 0 })
        }
        let tasks = zip(job.keys, estimates).map { key, estimate in
            PlannedTask(
                key: Digest(key), cost: estimate.cost, inputBytes: estimate.inputBytes,
                resultBytes: estimate.resultBytes, memory: min(estimate.memory, 1 << 42) + shared)
        }
        self.init(
            digest: digest, fingerprint: Digest(of: Array(content.fingerprint.utf8)), tasks: tasks,
            inputs: groups,
            allowsHoles: content.request.allowsGaps,
            sheets: (content.cut?.sheets ?? []).compactMap { sheet in
                let readers =
                    sheet.group.flatMap { groups.indices.contains($0) ? groups[$0].readers : nil } ?? []
                return Digest(hexadecimal: sheet.key).map {
                    PlannedSheet(number: sheet.number, key: $0, readers: readers)
                }
            })
        sharedBlocks = SharedBlocks(
            content.downloads.map {
                SharedBlocks.Part(tasks: TaskSet($0.tasks.map(TaskID.init)), bytes: $0.bytes)
            }, taskCount: tasks.count)
        readsSheets = job.plan.readsSheets
        sharedMemory = shared
        assemblyMemory = shared + job.memoryNeed.worker
        if case .function(let function) = job.plan.computation, !job.plan.readsSheets {
            python = function.environment
        }
        partitions = OutputPartition.all(of: job).map {
            PlannedPartition(tasks: TaskSet($0.tasks(in: job.plan).map(TaskID.init)), bytes: $0.bytes)
        }
        if let need = content.cut?.need {
            sheetNeed = AssemblyNeed(memory: need.memory, diskBytes: need.diskBytes)
        }
    }
}
