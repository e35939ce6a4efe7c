import Foundation
import Mosaic
import Raster

// What lies at the addresses that a request names, and which of it is no scene.

extension SceneResolver {
    /// What names and metadata tell of the request's scenes, and the addresses that hold none.
    ///
    /// - Throws: `SceneError` when none holds one.
    func drafts(_ wishes: ReadingWishes) throws -> (drafts: [SceneDraft], strays: [NoScene]) {
        var drafts: [SceneDraft] = []
        var strays: [NoScene] = []
        // A pattern such as `scenes/*` catches the masks beside them.
        let others = request.scenes.filter { !wishes.isMask($0) && $0 != request.maskFile }
        let addresses = others.isEmpty ? request.scenes : others
        let places = try addresses.map { try owners.lookup(of: $0, ledger) }
        for find in try SceneLookup(request: request, wishes: wishes, work: work).find(places) {
            do {
                let found = try find.get()
                drafts += found.drafts
                strays += found.strays
            } catch let stray as NoScene {
                strays.append(stray)
            }
        }
        drafts = SceneDraft.joined(drafts)
        drafts += try CarriedItems.drafts(of: request, SceneFiles(on: nil, ledger), wishes)
        drafts += try results(among: &strays, besides: drafts)
        return try sorted(drafts, strays, wishes)
    }

    /// The rasters of earlier mosaics that have what the job reads and no other scene has.
    private func results(among strays: inout [NoScene], besides drafts: [SceneDraft]) throws -> [SceneDraft] {
        guard strays.contains(where: { !$0.results.isEmpty }) else { return [] }
        let there = Set(
            drafts.flatMap(\.sources.keys)
                + (request.found ?? []).flatMap { $0.bandNames ?? Array($0.bands.keys) })
        let lacked = try request.reading(own: request.namedWords()).neededBands().filter { word in
            !there.contains(word) && there.isDisjoint(with: BandWords.usualBands(of: word))
        }
        let all = SceneDraft.joined(strays.flatMap(\.results))
        let useful = all.filter { !$0.bands(among: lacked).isEmpty }
        let taken = there.isEmpty && (useful.isEmpty || needed == nil) ? all : useful
        let addresses = Set(taken.map(\.address))
        strays.removeAll { addresses.contains($0.address) }
        return taken
    }

    /// Moves what is no scene of this job from the drafts to the strays.
    private func sorted(_ drafts: [SceneDraft], _ strays: [NoScene], _ wishes: ReadingWishes) throws -> (
        drafts: [SceneDraft], strays: [NoScene]
    ) {
        var (drafts, strays) = (drafts, strays)
        let isStrict =
            wishes.product?.isBuiltIn == false
            && drafts.contains { !$0.isUnnamed && $0.about.dateOrigin != .item }
        // Beside scenes of reflectance, a finished index is a result and no scene.
        let hasReflectance = drafts.contains { $0.sources.keys.contains(where: BandName.common.contains) }
        let isResult = { (draft: SceneDraft) in
            draft.about.profile == .plain
                && draft.sources.keys.allSatisfy(SpectralIndex.builtInNames.contains)
        }
        let isStray = { (draft: SceneDraft) in
            // An item without bands is one that the filter rejects.
            draft.hasBands
                ? hasReflectance && isResult(draft) || isStrict && draft.isUnnamed
                : draft.whole != nil || draft.sources.isEmpty && draft.about.properties == nil
        }
        strays += drafts.filter(isStray).map {
            NoScene(
                $0.address,
                "cannot use \($0.address.onOneLine): it is a mask; give the scene that it belongs to")
        }
        drafts.removeAll(where: isStray)
        if drafts.isEmpty, request.found == nil, let stray = strays.first {
            throw SceneError(stray.description)
        }
        if request.mask != .none, request.maskFile == nil {
            for index in drafts.indices { drafts[index].dropFlagsElsewhere() }
        }
        return (drafts, strays)
    }

    /// One folder or file under two names, or with two signatures, would count twice in means and counts.
    ///
    /// - Throws: `SceneError` that names both.
    func refuseTwins() throws {
        var known: [String: String] = [:]
        for address in request.scenes {
            let place = try owners.place(of: address)
            let file = SourceFile(address: place.path).address
            let isHere = place.disk == nil && !file.hasPrefix("/vsi") && SubdatasetName(file) == nil
            let real =
                isHere
                ? PathNames.realPath(file) ?? file : "\(place.disk?.node ?? "") \(file)"
            if let other = known.updateValue(address, forKey: real) {
                throw SceneError(
                    "scenes \(other.quoted) and \(address.quoted) are the same; remove one")
            }
        }
    }

}
