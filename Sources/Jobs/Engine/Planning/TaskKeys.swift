import Blobs
import Plans

/// Computes the cache keys of a plan's tasks. A key is a hash of everything that determines the result.
final class TaskKeys: Sendable {
    private let graph: PlanGraph
    private let engine: String
    /// The plan of each zone whose pixels are rendered from scenes.
    private let zones: [MosaicPlan]
    /// The fields of each zone. It is empty if the job makes no tables.
    private let fields: [FieldDigests]
    /// The job's plan and the input of its function, if it has a function.
    private let function: (plan: MosaicPlan, input: FunctionInput)?

    init(of job: MosaicPlan, fingerprint: String) {
        function = FunctionInput(of: job).map { (job, $0) }
        fields = FieldDigests.all(of: job)
        let plan = function?.input.plan ?? job
        var described = plan
        described.rules.clip = plan.rules.clip.map { ContentHash(of: Array($0.utf8)).description }
        graph = PlanGraph(plan)
        engine = String(EngineFingerprint.pixels(of: fingerprint))
        zones = described.zonePlans
    }

    func key(of task: MosaicTask) -> ContentHash {
        guard let (plan, input) = function else {
            var bytes = description(ofRendered: task)
            appendFields(of: task, to: &bytes)
            return key(of: bytes)
        }
        let chunk = input.chunks[task.number]
        var bytes = plan.description(of: task, chunk)
        for step in chunk.steps {
            bytes.append(step.map { "\(key(of: description(ofRendered: input.plan.tasks[$0])))" } ?? "")
        }
        appendFields(of: task, to: &bytes)
        bytes.append(zones[0].rules.clip)
        return key(of: bytes)
    }

    /// Describes a task that is rendered from scenes.
    private func description(ofRendered task: MosaicTask) -> CanonicalBytes {
        zones[task.zone ?? 0].description(of: task, in: graph)
    }

    private func appendFields(of task: MosaicTask, to bytes: inout CanonicalBytes) {
        if !fields.isEmpty { bytes.append(fields[task.zone ?? 0].text(in: task.window)) }
    }

    private func key(of description: consuming CanonicalBytes) -> ContentHash {
        description.append(engine)
        return ContentHash(of: description.bytes)
    }
}
