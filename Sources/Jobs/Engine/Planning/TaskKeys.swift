import Blobs
import Plans

/// Computes the cache keys of a plan's tasks. A key is a hash of everything that determines the result.
struct TaskKeys: Sendable {
    private let graph: PlanGraph
    private let engine: String
    private let zones: [(plan: MosaicPlan, fields: FieldDigests?)]

    /// The job's plan, the input of its function and the fields of each zone, if it has a function.
    private let function: (plan: MosaicPlan, input: FunctionInput, fields: [FieldDigests?])?

    init(of job: MosaicPlan, fingerprint: String) {
        function = FunctionInput(of: job).map {
            (job, $0, job.zonePlans.map { $0.fields.map(FieldDigests.init) })
        }
        let plan = function?.input.plan ?? job
        var described = plan
        described.rules.clip = plan.rules.clip.map { ContentHash(of: Array($0.utf8)).description }
        graph = PlanGraph(plan)
        engine = String(EngineFingerprint.pixels(of: fingerprint))
        zones = described.zonePlans.map {
            (plan: $0, fields: job.function == nil ? $0.fields.map(FieldDigests.init) : nil)
        }
    }

    func key(of task: MosaicTask) -> ContentHash {
        guard let (plan, input, fields) = function else { return key(ofRendered: task) }
        let chunk = input.chunks[task.number]
        var bytes = plan.description(of: task, chunk)
        for step in chunk.steps {
            bytes.append(step.map { "\(key(ofRendered: input.plan.tasks[$0]))" } ?? "")
        }
        if let fields = fields[task.zone ?? 0] { bytes.append(fields.text(in: task.window)) }
        bytes.append(zones[0].plan.rules.clip)
        bytes.append(engine)
        return ContentHash(of: bytes.bytes)
    }

    /// Returns the key of a task that is rendered from scenes.
    private func key(ofRendered task: MosaicTask) -> ContentHash {
        let (described, fields) = zones[task.zone ?? 0]
        var bytes = described.description(of: task, in: graph)
        if let fields { bytes.append(fields.text(in: task.window)) }
        bytes.append(engine)
        return ContentHash(of: bytes.bytes)
    }
}
