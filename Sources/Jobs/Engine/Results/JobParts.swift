import Basics
import Blobs
public import Plans
import Requests

// Splits a job into parts, groups of outputs that can be rendered and cached independently.

extension RenderPlan {
    /// One job for each group of outputs that shares no input file with the others, so that a local run can
    /// reuse an output that an earlier job cached. A job is not split if its outputs share bands, a scene
    /// selection, a function or a provenance raster.
    public var parts: [RenderPlan] {
        let groups = layerGroups
        guard groups.count > 1 else { return [self] }
        return groups.map { layers in
            var part = plan
            part.layers = layers
            return with(part)
        }
    }

    /// Returns the job with another plan for the same request and sources.
    public func with(_ plan: MosaicPlan) -> RenderPlan {
        RenderPlan(request: request, plan: plan, fingerprint: fingerprint, sources: sources)
    }

    /// The outputs of each of the `parts`.
    var layerGroups: [[OutputLayer]] {
        guard !plan.rules.provenance, plan.rules.areas?.by == nil, !plan.hasFunction else {
            return [plan.layers]
        }
        var groups: [(layers: [OutputLayer], files: Set<String>)] = []
        let choices = plan.choices
        for (layer, sources) in zip(plan.layers, choices.outputs) {
            let bands = Set(sources.flatMap { choices.all[$0.choice].reads })
            var group = (layers: [layer], files: plan.files(of: bands))
            for other in groups where !other.files.isDisjoint(with: group.files) {
                group = (other.layers + group.layers, group.files.union(other.files))
            }
            groups = groups.filter { $0.files.isDisjoint(with: group.files) } + [group]
        }
        return groups.map(\.layers)
    }

    /// Groups the parts into rendering passes. Each part normally has its own pass, so that its files are
    /// written while the next is rendered. All share one pass if the cloud classification, which they all
    /// read, would otherwise be evicted from a cache of `cacheBytes`.
    func passes(cacheBytes: Int) -> [[RenderPlan]] {
        let parts = parts
        return plan.classificationBytes <= cacheBytes / 2 ? parts.map { [$0] } : [parts]
    }
}

extension MosaicPlan {
    /// Bytes of the scenes' classifications when decoded; 0 when the job masks nothing.
    fileprivate var classificationBytes: Int {
        guard rules.mask != .none else { return 0 }
        return scenes.compactMap(\.classification).reduce(0) { $0 + $1.grid.window.count * $1.sample.bytes }
    }
}

/// The task results of one mosaic (one period) of a job's part, ready for assembly.
struct RenderedPart: Sendable {
    let job: RenderPlan
    /// The numbers that its tasks have in the whole part.
    let tasks: [Int]
    /// The results in task order.
    let results: [StoredTask]
    let blobs: TaskBlobs

    /// - Parameter result: returns the result of a task of `part`.
    init(
        mosaic: Int, of part: RenderPlan, in store: BlobStore, remote: RemoteResults? = nil,
        result: (Int) -> StoredTask?
    ) {
        (job, tasks) = part.mosaic(mosaic)
        results = tasks.compactMap(result)
        precondition(results.count == tasks.count, "mosaic \(mosaic) lacks results")
        blobs = TaskBlobs(
            plan: job.plan, results: results, store: store, remote: remote.map { [tasks] in ($0, tasks) })
    }
}
