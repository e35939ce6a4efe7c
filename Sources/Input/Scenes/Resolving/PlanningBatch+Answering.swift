import Mosaic
public import Raster

extension PlanningBatch {
    /// Does the work with this node's own disk and credentials. Returns nil if it lacks the files.
    ///
    /// - Throws: what ends `planning`, and the error of a source that cannot be reached.
    public func answer(within fence: SceneFence, signer: (any FileSigner)?, by planning: PlanningWork) throws
        -> Answer?
    {
        // A node without scene roots shares no files, and so provides none.
        guard probe.map({ DiskStamp(of: $0.paths, within: fence) == $0 }) ?? fence.isSet else { return nil }
        defer { Cube.endLooks() }
        let ledger = SceneFiles.Ledger(
            found: try FoundFiles(of: request, signedBy: signer), within: fence, cache: planning.cache,
            recordsPaths: probe != nil)
        let (files, watch) = (SceneFiles(on: nil, ledger), ReadWatch())
        for path in signed { _ = files.address(of: path) }
        var answer = try watch.watching { try self.answer(files, ledger, planning) }
        // A read that failed may have been taken for a missing file, by any of the items.
        if !watch.faults.isEmpty { answer = answer.map { Answer(counts: $0.counts.map { _ in nil }) } }
        answer?.signed = Array(Set(ledger.sources.places.signed.values).subtracting(signed))
        answer?.stamp = probe == nil ? nil : DiskStamp(of: ledger.recordedPaths, within: fence)
        answer?.isBlind = watch.isBlind
        return answer
    }

    private func answer(_ files: SceneFiles, _ ledger: SceneFiles.Ledger, _ planning: PlanningWork) throws
        -> Answer?
    {
        switch work {
        case .find(let places):
            let lookup = SceneLookup(request: request, wishes: try ReadingWishes(request), work: planning)
            let found = try lookup.find(places.map { ($0, files) }).map { try? $0.get() }
            var answer = Answer(
                counts: found.map { $0?.drafts.count },
                drafts: CompactList(found.flatMap { $0?.drafts ?? [] }))
            for (index, own) in found.enumerated() where own?.strays.isEmpty == false {
                answer.strays[index] = own?.strays
            }
            return answer
        case .describe(let list, let rules):
            guard let drafts = list.elements() else { return nil }
            let describer = try SceneDescriber(request.calling(rules.models), rules, SceneOwners(), ledger)
            let scenes = try describer.scenes(of: drafts.map { $0.reading(files) }, by: planning).map {
                try? $0.get()
            }
            return Answer(
                counts: scenes.map { $0 == nil ? nil : 1 }, scenes: CompactList(scenes.compactMap(\.self)))
        }
    }
}
