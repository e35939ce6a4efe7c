import Basics
import Formats
import Products
import Requests

/// Expands STAC items whose assets are data cubes (NetCDF, Zarr, or one band per day) into dated scenes. A
/// draft is a scene as known from names and metadata.
struct ItemCubes {
    let readOptions: ReadOptions
    /// The bands that the job reads, or nil for all.
    let needed: Set<String>?

    /// Resolves the bands of the drafts to cube variables, and returns one draft per date.
    ///
    /// - Throws: a scene's read error, unless `skipped` records it as skipped; an error that aborts `work`.
    func opened(_ drafts: [SceneDraft], _ skipped: inout SkippedScenes, by work: PlanningWork) throws
        -> [SceneDraft]
    {
        let cubeIndices = drafts.indices.filter { !cubeBandNames(of: drafts[$0]).isEmpty }
        guard !cubeIndices.isEmpty else { return drafts }
        let addresses = cubeIndices.flatMap { drafts[$0].sources.values.map(\.address) }
        let expanded = Dictionary(
            uniqueKeysWithValues: zip(
                cubeIndices,
                try work.map(cubeIndices, as: .opening, reading: addresses) { try steps(of: drafts[$0]) }))
        return try drafts.indices.flatMap { index -> [SceneDraft] in
            do { return try expanded[index]?.get() ?? [drafts[index]] } catch {
                try skipped.add(drafts[index], error)
                return []
            }
        }
    }

    private func cubeBandNames(of draft: SceneDraft) -> Set<String> {
        let all = draft.sources.filter {
            $1.variable != nil || $1.isWholeFile && draft.about.until != nil && needed != nil
        }
        guard !all.isEmpty, draft.isFound || readOptions.mayWant(draft.about.date) else { return [] }
        let read = needed.map {
            $0.union(readOptions.identifiers ?? []).compactMap(draft.band(for:))
                + (readOptions.readsMasks || !$0.isDisjoint(with: draft.masks.keys)
                    ? [BandName.classification] : [])
        }
        return Set(all.keys).intersection(read ?? Array(all.keys))
    }

    private func steps(of whole: SceneDraft) throws -> [SceneDraft] {
        var draft = whole
        var names = cubeBandNames(of: whole)
        for (name, var source) in whole.sources.sorted(by: { $0.key < $1.key }) {
            guard let variable = source.variable else {
                // `SceneAssembler` reports an unreadable raster later.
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
                    "cannot read scene \(whole.address.onOneLine): \(source.address.onOneLine) is not a "
                        + "NetCDF or Zarr dataset with the variable \(wanted.joined(separator: "_")) (it "
                        + "has "
                        + "\(members.prefix(8).map(\.variable.name.onOneLine).joined(separator: ", "))); "
                        + "give the asset's URL as the scene"
                )
            }
            source.address = member.address
            source.number = 1
            source.variable = nil
            source.isWholeFile = true
            draft.sources[name] = source
        }
        let steps = try CubeScenes(files: whole.files, readOptions: readOptions).steps(
            of: draft, stack: { DatedBands($1, within: whole.about.date) }, among: names)
        guard whole.isFound, steps.count > 1, let dates = readOptions.searchedDates else { return steps }
        return steps.filter { $0.about.date?.belongs(to: dates) != false }
    }
}
