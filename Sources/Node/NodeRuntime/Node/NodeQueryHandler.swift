import API
import Cluster
import Engine
import Foundation
import Logging
import Mosaic
import Wire

/// Answers what other nodes, and the web API of this one, ask about jobs and about the node itself. Calls may
/// block: never on an event loop.
final class NodeAnswers: Sendable {
    let live: LiveJobs
    let histories: JobHistories
    let pictures: MosaicPictures
    let members = Listeners<MemberNews>()
    let scenes: ClusterScenes
    /// Outputs in object storage; nil: this node copies none.
    let copies: StoreCopies?
    /// What the node carries beside its jobs.
    let part: (any NodeExtension)?
    private let services: ClusterServices
    private let planning: PlanningService
    private let facts: @Sendable () -> NodeFacts?
    private let status: @Sendable (StateChange) -> StateChange.Status
    private let encoder: JSONEncoder

    init(
        live: LiveJobs, histories: JobHistories, pictures: MosaicPictures,
        services: ClusterServices, scenes: ClusterScenes, planning: PlanningService, copies: StoreCopies?,
        part: (any NodeExtension)?,
        status: @escaping @Sendable (StateChange) -> StateChange.Status,
        facts: @escaping @Sendable () -> NodeFacts?
    ) {
        self.status = status
        (self.live, self.histories, self.pictures) = (live, histories, pictures)
        (self.services, self.scenes, self.planning) = (services, scenes, planning)
        (self.copies, self.part, self.facts) = (copies, part, facts)
        encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    }

    /// The answer's bytes; nil when this node does not know.
    ///
    /// - Throws: a sentence when it should know and cannot tell.
    func answer(_ question: PeerQuestion) throws -> [UInt8]? {
        switch question {
        case .events(let job, let term, let number):
            return try live.events(of: job, after: LiveEventID(term: term, number: number)).map(json)
        case .tasks(let job): return try live.trace(of: job).map { try json(TaskStates($0.trace, $0.last)) }
        case .tile(let job, let index, let tile, let colours):
            return try pictures.tile(tile, index: index, colours, of: job)
        case .values(let job, let index, let box):
            return try pictures.histogram(in: box, index: index, of: job).map(json)
        case .point(let job, let longitude, let latitude):
            return try pictures.point(longitude: longitude, latitude: latitude, of: job).map(json)
        case .node: return try facts().map(json)
        case .service(let question): return try json(services.answer(question))
        case .planning(let question): return Array(try JSONEncoder.planning.encode(planning.answer(question)))
        case .stored(let change):
            return try json(status(JSONDecoder().decode(StateChange.self, from: Data(change))))
        case .scenes(let number): return try json(scenes.own(after: number))
        case .copy(let job): return try copies?.standing(of: job).map(json)
        case .entries(let question): return try part?.answer(question)
        case .history(let job, let given): return try histories.answer(job, given: given)
        }
    }

    /// The protocol asks something of this node, which may be news of a job.
    func note(_ action: JobAction) {
        histories.note(action)
        switch action {
        case .assemble(let job, _, let assembly):
            live.assembles(job, missing: assembly.missing, makers: assembly.makers)
        case .changed, .persist, .erase: live.wake()
        default: break
        }
    }

    /// Tells a change to the jobs' streams and to whoever watches the members.
    func memberChanged(_ change: MemberChange) {
        let news = MemberNews(
            node: "\(change.id)", state: "\(change.standing)", epoch: change.version.epoch)
        live.memberChanged(news)
        histories.heard(news)
        members.tell(news)
    }

    private func json(_ value: some Encodable) throws -> [UInt8] { Array(try encoder.encode(value)) }
}
