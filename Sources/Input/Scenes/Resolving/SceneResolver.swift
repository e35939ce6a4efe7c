public import Basics
import Formats
import Products
public import Requests

/// Turns the addresses of a request into scenes: SAFE products (folder or zip), folders of band files, STAC
/// items on disk, and single rasters, by path or GDAL virtual path.
///
/// Only the headers of bands are read. Scenes are processed in parallel, but results and errors are the same
/// as in sequential order.
public struct SceneResolver: Sendable {
    /// The scenes of a job, its request with all names resolved, the warnings about the job as a whole, and
    /// the inputs that it does not use.
    public typealias Resolution = (
        scenes: [Scene], request: MosaicRequest, warnings: [JobWarning], unused: [UnusedInputs]
    )

    private let submitted: MosaicRequest
    /// The request by which scenes are looked for, before their band names are known.
    private(set) var request: MosaicRequest
    private(set) var needed: Set<String>?
    /// The machine learning models that `readModels` has read, or nil without any.
    public private(set) var models: [String: PlannedModel]?
    let providers: SceneProviders
    let registry: SceneFiles.FileRegistry
    let work: PlanningWork

    /// - Parameters:
    ///   - needed: common names of the bands that the job reads; others are not opened. nil opens all local
    ///     bands, or all if none is local.
    ///   - providers: the nodes that provide the scenes which are not on this machine.
    ///   - found: signs the files of search results. If nil, their URLs are used unchanged.
    public init(
        request: MosaicRequest, needed: Set<String>? = nil, providers: SceneProviders = SceneProviders(),
        found: FoundFiles? = nil, work: PlanningWork = PlanningWork()
    ) {
        submitted = request
        self.request = request
        self.needed = needed
        self.providers = providers
        self.work = work
        registry = SceneFiles.FileRegistry(found: found, within: providers.fence, cache: work.cache)
        if work.trustsItems { registry.trust((request.found ?? []).flatMap(\.files)) }
    }

    /// Where the files of the scenes are, once they were resolved.
    public var sources: PlanSources { registry.sources }

    /// Reads the request's models, whose files may name further bands.
    ///
    /// - Throws: an error about an invalid model, or about a call that does not fit it.
    public mutating func readModels() throws {
        var models: [String: PlannedModel] = [:]
        for (name, source) in (request.models ?? [:]).sorted(by: { $0.key < $1.key }) {
            if PlannedModel.isAddress(source) {
                let location = try providers.location(of: source)
                let files = SceneFiles(on: location.disk, registry)
                models[name] = try files.model(name, at: files.address(of: location.path))
            } else {
                models[name] = try ModelStore.planned(name, at: source, from: registry)
            }
        }
        guard !models.isEmpty else { return }
        request = submitted.resolved(ownBands: [], models: models)
        self.models = models
        needed = try request.neededBands()
    }

    /// Returns the grid of the request's `like` raster, or nil if it has none.
    ///
    /// - Throws: `SceneError` when it cannot be read.
    public func likeGrid() throws -> Grid? {
        try AuxiliaryRasters(request: request, providers: providers, registry: registry).grid()
    }

    /// The request's layers by their names; nil without any.
    ///
    /// - Throws: `SceneError` for one that cannot be used.
    public func auxiliaryLayers(over mosaic: Grid) throws -> [String: Band]? {
        try AuxiliaryRasters(request: request, providers: providers, registry: registry).layers(over: mosaic)
    }

    /// The scenes in the order of the request, without those that a newer processing replaces.
    ///
    /// - Parameter checkingRadiometry: whether to check declared offsets against a sample of the visible
    ///   bands (Radiometry.md, Checking the offset), even if the job reads none of them.
    /// - Throws: `SceneError` or `RasterError` with the address, the reason and the remedy.
    public func resolve(checkingRadiometry: Bool = false) throws -> [Scene] {
        try resolved(checkingRadiometry: checkingRadiometry).scenes
    }

    /// Finds the scenes as `resolve` does, and resolves the request by their bands and by its models.
    public func resolved(checkingRadiometry: Bool = false) throws -> Resolution {
        var skipped = SkippedScenes()
        let readOptions = try ReadOptions(request)
        var (drafts, selectionNotes, ledger) = try selectedDrafts(readOptions, &skipped)
        for index in drafts.indices where !drafts[index].agrees(with: request.bands) {
            drafts[index].warnings.append(
                "`bands` has no effect here, because it applies only to single rasters; the bands are "
                    + "identified by their file names")
        }
        let features = try request.derivedFeatures().filter { name in drafts.contains { $0.has(name) } }
        let ownBands = features.union(drafts.storedBands(among: readOptions.identifiers ?? [])).sorted()
        let resolved = submitted.resolved(ownBands: ownBands, models: models)
        let needed = try needed.map { ownBands.isEmpty ? $0 : try resolved.neededBands() }
        if needed?.isSubset(of: BandName.common) == false {
            try request.reading(storedBands: features).checkIdentifiers(among: drafts.bandNames)
        }
        if request.maskFile != nil, request.mask != .none {
            for index in drafts.indices {
                // Formulas may still read the scene's classification.
                let classification = drafts[index].sources.removeValue(forKey: BandName.classification)
                drafts[index].moreMasks += [classification].compactMap(\.self)
            }
        }
        var rules = DescriptionRules(
            needed: needed, ownBands: ownBands, known: Set(drafts.flatMap { $0.bands(among: needed ?? []) }),
            models: models, checksRadiometry: checkingRadiometry, appliesOwnMasks: true)
        drafts = try joined(SceneDuplicates.withoutSuperseded(drafts), for: resolved, &skipped, &rules)
        let describer = try SceneDescriber(resolved, rules, providers, registry)
        let kept = SceneDuplicates.withoutCopies(try scenes(of: drafts, by: describer, &skipped))
        let scenes = kept.map(\.scene)
        var unusable = try skipped.warning(besides: scenes.count).map { JobWarning(.scenesUnusable, $0) }
        unusable?.unreadable = skipped.unreadable
        let notes: [Note] =
            selectionNotes + [
                (.time, SceneDuplicates.warning(about: scenes)),
                (.scene, SceneDuplicates.ambiguity(in: scenes)),
                (.time, rules.groups.flatMap { Self.warning(about: scenes, in: $0) }),
            ]
        // The request is untrusted, so its warnings are limited in number and length.
        let searched = (request.found ?? []).lazy.flatMap { $0.warnings ?? [] }.prefix(3)
        return (
            scenes, resolved,
            searched.map { JobWarning(.search, String($0.prefix(500)).onOneLine) }
                + [unusable].compactMap(\.self)
                + notes.compactMap { code, text in text.map { JobWarning(code, $0) } },
            ledger.unused(kept: kept.map(\.draft), scenes: scenes)
        )
    }

    /// A warning about the job as a whole, if it has a text.
    typealias Note = (JobWarning.Code, String?)

    /// Returns the scenes that pass the request's filters, before their bands are opened.
    private func selectedDrafts(_ readOptions: ReadOptions, _ skipped: inout SkippedScenes) throws -> (
        drafts: [SceneDraft], notes: [Note], ledger: InputLedger
    ) {
        let catalogueDrafts = try FoundDrafts.drafts(of: request, SceneFiles(on: nil, registry), readOptions)
        let listed = try SceneSelector.applyFilter(
            readOptions.filter,
            ListedDrafts(request: request, providers: providers, registry: registry, readOptions: readOptions)
                .drafts(&skipped, by: work), besides: request.scenes.count)
        let cubes = ItemCubes(readOptions: readOptions, needed: needed)
        let foundDrafts = try cubes.opened(catalogueDrafts + listed.kept, &skipped, by: work)
        guard !request.scenes.isEmpty || request.items != nil || !foundDrafts.isEmpty else {
            _ = try skipped.warning(besides: 0)
            throw SceneError("the job has no scenes; add one with `scenes=PATH`")
        }
        let found = try drafts(readOptions)
        let filtered = try SceneSelector.applyFilter(
            readOptions.filter, found.drafts, besides: foundDrafts.count)
        work.willRead?(filtered.kept.flatMap(\.addresses))
        let dated = try SceneSelector.datedByPass(cubes.opened(filtered.kept, &skipped, by: work))
        let chosen = try SceneSelector(request).choose(dated, besides: foundDrafts.count)
        let drafts = try SceneSelector.inRequestedPeriods(
            chosen.kept + SceneSelector.datedByPass(foundDrafts), by: request)
        var ledger = found.ledger
        if readOptions.filter != nil { ledger.note(found.drafts, droppedAs: InputLedger.filtered) }
        if dated.count > chosen.kept.count { ledger.note(dated, droppedAs: InputLedger.beyondLimits) }
        ledger.note(chosen.kept, droppedAs: "outside the chosen months or periods")
        ledger.note(drafts, droppedAs: InputLedger.duplicate)
        return (
            drafts,
            [
                (.scenesLeftOut, chosen.note), (.notScenes, NotAScene.warning(about: ledger.strays)),
                (.scenesLeftOut, filtered.note ?? listed.note),
            ], ledger
        )
    }

    /// Checks the identifiers in formulas against the bands of local scenes, unless all are common names.
    ///
    /// - Parameter willRead: is called before a scene is opened.
    /// - Throws: `RequestError` for an unknown identifier or product.
    public func checkIdentifiers(willRead: () throws -> Void = {}) throws {
        let readOptions = try ReadOptions(request)
        guard request.search == nil, request.found == nil, request.resultInputs.isEmpty,
            try !request.neededBands().isSubset(of: BandName.common),
            try request.scenes.allSatisfy({ SourceAddress.isLocal(try providers.location(of: $0).path) })
        else { return }
        try willRead()
        // Errors are ignored here, because planning reports them, and the scenes may be on other nodes.
        guard let found = try? drafts(readOptions) else { return }
        try request.checkIdentifiers(among: found.drafts.bandNames)
    }

    /// Joins the parts of each scene, and drops search results that remain incomplete.
    private func joined(
        _ drafts: [SceneDraft], for request: MosaicRequest, _ skipped: inout SkippedScenes,
        _ rules: inout DescriptionRules
    ) throws -> [SceneDraft] {
        guard let all = rules.needed, all.count > 1 else { return drafts }
        let groups = try BandGroups(request)
        let maySplit = groups.groups.count > 1 && groups.all == all && rules.known == all
        func join(_ drafts: [SceneDraft], by bands: Set<String>) throws -> [SceneDraft] {
            var join = SceneJoin(needed: bands, joinsUndated: !maySplit)
            return try join.joined(drafts, by: work)
        }
        var joined = maySplit && groups.separatesRadar ? drafts : try join(drafts, by: all)
        if maySplit, joined.contains(where: { $0.joinedBands(among: all) != all }) {
            joined = try groups.groups.reduce(drafts, join)
            rules.groups = groups
        }
        return joined.filter { draft in
            let needed = rules.groups?.required(of: draft.bands(among: all)) ?? all
            guard draft.isFound, draft.parts.isEmpty,
                let band = needed.subtracting(draft.bands(among: needed)).min()
            else { return true }
            skipped.add(
                draft.about.id,
                SceneError(
                    "scene \(draft.about.id.onOneLine) has no band \(band), and neither has any other scene "
                        + "of the same location and date"
                        + FormulaNames.inspectHint), isUnreadable: false)
            return false
        }
    }

    /// Warns if groups of bands share most but not all of their dates, which suggests that files are missing.
    private static func warning(about scenes: [Scene], in groups: BandGroups) -> String? {
        let days = groups.groups.compactMap { $0.min() }.map { band in
            (
                band: band,
                days: Set(scenes.filter { $0.bands[band] != nil }.compactMap(\.acquired).map(Timestamp.day))
            )
        }
        let all = Set(days.flatMap(\.days))
        guard !groups.separatesRadar, 2 * days.reduce(all, { $0.intersection($1.days) }).count >= all.count,
            let short = days.first(where: { $0.days != all }), let day = all.subtracting(short.days).min()
        else { return nil }
        return
            "\(short.band) is missing on \(all.count - short.days.count) of \(all.count) dates, "
            + "such as \(day); "
            + "each statistic uses only the dates that have the bands it needs"
    }

    /// Returns the usable scenes with their drafts, with the reflectance offsets checked against the pixels.
    private func scenes(
        of drafts: [SceneDraft], by describer: SceneDescriber, _ skipped: inout SkippedScenes
    ) throws -> [(SceneDraft, Scene)] {
        try zip(drafts, describer.scenes(of: drafts, by: work)).compactMap { draft, scene in
            do { return (draft, try scene.get()) } catch {
                try skipped.add(draft, error)
                return nil
            }
        }
    }

}

extension SceneDraft {
    /// Returns whether the band numbers agree with `bands`. In a container file, they count subdatasets.
    fileprivate func agrees(with bands: [String: Int]) -> Bool {
        bands.allSatisfy { name, number in
            guard let source = sources[name] else { return false }
            return source.number == number || SubdatasetName(source.address) != nil
                || (try? files.info(source.address).variable) != nil
        }
    }
}
