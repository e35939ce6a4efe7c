import Plans
import Products
import Requests
import Threads

/// Turns scene drafts, which have only names and metadata, into scenes by opening their rasters, in parallel
/// and with the help of other nodes.
struct SceneDescriber: Sendable {
    /// Estimates of the memory that the rest of planning needs.
    private static let bytesPerScene = 4000
    private static let bytesPerFile = 5000

    let assembler: SceneAssembler
    private let rules: DescriptionRules
    private let registry: SceneFiles.FileRegistry

    init(
        _ request: MosaicRequest, _ rules: DescriptionRules, _ providers: SceneProviders,
        _ registry: SceneFiles.FileRegistry
    ) throws {
        let options = BandOptions(
            facts: BandFacts(scale: request.scale, nodata: request.nodata, valid: request.valid),
            offset: request.offset, uses: try BandUses(request), readsSeveral: rules.needed?.count ?? 0 > 1,
            resampling: request.resampling, assignsBands: !request.bands.isEmpty)
        assembler = SceneAssembler(
            request: request, needed: rules.needed,
            masks: rules.appliesOwnMasks ? try CustomMasks(of: request, providers, registry) : nil,
            options: options, known: rules.known)
        self.rules = rules
        self.registry = registry
    }

    /// Returns the scene of each draft, with its reflectance offset checked against its pixels.
    ///
    /// - Throws: an error that aborts `work`.
    func scenes(of drafts: [SceneDraft], by work: PlanningWork) throws -> [Result<Scene, any Error>] {
        let files = Set(drafts.lazy.flatMap(assembler.files)).count
        try MemoryAccount.reserve(
            Self.bytesPerScene * drafts.count + Self.bytesPerFile * files,
            for: "planning \(drafts.count) scenes")
        let found = Dictionary(grouping: assembler.request.found ?? [], by: \.id)
        let step = SharedStep<SceneDraft, Scene>(
            step: .checking, items: drafts, location: { location(of: $0) },
            local: { try describeHere($0, by: $1) },
            batch: { drafts in
                var batch = PlanningBatch(.describe(CompactList(drafts), rules), of: assembler.request)
                let addresses: [String] = drafts.flatMap { [$0.address] + $0.parts.map(\.address) }
                batch.request.found = found.isEmpty ? nil : Set(addresses).flatMap { found[$0] ?? [] }
                batch.signed = registry.signedPaths(of: drafts.lazy.flatMap(\.addresses))
                return batch
            },
            values: { answer, drafts in
                answer.divide(answer.scenes).map { zip($0, drafts).map { adopt($0?.first, of: $1) } }
            })
        return try step.run(by: work)
    }

    /// Returns a scene without its parts, and the descriptions of its bands.
    func scene(of draft: SceneDraft, by assembler: SceneAssembler) throws -> (
        scene: Scene, bands: [BandDescriber]
    ) {
        var (scene, bands) = try assembler.assemble(draft)
        scene.warnings += draft.remoteBandWarnings(of: scene)
        let references = rules.checksRadiometry ? assembler.referenceBands(of: &scene, draft) : [:]
        let excluded = NodataSet(values: assembler.request.nodata ?? [], valid: assembler.request.valid)
        var check = RadiometryGuard(referenceBands: references, sources: registry, excluded: excluded)
        let request = assembler.request
        let readsPart =
            request.area != nil || request.clip != nil || request.fields != nil || request.like != nil
        check.startsWithSpotCheck =
            readsPart
            && draft.sources.values.allSatisfy {
                $0.evidence.deniesAppliedOffset != true && $0.evidence.baseline ?? 4 >= 4
            }
        scene = registry.cache?.corrected(scene, by: check) ?? check.corrected(scene)
        scene.warnings += assembler.radiometryWarnings(scene)
        return (scene, bands)
    }

    /// Returns the reader and one address of a draft that another node could open. Returns nil if its files
    /// are on several disks, or this node has read the file's header already.
    private func location(of draft: SceneDraft) -> (files: SceneFiles, address: String)? {
        guard let address = draft.sources.first?.value.address, !draft.files.hasDescribed(address),
            draft.parts.allSatisfy({ $0.files.isOnDisk(of: draft.files) }),
            assembler.masks?.areReadable(with: draft.files) != false
        else { return nil }
        return (draft.files, address)
    }

    /// Records on which disk the files of another node's scene are. Returns nil if the scene is invalid or a
    /// path is ambiguous; describing it here then gives the error.
    private func adopt(_ scene: Scene?, of draft: SceneDraft) -> Scene? {
        guard let scene else { return nil }
        do {
            try MosaicPlan.checkBands(of: scene)
            try scene.addresses.forEach(draft.files.note)
            return scene
        } catch { return nil }
    }

    private func describeHere(_ drafts: [SceneDraft], by work: PlanningWork) throws -> [Result<
        Scene, any Error
    >] {
        let files = drafts.flatMap { whole in
            ([whole] + whole.parts).flatMap { draft in
                assembler.files(of: draft).map { (files: draft.files, address: $0) }
            }
        }
        try SceneFiles.describe(files, by: work)
        let addresses = drafts.lazy.flatMap { $0.sources.values.lazy.map(\.address) }
        return try work.map(drafts, as: .checking, reading: addresses) { draft in
            var assembler = assembler
            if let groups = rules.groups {
                assembler.needed = groups.required(of: draft.joinedBands(among: groups.all))
            }
            let first = draft.parts.isEmpty ? assembler : assembler.restricted(to: draft, isFirst: true)
            var whole = try scene(of: draft, by: first).scene
            for part in draft.parts {
                whole.join(try scene(of: part, by: assembler.restricted(to: part, isFirst: false)).scene)
            }
            return whole
        }
    }
}
