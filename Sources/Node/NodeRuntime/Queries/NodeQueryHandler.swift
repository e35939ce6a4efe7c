import API
import Cluster
import Foundation
import Logging
import NodeScenes
import NodeState
import NodeWork
import Transfers
import Wire

/// Answers queries about jobs and about this node, from peers and from the local HTTP API. Calls may block,
/// so they must not run on an event loop.
final class NodeQueryHandler: Sendable {
    let live: LiveJobs
    let histories: JobHistories
    let images: MosaicImages
    let members = Listeners<MemberUpdate>()
    let scenes: ClusterScenes
    /// Copies outputs to object storage, if any is configured.
    let copies: OutputUploader?
    /// The node's optional extension, such as the data share.
    let nodeExtension: (any NodeExtension)?
    private let services: ClusterServices
    private let planning: PlanningService
    private let functions: NodeFunctions?
    private let resultHasher: ResultHasher
    private let facts: @Sendable () -> NodeFacts?
    private let status: @Sendable (StateChange) -> StateChange.Status

    init(
        live: LiveJobs, histories: JobHistories, images: MosaicImages,
        services: ClusterServices, scenes: ClusterScenes, planning: PlanningService,
        functions: NodeFunctions?, resultHasher: ResultHasher, copies: OutputUploader?,
        nodeExtension: (any NodeExtension)?,
        status: @escaping @Sendable (StateChange) -> StateChange.Status,
        facts: @escaping @Sendable () -> NodeFacts?
    ) {
        self.status = status
        self.functions = functions
        self.resultHasher = resultHasher
        self.live = live
        self.histories = histories
        self.images = images
        self.services = services
        self.scenes = scenes
        self.planning = planning
        self.copies = copies
        self.nodeExtension = nodeExtension
        self.facts = facts
    }

    /// Returns the encoded answer, or nil if this node does not have the information.
    func answer(_ question: PeerQuestion) throws -> [UInt8]? {
        switch question {
        case .events(let job, let term, let number):
            return try live.events(of: job, after: LiveEventID(term: term, number: number)).map(
                PeerJSON.encode)
        case .tasks(let job):
            return try live.trace(of: job).map { try PeerJSON.encode(TaskStates($0.trace, $0.last)) }
        case .tile(let job, let index, let tile, let colours):
            return try images.tile(tile, index: index, colours, of: job)
        case .values(let job, let index, let box):
            return try images.histogram(in: box, index: index, of: job).map(PeerJSON.encode)
        case .point(let job, let longitude, let latitude):
            return try images.point(longitude: longitude, latitude: latitude, of: job).map(PeerJSON.encode)
        case .node: return try facts().map(PeerJSON.encode)
        case .service(let question): return try PeerJSON.encode(services.answer(question))
        case .planning(let question): return try PeerJSON.encode(planning.answer(question))
        case .function(let question):
            return try functions?.answer(PeerJSON.decode(FunctionQuestion.self, from: question)).bytes()
        case .hashStep(let step): return try resultHasher.answer(step)
        case .stored(let change):
            return try PeerJSON.encode(status(PeerJSON.decode(StateChange.self, from: change)))
        case .scenes(let number): return try PeerJSON.encode(scenes.localList(after: number))
        case .copy(let job): return try copies?.status(of: job).map(PeerJSON.encode)
        case .entries(let question): return try nodeExtension?.answer(question)
        case .history(let job, let given): return try histories.answer(job, given: given)
        }
    }

    /// Updates the histories and the live progress from a protocol action.
    func note(_ action: JobAction) {
        histories.note(action)
        switch action {
        case .progress(let report): live.record(report)
        case .changed(let header), .erase(let header): live.changed(header)
        default: break
        }
    }

    /// Publishes a membership change to the jobs' event streams and to the subscribers of the member list.
    func memberChanged(_ change: MemberChange) {
        let news = MemberUpdate(
            node: "\(change.id)", state: "\(change.status)", epoch: change.version.epoch)
        live.memberChanged(news)
        histories.record(news)
        members.publish(news)
    }
}
