import Basics
import Files
import Foundation
import Products
import Requests

// Finds the scenes at the paths and URLs that a request lists, and sets aside those that hold no scene. A
// draft is a scene as known from names and metadata.

extension SceneResolver {
    /// Returns the drafts of the request's scenes, and a ledger with the addresses that hold no scene.
    ///
    /// - Throws: `SceneError` if no scene is found.
    func drafts(_ readOptions: ReadOptions) throws -> (drafts: [SceneDraft], ledger: InputLedger) {
        var drafts: [SceneDraft] = []
        var strays: [NotAScene] = []
        let named = try request.scenes.flatMap(expanded)
        try rejectDuplicates(among: named)
        // A pattern such as `scenes/*` catches the masks beside them.
        let others = named.filter { !readOptions.isMask($0) && $0 != request.maskFile }
        let addresses = others.isEmpty ? named : others
        let lookups = try addresses.map { try providers.lookup(of: $0, registry) }
        for find in try SceneLookup(request: request, readOptions: readOptions, work: work).find(lookups) {
            do {
                let found = try find.get()
                drafts += found.drafts
                strays += found.strays
            } catch let stray as NotAScene {
                strays.append(stray)
            }
        }
        var ledger = InputLedger()
        ledger.note(drafts, droppedAs: "another file has its band")
        drafts = try IntervalDates.redated(SceneDraft.joined(drafts)) {
            readOptions.identifiers == nil ? [] : try BandGroups(request).groups
        }
        drafts += try InlineItems.drafts(of: request, SceneFiles(on: nil, registry), readOptions)
        drafts += try earlierOutputs(among: &strays, besides: drafts)
        (drafts, ledger.strays) = try separatingStrays(drafts, strays, readOptions)
        return (drafts, ledger)
    }

    /// Returns the outputs of earlier jobs that have needed bands which no other scene has.
    private func earlierOutputs(among strays: inout [NotAScene], besides drafts: [SceneDraft]) throws
        -> [SceneDraft]
    {
        guard strays.contains(where: { !$0.results.isEmpty }) else { return [] }
        let available = Set(
            drafts.flatMap(\.sources.keys)
                + (request.found ?? []).flatMap { $0.bandNames ?? Array($0.bands.keys) })
        let missing = try request.reading(storedBands: request.bandIdentifiers()).neededBands().filter {
            word in
            !available.contains(word) && available.isDisjoint(with: FormulaNames.defaultBands(of: word))
        }
        let all = SceneDraft.joined(strays.flatMap(\.results))
        let useful = all.filter { !$0.bands(among: missing).isEmpty }
        let taken = available.isEmpty && (useful.isEmpty || needed == nil) ? all : useful
        let addresses = Set(taken.map(\.address))
        strays.removeAll { addresses.contains($0.address) }
        return taken
    }

    /// Moves drafts that are not scenes of this job to the list of skipped paths.
    private func separatingStrays(_ drafts: [SceneDraft], _ strays: [NotAScene], _ readOptions: ReadOptions)
        throws -> (
            drafts: [SceneDraft], strays: [NotAScene]
        )
    {
        var drafts = drafts
        var strays = strays
        let requiresNameMatch =
            readOptions.product?.isBuiltIn == false
            && drafts.contains { !$0.isUnnamed && $0.about.dateOrigin != .item }
        // Next to reflectance scenes, a raster of a built-in index is taken for an earlier result.
        let hasReflectance = drafts.contains { $0.sources.keys.contains(where: BandName.common.contains) }
        let isResult = { (draft: SceneDraft) in
            draft.about.profile == .plain
                && draft.sources.keys.allSatisfy(OutputLayer.builtInNames.contains)
        }
        let isStray = { (draft: SceneDraft) in
            // An item without bands is one that the filter rejects.
            draft.hasBands
                ? hasReflectance && isResult(draft) || requiresNameMatch && draft.isUnnamed
                : draft.whole != nil || draft.sources.isEmpty && draft.about.properties == nil
        }
        if let job = drafts.first(where: { ResultAddress($0.address) != nil && isStray($0) }) {
            throw SceneError(
                "cannot use \(job.address) as a scene beside scenes from which its index is computed; "
                    + "pass it "
                    + "to `layers`, or compute the index of the others in a job first, and give both jobs")
        }
        strays += drafts.filter(isStray).map {
            NotAScene(
                $0.address,
                "cannot use \($0.address.onOneLine): it is a mask; give the scene that it belongs to")
        }
        drafts.removeAll(where: isStray)
        if drafts.isEmpty, request.found == nil,
            let stray = strays.first(where: \.deservesWarning) ?? strays.first
        {
            throw SceneError(stray.description(among: strays))
        }
        if request.mask != .none, request.maskFile == nil {
            for index in drafts.indices { drafts[index].dropRemoteFlags() }
        }
        return (drafts, strays)
    }

    /// One folder or file under two names, or with two signatures, would count twice in means and counts.
    ///
    /// - Throws: `SceneError` that names both.
    private func rejectDuplicates(among addresses: [String]) throws {
        var known: [String: String] = [:]
        for address in addresses {
            let location = try providers.location(of: address)
            let file = SourceFile(address: location.path).address
            let isHere = location.disk == nil && !Location(file).isVirtual && SubdatasetName(file) == nil
            let real =
                isHere
                ? PathNames.realPath(file) ?? file : "\(location.disk?.node ?? "") \(file)"
            if let other = known.updateValue(address, forKey: real) {
                throw SceneError(
                    "scenes \(other.quoted) and \(address.quoted) are the same; remove one")
            }
        }
    }

}
