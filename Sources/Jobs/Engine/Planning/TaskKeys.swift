import Blobs
import Mosaic

/// Computes the keys of a plan's tasks.
struct TaskKeys: Sendable {
    private let graph: PlanGraph
    private let engine: String
    private let zones: [(plan: MosaicPlan, fields: FieldDigests?)]

    init(of plan: MosaicPlan, fingerprint: String) {
        var described = plan
        described.rules.clip = plan.rules.clip.map { ContentHash(of: Array($0.utf8)).description }
        graph = PlanGraph(plan)
        engine = String(EngineFingerprint.pixels(of: fingerprint))
        zones = described.zonePlans.map { (plan: $0, fields: $0.fields.map(FieldDigests.init)) }
    }

    func key(of task: MosaicTask) -> ContentHash {
        let (described, fields) = zones[task.zone ?? 0]
        var bytes = described.description(of: task, in: graph)
        if let fields { bytes.append(fields.text(in: task.window)) }
        bytes.append(engine)
        return ContentHash(of: bytes.bytes)
    }
}
