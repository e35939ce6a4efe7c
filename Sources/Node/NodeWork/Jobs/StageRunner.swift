import Basics
import Blobs
import Cluster
import Engine
import Foundation
import NodeState
import Plans
import Requests

/// Takes a planned job through the stages that measure its area statistics. Each is a child job, and no
/// thread waits for it (Jobs.md, Stages).
struct StageRunner: Sendable {
    private struct Stage: Sendable {
        let origin: ChildOrigin
        let plan: [UInt8]
        let request: [UInt8]
        let taskCount: Int
        /// The id under which this node has stored the plan and the request.
        var storedAs: JobID?
    }

    let resources: NodeResources
    let contents: JobContents
    let cluster: ClusterCalls
    let post: @Sendable (JobEvent) -> Void
    /// The job's plan, with the numbers that are known so far.
    private(set) var content: JobContent
    private var current: Stage?

    init(
        _ content: JobContent, resources: NodeResources, contents: JobContents, cluster: ClusterCalls,
        post: @escaping @Sendable (JobEvent) -> Void
    ) {
        self.content = content
        self.resources = resources
        self.contents = contents
        self.cluster = cluster
        self.post = post
    }

    /// Starts the next stage or collects its numbers. Returns what the job waits for, or nil after the last
    /// stage.
    ///
    /// - Throws: `RuntimeError` if a stage has failed; `RasterError` if its result cannot be read now.
    mutating func advance(_ job: JobID, _ run: RunID) throws -> JobReason? {
        while let number = content.plan.pendingStages.first {
            let stage = try current ?? prepare(number, of: job, run)
            current = stage
            switch cluster.stage(stage.origin, Digest(of: stage.request)) {
            case nil: return progress(of: stage, done: nil)
            case .missing(let id)?:
                if stage.storedAs != id {
                    for bytes in [stage.plan, stage.request] { _ = try contents.keep(bytes, of: id) }
                    current?.storedAs = id
                }
                post(
                    .sheetPrepared(
                        id, stage.origin, title: "stage \(number) of job \(job)",
                        request: Digest(of: stage.request)))
                return progress(of: stage, done: 0)
            case .running(let header, let done)?:
                if header.reason.blocksWork { return header.reason }
                guard header.termState.phase != .waitingForInput else {
                    return JobReason(
                        "waiting for an input of the area statistics, which cannot be reached",
                        code: .waitingToRetry)
                }
                return progress(of: stage, done: done)
            case .failed(let reason)?:
                throw RuntimeError("cannot measure the area statistics, which need every pixel: \(reason)")
            case .complete(let header)?:
                content.record(try numbers(of: header))
                current = nil
                guard content.plan.pendingStages.first != number else {
                    throw RuntimeError("\(header.title) lacks some area statistics; submit the job again")
                }
            }
        }
        return nil
    }

    private func prepare(_ number: Int, of job: JobID, _ run: RunID) throws -> Stage {
        let stage = try content.stage(number)
        let plan = try (stage.plan.scenes.count < JobContent.minCompactScenes ? stage : stage.compacted())
            .bytes()
        var request = MosaicRequest()
        request.function = stage.request.function
        request.sheet = SheetPart(
            plan: "\(ContentHash(of: plan))", window: stage.plan.grid.window, side: stage.plan.taskEdge)
        let words = Digest(stage.job.identity).words
        return Stage(
            origin: ChildOrigin(parent: job, number: number, key: .stage(words.0, words.1), run: run),
            plan: plan, request: try request.jobContent(), taskCount: stage.plan.tasks.count)
    }

    private func progress(of stage: Stage, done: Int?) -> JobReason {
        let last = content.plan.pendingStages.last ?? 1
        let text = "measuring the area" + (last > 1 ? " (stage \(stage.origin.number) of \(last))" : "")
        return JobReason(
            text + (done.map { ": \($0) of \(stage.taskCount) tasks" } ?? ""), code: .measuringArea,
            tally: done.map { JobReason.Tally($0, of: stage.taskCount) })
    }

    private func numbers(of stage: JobHeader) throws -> AreaValues.Numbers {
        let replicas = stage.outputReplicas.filter { $0 != resources.localID }
        guard let outputs = stage.state.outcome.outputs,
            let bytes = try? PeerOutputs(peers: resources.peers).smallOutput(
                StageResult.fileName, outputs, resources.outputs, replicas)
        else {
            cluster.requestReplicaCheck(stage.id)
            throw RasterError("cannot read the result of \(stage.title)", .unreachable)
        }
        return try JSONDecoder().decode(AreaValues.Numbers.self, from: Data(bytes))
    }
}
