import Basics
import Blobs
import Cluster
import Engine
import Foundation
import NodeState
import Plans
import Requests

/// The next stage of a job whose plan lacks only area statistics (ChildJobs.md, Stages).
struct PendingStage: Sendable {
    let planned: PlannedStage
    /// The encoded plan and request of the stage.
    let contents: [[UInt8]]

    /// Returns nil if the plan has all its numbers.
    init?(of content: JobContent, _ job: JobID, _ run: RunID) throws {
        let numbers = content.plan.pendingStages
        guard let number = numbers.first, let last = numbers.last else { return nil }
        let stage = try content.stage(number)
        let plan = try (stage.plan.scenes.count < JobContent.minCompactScenes ? stage : stage.compacted())
            .bytes()
        var request = MosaicRequest()
        request.function = stage.request.function
        request.sheet = SheetPart(
            plan: "\(ContentHash(of: plan))", window: stage.plan.grid.window, side: stage.plan.taskEdge)
        let words = Digest(stage.job.identity).words
        contents = [plan, try request.jobContent()]
        planned = PlannedStage(
            ChildOrigin(parent: job, number: number, key: .stage(words.0, words.1), run: run),
            request: Digest(of: contents[1]), taskCount: stage.plan.tasks.count, last: last)
    }
}

extension JobContent {
    /// Adds the numbers of a complete stage.
    ///
    /// - Throws: `RasterError` if they cannot be read now; `RuntimeError` if some are missing.
    mutating func record(stage: JobHeader, _ resources: NodeResources, _ cluster: ClusterCalls) throws {
        let replicas = stage.outputReplicas.filter { $0 != resources.localID }
        guard let outputs = stage.state.outcome.outputs,
            let bytes = try? PeerOutputs(peers: resources.peers).smallOutput(
                StageResult.fileName, outputs, resources.outputs, replicas)
        else {
            cluster.requestReplicaCheck(stage.id)
            throw RasterError("cannot read the result of \(stage.title)", .unreachable)
        }
        record(try JSONDecoder().decode(AreaValues.Numbers.self, from: Data(bytes)))
        guard plan.pendingStages.first != stage.origin?.number else {
            throw RuntimeError("\(stage.title) lacks some area statistics; submit the job again")
        }
    }
}
