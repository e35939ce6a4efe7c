import Mosaic
import Raster

/// Items whose assets are cubes: NetCDF, Zarr, or a raster with a band for each day.
struct ItemCubes {
    let wishes: ReadingWishes
    /// The bands that the job reads; nil: all.
    let needed: Set<String>?

    /// The drafts with the variables of their bands, and one for each of their dates.
    ///
    /// - Throws: what keeps a scene from being read, unless `lost` passes over it; what ends `work`.
    func opened(_ drafts: [SceneDraft], _ lost: inout LostScenes, by work: PlanningWork) throws
        -> [SceneDraft]
    {
        let places = drafts.indices.filter { !cubes(of: drafts[$0]).isEmpty }
        guard !places.isEmpty else { return drafts }
        let addresses = places.flatMap { drafts[$0].sources.values.map(\.address) }
        let made = Dictionary(
            uniqueKeysWithValues: zip(
                places, try work.map(places, as: .opening, reading: addresses) { try steps(of: drafts[$0]) }))
        return try drafts.indices.flatMap { place -> [SceneDraft] in
            do { return try made[place]?.get() ?? [drafts[place]] } catch {
                try lost.add(drafts[place], error)
                return []
            }
        }
    }

    private func cubes(of draft: SceneDraft) -> Set<String> {
        let all = draft.sources.filter {
            $1.variable != nil || $1.isWholeFile && draft.about.until != nil && needed != nil
        }
        guard !all.isEmpty, draft.isFound || wishes.mayWant(draft.about.date) else { return [] }
        let read = needed.map {
            $0.union(wishes.words ?? []).compactMap(draft.band(meant:))
                + (wishes.readsMasks || !$0.isDisjoint(with: draft.masks.keys)
                    ? [BandName.classification] : [])
        }
        return Set(all.keys).intersection(read ?? Array(all.keys))
    }

    private func steps(of whole: SceneDraft) throws -> [SceneDraft] {
        var (draft, names) = (whole, cubes(of: whole))
        for (name, var source) in whole.sources.sorted(by: { $0.key < $1.key }) {
            guard let variable = source.variable else {
                // Assembling the scene has the words for a raster that cannot be read.
                if names.contains(name), (try? whole.files.info(source.address)) == nil { names.remove(name) }
                continue
            }
            draft.sources[name] = nil
            guard names.contains(name) else { continue }
            let members = try whole.files.variables(of: source.address)
            if members.isEmpty { _ = try whole.files.info(source.address) }
            let wanted = NameWords(variable.isEmpty ? name : variable).words
            let named = members.first { NameWords($0.variable.name).words == wanted }
            guard let member = named ?? (variable.isEmpty && members.count == 1 ? members[0] : nil) else {
                throw SceneError(
                    "cannot read scene \(whole.address.onOneLine): "
                        + "\(source.address.onOneLine) is no NetCDF or Zarr with the variable "
                        + "\(wanted.joined(separator: "_")) "
                        + "(it has "
                        + "\(members.prefix(8).map(\.variable.name.onOneLine).joined(separator: ", "))); "
                        + "give its address as the scene"
                )
            }
            (source.address, source.number, source.variable, source.isWholeFile) = (
                member.address, 1, nil, true
            )
            draft.sources[name] = source
        }
        let steps = try CubeScenes(files: whole.files, wishes: wishes).steps(
            of: draft, stack: { DatedBands($1, within: whole.about.date) }, among: names)
        guard whole.isFound, steps.count > 1, let dates = wishes.searchedDates else { return steps }
        return steps.filter { $0.about.date?.belongs(to: dates) != false }
    }
}
