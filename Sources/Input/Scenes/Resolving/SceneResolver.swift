public import Mosaic
import Raster

/// Turns the addresses of a request into scenes: SAFE products (folder or zip), folders of band files, STAC
/// items on disk, and single rasters, by path or GDAL virtual path.
///
/// Nothing of a band but its header is read. Scenes are looked at side by side; what comes of it, an error
/// too, is as if they were one after the other.
public struct SceneResolver: Sendable {
    private(set) var request: MosaicRequest
    private(set) var needed: Set<String>?
    private var models: [String: PlannedModel]?
    let owners: SceneOwners
    let ledger: SceneFiles.Ledger
    let work: PlanningWork

    /// - Parameters:
    ///   - needed: common names of the bands that the job reads; others are not opened. nil opens all that
    ///     lie on this machine's disks (all, when none does).
    ///   - owners: the nodes on whose disks the scenes lie, where that is not this machine.
    ///   - found: the ways to the files of found scenes; nil: they are read as the request has them.
    public init(
        request: MosaicRequest, needed: Set<String>? = nil, owners: SceneOwners = SceneOwners(),
        found: FoundFiles? = nil, work: PlanningWork = PlanningWork()
    ) {
        self.request = request
        self.needed = needed
        self.owners = owners
        self.work = work
        ledger = SceneFiles.Ledger(found: found, within: owners.fence, cache: work.cache)
    }

    /// Where the files of the scenes are, once they were resolved.
    public var sources: PlanSources { ledger.sources }

    /// Reads the request's models, whose files may name further bands; nil without any.
    ///
    /// - Throws: a sentence about a model, or about a call that does not fit it.
    public mutating func readModels() throws -> [String: PlannedModel]? {
        var models: [String: PlannedModel] = [:]
        for (name, source) in (request.models ?? [:]).sorted(by: { $0.key < $1.key }) {
            if PlannedModel.isAddress(source) {
                let place = try owners.place(of: source)
                let files = SceneFiles(on: place.disk, ledger)
                models[name] = try files.model(name, at: files.address(of: place.path))
            } else {
                models[name] = try ModelStore.planned(name, at: source, from: ledger)
            }
        }
        guard !models.isEmpty else { return nil }
        (request, self.models) = (request.calling(models), models)
        needed = try request.neededBands()
        return models
    }

    /// The grid of the raster that the request wants its mosaic like; nil where it names none.
    ///
    /// - Throws: `SceneError` when it cannot be read.
    public func likeGrid() throws -> Grid? {
        try OwnRasters(request: request, owners: owners, ledger: ledger).grid()
    }

    /// The request's layers by their names; nil without any.
    ///
    /// - Throws: `SceneError` for one that cannot be used.
    public func layers(over mosaic: Grid) throws -> [String: Band]? {
        try OwnRasters(request: request, owners: owners, ledger: ledger).layers(over: mosaic)
    }

    /// The scenes in the order of the request, without those that a newer processing replaces.
    ///
    /// - Parameter checkingRadiometry: compare what is said of offsets with a coarse look at the visible
    ///   bands (Radiometry.md, Guard), also where the job itself reads none.
    /// - Throws: `SceneError` or `RasterError`, a sentence with the address, the reason and the remedy.
    public func resolve(checkingRadiometry: Bool = false) throws -> [Scene] {
        try resolved(checkingRadiometry: checkingRadiometry).scenes
    }

    /// The same with the warnings that are about none of them, and the codes and indices that are bands under
    /// this very name.
    public func resolved(checkingRadiometry: Bool = false) throws -> (
        scenes: [Scene], warnings: [JobWarning], ownBands: [String]
    ) {
        var lost = LostScenes()
        let wishes = try ReadingWishes(request)
        let asked = try FoundDrafts.drafts(of: request, SceneFiles(on: nil, ledger), wishes)
        let listed = try SceneSelector.meeting(
            wishes.filter,
            ListedDrafts(request: request, owners: owners, ledger: ledger, wishes: wishes).drafts(
                &lost, by: work), besides: request.scenes.count)
        let cubes = ItemCubes(wishes: wishes, needed: needed)
        let foundDrafts = try cubes.opened(asked + listed.kept, &lost, by: work)
        guard !request.scenes.isEmpty || request.items != nil || !foundDrafts.isEmpty else {
            _ = try lost.warning(besides: 0)
            throw SceneError("the job has no scenes; add one with `scenes=PATH`")
        }
        try refuseTwins()
        let found = try drafts(wishes)
        let met = try SceneSelector.meeting(wishes.filter, found.drafts, besides: foundDrafts.count)
        work.willRead?(met.kept.flatMap(\.addresses))
        let chosen = try SceneSelector(request).choose(
            SceneSelector.datedByPass(cubes.opened(met.kept, &lost, by: work)), besides: foundDrafts.count)
        var drafts = try SceneSelector.needed(
            chosen.kept + SceneSelector.datedByPass(foundDrafts), by: request)
        for index in drafts.indices where !drafts[index].takes(request.bands) {
            drafts[index].warnings.append(
                "`bands` has no effect here, because it is only for single rasters; the file "
                    + "names say which bands they are")
        }
        let features = try request.derivedFeatures().filter { name in drafts.contains { $0.has(name) } }
        let ownBands = features.union(drafts.ownBands(among: wishes.words ?? [])).sorted()
        let needed = try needed.map {
            ownBands.isEmpty ? $0 : try request.reading(own: ownBands).neededBands()
        }
        if needed?.isSubset(of: BandName.common) == false {
            try request.reading(own: features).checkWords(among: drafts.bandNames)
        }
        if request.maskFile != nil, request.mask != .none {
            for index in drafts.indices {
                // Formulas may still read it.
                let own = drafts[index].sources.removeValue(forKey: BandName.classification)
                drafts[index].moreMasks += [own].compactMap(\.self)
            }
        }
        var rules = DescriptionRules(
            needed: needed, ownBands: ownBands, known: Set(drafts.flatMap { $0.bands(among: needed ?? []) }),
            models: models, checksRadiometry: checkingRadiometry, appliesOwnMasks: true)
        drafts = try joined(SceneDuplicates.dropped(drafts), &lost, &rules)
        let describer = try SceneDescriber(request, rules, owners, ledger)
        let scenes = SceneDuplicates.withoutCopies(
            try scenes(of: drafts, by: describer, &lost))
        let notes: [(JobWarning.Code, String?)] = [
            (.scenesUnusable, try lost.warning(besides: scenes.count)), (.scenesLeftOut, chosen.note),
            (.notScenes, NoScene.warning(about: found.strays)), (.scenesLeftOut, met.note ?? listed.note),
            (.time, SceneDuplicates.warning(about: scenes)),
            (.time, rules.groups.flatMap { Self.warning(about: scenes, in: $0) }),
        ]
        // A request may come from elsewhere.
        let searched = (request.found ?? []).lazy.flatMap { $0.warnings ?? [] }.prefix(3)
        return (
            scenes,
            searched.map { JobWarning(.search, String($0.prefix(500)).onOneLine) }
                + notes.compactMap { code, text in text.map { JobWarning(code, $0) } },
            ownBands
        )
    }

    /// Looks at the names of the scenes on this machine's disk, if a formula has a word that only they
    /// explain.
    ///
    /// - Throws: `RequestError` for a word that means nothing there, and for a product that there is not.
    public func checkWords() throws {
        let wishes = try ReadingWishes(request)
        guard request.search == nil, request.found == nil,
            try !request.neededBands().isSubset(of: BandName.common),
            try request.scenes.allSatisfy({ SourceAddress.isLocal(try owners.place(of: $0).path) }),
            // Planning says what is wrong with scenes, and other nodes may have them.
            let found = try? drafts(wishes)
        else { return }
        try request.checkWords(among: found.drafts.bandNames)
    }

    /// With the parts of each scene together, and without found parts that nothing completes.
    private func joined(_ drafts: [SceneDraft], _ lost: inout LostScenes, _ rules: inout DescriptionRules)
        throws -> [SceneDraft]
    {
        guard let all = rules.needed, all.count > 1 else { return drafts }
        func join(_ drafts: [SceneDraft], by bands: Set<String>) throws -> [SceneDraft] {
            var join = SceneJoin(needed: bands)
            return try join.joined(drafts, by: work)
        }
        let groups = try BandGroups(request.reading(own: rules.ownBands))
        let maySplit = groups.groups.count > 1 && groups.all == all && rules.known == all
        var joined = maySplit && groups.separatesRadar ? drafts : try join(drafts, by: all)
        if maySplit, joined.contains(where: { $0.joinedBands(among: all) != all }) {
            (joined, rules.groups) = (try groups.groups.reduce(drafts, join), groups)
        }
        return joined.filter { draft in
            let needed = rules.groups?.required(of: draft.bands(among: all)) ?? all
            guard draft.isFound, draft.parts.isEmpty,
                let band = needed.subtracting(draft.bands(among: needed)).min()
            else { return true }
            lost.add(
                draft.about.id,
                SceneError(
                    "scene \(draft.about.id.onOneLine) has no band \(band), "
                        + "and no other of its place and date has"
                        + BandWords.pointer))
            return false
        }
    }

    /// Bands that share most of their dates probably should share all.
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
            + "each statistic uses the dates that have its bands"
    }

    /// The scenes that can be used, with the offsets that their pixels have.
    private func scenes(
        of drafts: [SceneDraft], by describer: SceneDescriber, _ lost: inout LostScenes
    ) throws -> [(SceneDraft, Scene)] {
        try zip(drafts, describer.scenes(of: drafts, by: work)).compactMap { draft, scene in
            do { return (draft, try scene.get()) } catch {
                try lost.add(draft, error)
                return nil
            }
        }
    }

}

extension SceneDraft {
    /// Whether the bands are where `bands` says. In a file of several rasters it counts these.
    fileprivate func takes(_ bands: [String: Int]) -> Bool {
        bands.allSatisfy { name, number in
            guard let source = sources[name] else { return false }
            return source.number == number || SubdatasetName(source.address) != nil
                || (try? files.info(source.address).variable) != nil
        }
    }
}
