import Blobs
import Mosaic

extension RenderPlan {
    /// The job as jobs over the same tasks, for indices that read no band in common: one machine finds the
    /// tasks of an index that an earlier job had. The job itself where the indices share bands, a choice of
    /// scenes, or a file of provenance.
    public var parts: [RenderPlan] {
        guard !plan.rules.provenance, plan.rules.areas?.by == nil else { return [self] }
        var groups: [(indices: [SpectralIndex], files: Set<String>)] = []
        let choices = plan.choices
        for (index, sources) in zip(plan.indices, choices.outputs) {
            let bands = Set(sources.flatMap { choices.all[$0.choice].reads })
            var group = (indices: [index], files: plan.files(of: bands))
            for other in groups where !other.files.isDisjoint(with: group.files) {
                group = (other.indices + group.indices, group.files.union(other.files))
            }
            groups = groups.filter { $0.files.isDisjoint(with: group.files) } + [group]
        }
        guard groups.count > 1 else { return [self] }
        return groups.map { group in
            var part = plan
            part.indices = group.indices
            return RenderPlan(request: request, plan: part, fingerprint: fingerprint, sources: sources)
        }
    }

    /// The parts in the order in which one machine renders them: one after the other, so that the first is
    /// laid out while the next is rendered, or side by side where the classification, which they all read,
    /// would leave the cache of `cacheBytes` in between.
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

/// One mosaic of a part of a job whose tasks are done.
struct RenderedPart: Sendable {
    let job: RenderPlan
    /// The numbers that its tasks have in the whole part.
    let tasks: [Int]
    /// In task order.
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
