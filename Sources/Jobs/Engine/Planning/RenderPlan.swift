public import Blobs
public import Formats
public import Plans
public import Requests
import Threads

/// A job that is ready to run: the request, its plan, and the key under which each task's result is cached.
public final class RenderPlan: Sendable {
    public let request: MosaicRequest
    public let plan: MosaicPlan
    /// The cache keys in task order.
    public let keys: [ContentHash]
    /// The text of the `EngineFingerprint` of the engine that runs the tasks.
    let fingerprint: String
    /// Opens the plan's input files. It does not affect the keys.
    public let sources: any SourceOpener
    private let need: Lazy<MemoryNeed>
    /// Recomputes keys for verification, if `keys` came from another node.
    private let verifier: Lazy<TaskKeys>?

    /// - Parameters:
    ///   - fingerprint: identifies the engine that will run the tasks, and is part of their keys.
    ///   - sources: opens the input files where planning found them.
    public convenience init(
        request: MosaicRequest, plan: MosaicPlan, fingerprint: String,
        sources: any SourceOpener = SourceLocations()
    ) {
        self.init(
            request, plan, fingerprint, sources,
            keys: plan.tasks.map(TaskKeys(of: plan, fingerprint: fingerprint).key))
    }

    /// Takes the keys of another node. Each is verified before its task is rendered.
    convenience init(
        request: MosaicRequest, plan: MosaicPlan, fingerprint: String, sources: any SourceOpener,
        givenKeys: [ContentHash]
    ) {
        let verifier = Lazy { TaskKeys(of: plan, fingerprint: fingerprint) }
        self.init(request, plan, fingerprint, sources, keys: givenKeys, verifier: verifier)
    }

    private init(
        _ request: MosaicRequest, _ plan: MosaicPlan, _ fingerprint: String, _ sources: any SourceOpener,
        keys: [ContentHash], verifier: Lazy<TaskKeys>? = nil
    ) {
        self.verifier = verifier
        self.request = request
        self.plan = plan
        self.fingerprint = fingerprint
        self.sources = sources
        self.keys = keys
        need = Lazy { MemoryNeed(plan, png: request.png) }
    }

    /// The job's estimated memory requirements.
    public var memoryNeed: MemoryNeed { need.value }

    /// - Throws: `EngineError` if a task's result would be stored under the key of other pixels.
    func verifyKey(ofTask number: Int) throws {
        guard let verifier, verifier.value.key(of: plan.tasks[number]) != keys[number] else { return }
        throw EngineError(
            "the inputs or settings of task \(number) differ from those that were planned; submit the job "
                + "again")
    }

    /// A hash that identifies the job. Equal requests over equal scenes have equal hashes.
    public var identity: ContentHash {
        let periods = plan.periods.flatMap { Array($0.name.utf8) }
        return ContentHash(of: keys.flatMap(\.bytes) + periods)
    }

    /// The mosaic of one period as a job of its own (`MosaicPlan.mosaic`), and the numbers that its tasks
    /// have in this job.
    public func mosaic(_ number: Int) -> (job: RenderPlan, tasks: [Int]) {
        guard plan.isSeries else { return (self, Array(keys.indices)) }
        let (part, tasks) = plan.mosaic(number)
        return (RenderPlan(request, part, fingerprint, sources, keys: tasks.map { keys[$0] }), tasks)
    }
}
