public import Files
import Formats
import Products
import Requests

/// Runs a batch of planning work that another node has sent: finding scenes, or reading their headers.
public struct BatchWorker {
    private typealias Answer = PlanningBatch.Answer

    private let batch: PlanningBatch

    public init(_ batch: PlanningBatch) { self.batch = batch }

    /// Does the work with this node's own disk and credentials. Returns nil if it lacks the files.
    ///
    /// - Throws: an error that aborts `planning`, or the error of a source that cannot be reached.
    public func answer(
        within allowedFolders: SceneFence, signer: (any FileSigner)?, by planning: PlanningWork
    ) throws -> PlanningBatch.Answer? {
        let (probe, signed) = (batch.probe, batch.signed)
        // The `probe` is a hash of file metadata that shows whether this node sees the same disk as the node
        // that stores the files. That node gets no probe, but must have set `allowedFolders`.
        guard probe.map({ DiskStamp(of: $0.paths, within: allowedFolders) == $0 }) ?? allowedFolders.isSet
        else { return nil }
        defer { Cube.clearSampleCache() }
        let registry = SceneFiles.FileRegistry(
            found: try FoundFiles(of: batch.request, signedBy: signer), within: allowedFolders,
            cache: planning.cache,
            recordsPaths: probe != nil)
        let files = SceneFiles(on: nil, registry)
        let watch = ReadWatch(began: .now - .seconds(min(max(0, batch.planningSeconds ?? 0), 3600)))
        // Registers the signed URLs, so that the files can be read by their unsigned addresses.
        for path in signed { _ = files.address(of: path) }
        var answer = try watch.watching { try self.answer(files, registry, planning) }
        // Any item may have mistaken a failed read for a missing file, so all items count as failed.
        if !watch.faults.isEmpty { answer = answer.map { Answer(counts: $0.counts.map { _ in nil }) } }
        answer?.signed = Array(Set(registry.sources.locations.signed.values).subtracting(signed))
        answer?.stamp = probe == nil ? nil : DiskStamp(of: registry.recordedPaths, within: allowedFolders)
        answer?.isBlind = watch.mayMissFailures
        return answer
    }

    private func answer(_ files: SceneFiles, _ registry: SceneFiles.FileRegistry, _ planning: PlanningWork)
        throws
        -> Answer?
    {
        let request = batch.request
        switch batch.work {
        case .find(let searchPaths):
            let lookup = SceneLookup(request: request, readOptions: try ReadOptions(request), work: planning)
            let found = try lookup.find(searchPaths.map { ($0, files) }).map { try? $0.get() }
            var answer = Answer(
                counts: found.map { $0?.drafts.count },
                drafts: CompactList(found.flatMap { $0?.drafts ?? [] }))
            for (index, result) in found.enumerated() where result?.strays.isEmpty == false {
                answer.strays[index] = result?.strays
            }
            return answer
        case .describe(let list, let rules):
            guard let drafts = list.elements() else { return nil }
            let resolved = request.resolved(ownBands: rules.ownBands, models: rules.models)
            let describer = try SceneDescriber(resolved, rules, SceneProviders(), registry)
            let scenes = try describer.scenes(of: drafts.map { $0.reading(files) }, by: planning).map {
                try? $0.get()
            }
            return Answer(
                counts: scenes.map { $0 == nil ? nil : 1 }, scenes: CompactList(scenes.compactMap(\.self)),
                downloads: PlanningDownload.all(of: drafts.flatMap(\.addresses)))
        }
    }
}
