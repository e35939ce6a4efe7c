import Basics
import Formats
import Products
import Projection
import Requests

/// Joins scenes of the same area and date that each have only some of the job's bands, such as precipitation
/// and temperature, or a product and its quality layer (Description.md, Scenes). A draft is a scene as known
/// from names and metadata.
struct SceneJoin {
    private struct Part {
        /// The draft's index among all drafts.
        let number: Int
        let draft: SceneDraft
        /// The needed bands that this draft has.
        let bands: Set<String>
        let grid: Grid
    }

    private let needed: Set<String>
    private var overlaps: [[Grid]: Bool] = [:]

    /// Whether parts without a date may join the others if these all have the same date.
    private let joinsUndated: Bool

    init(needed: Set<String>, joinsUndated: Bool) {
        self.needed = needed
        self.joinsUndated = joinsUndated
    }

    /// Returns the joined drafts in their original order. A draft without a counterpart is unchanged.
    ///
    /// - Throws: `SceneError` if the pairing is ambiguous; an error that aborts `work`.
    mutating func joined(_ drafts: [SceneDraft], by work: PlanningWork) throws -> [SceneDraft] {
        let partial = drafts.enumerated().compactMap {
            number, draft -> (number: Int, bands: Set<String>, file: String)? in
            guard draft.parts.isEmpty else { return nil }
            let bands = draft.bands(among: needed)
            let source = bands.min().flatMap(draft.band(for:)).flatMap { draft.sources[$0] }
            return bands == needed ? nil : source.map { (number, bands, $0.address) }
        }
        guard Set(partial.flatMap(\.bands)) == needed else { return drafts }
        try SceneFiles.describe(partial.map { (drafts[$0.number].files, $0.file) }, by: work)
        var unmatched = try partial.map {
            Part(
                number: $0.number, draft: drafts[$0.number], bands: $0.bands,
                grid: try drafts[$0.number].files.info($0.file).grid)
        }
        var replacements: [Int: [SceneDraft]] = [:]
        let times = Set(drafts.compactMap(\.about.acquired))
        let onlyTime = joinsUndated && times.count == 1 ? times.first : nil
        // Parts are first matched by their exact time, and then by their day.
        for (date, assumed) in [(Timestamp.text, nil), (Timestamp.day, onlyTime)] {
            let groups = Dictionary(grouping: unmatched) {
                ($0.draft.about.acquired ?? assumed).map(date) ?? ""
            }
            for (key, parts) in groups.sorted(by: { $0.key < $1.key }) {
                let sets = try combinations([], from: parts)
                let isShared = Set(sets.joined().map(\.number)).count < sets.joined().count
                if isShared { try rejectDoubleUse(sets, isDated: !key.isEmpty) }
                for set in sets {
                    var draft = Self.draft(of: set)
                    // A part that several tiles share counts once where they overlap.
                    if isShared { draft.about.pass = PassRule(constellation: key, seconds: 86_400) }
                    for part in set {
                        replacements[part.number, default: []] += part.number == set[0].number ? [draft] : []
                    }
                }
            }
            unmatched.removeAll { replacements[$0.number] != nil }
        }
        return drafts.indices.flatMap { replacements[$0] ?? [drafts[$0]] }
    }

    /// Returns every combination of parts that extends `chosen` to all needed bands.
    private mutating func combinations(_ chosen: [Part], from all: [Part]) throws -> [[Part]] {
        let has = Set(chosen.flatMap(\.bands))
        guard let band = needed.subtracting(has).min() else { return [chosen] }
        var next = all.filter { $0.bands.contains(band) && $0.bands.isDisjoint(with: has) }
        for part in chosen {
            let same = next.filter { $0.grid.crs == part.grid.crs && $0.grid.bounds == part.grid.bounds }
            next = try same.isEmpty ? next.filter { try overlap($0.grid, part.grid) } : same
            // All reflectance bands of a scene must come from the same image.
            next.removeAll { other in
                [part, other].allSatisfy { !$0.bands.isDisjoint(with: BandName.common) }
                    && !Self.areAlike(part, other)
            }
        }
        if !chosen.isEmpty { try rejectDoubleUse(next.map { chosen + [$0] }, isDated: true) }
        return try next.flatMap { try combinations(chosen + [$0], from: all) }
    }

    private mutating func overlap(_ a: Grid, _ b: Grid) throws -> Bool {
        if a.crs == b.crs, a.bounds.intersects(b.bounds) { return true }
        if let known = overlaps[[a, b]] { return known }
        let (first, second) = try (Area(covering: a.bounds, in: a.crs), Area(covering: b.bounds, in: b.crs))
        let found =
            try (a.crs != b.crs || CoordinateSystem(a.crs).isGeographic) && Footprint(first).touches(second)
        overlaps[[a, b]] = found
        return found
    }

    /// Rejects a part that two scenes on the same grid share, as it would count twice. Tiles may share one.
    private func rejectDoubleUse(_ sets: [[Part]], isDated: Bool) throws {
        var seen: [[Grid]: [Part]] = [:]
        for set in sets {
            guard let other = seen.updateValue(set, forKey: isDated ? set.map(\.grid) : []),
                let (a, b) = zip(other, set).first(where: { $0.number != $1.number })
            else { continue }
            let date = a.draft.about.acquired.map { "on " + Timestamp.day($0) } ?? "without a date"
            throw SceneError(
                "cannot join \(needed.sorted().joined(separator: ", ")) by location and date: both "
                    + "\(a.draft.about.id.onOneLine) and \(b.draft.about.id.onOneLine) have "
                    + "\(a.bands.min() ?? "") \(date); remove one scene, or first merge the scenes of each "
                    + "day in a separate job with `each=day`"
                    + FormulaNames.inspectHint)
        }
    }

    private static func areAlike(_ a: Part, _ b: Part) -> Bool {
        a.draft.about.profile == b.draft.about.profile && a.draft.files.isOnDisk(of: b.draft.files)
            && a.draft.about.datatake == b.draft.about.datatake
            && a.draft.about.baseline == b.draft.about.baseline
            && SceneGeometry.mismatch(["a": a.grid, "b": b.grid]) == nil
    }

    /// Merges the parts. A part of a known product is preferred for naming the scene.
    private static func draft(of set: [Part]) -> SceneDraft {
        var kept: [(part: Part, draft: SceneDraft)] = []
        for part in set.filter({ $0.draft.about.profile != .plain })
            + set.filter({ $0.draft.about.profile == .plain })
        {
            guard let index = kept.firstIndex(where: { areAlike($0.part, part) }) else {
                kept.append((part, part.draft))
                continue
            }
            kept[index].draft.sources.merge(part.draft.sources) { existing, _ in existing }
            kept[index].draft.warnings += part.draft.warnings
        }
        var draft = kept[0].draft
        if let date = set.compactMap(\.draft.about.date).first {
            draft.about.date = draft.about.date ?? date
            for band in set.filter({ $0.draft.about.date == nil }).flatMap(\.bands).sorted() {
                draft.notes.append("\(band): has no date, and is joined with the only date of the job")
            }
        }
        draft.parts = kept.dropFirst().map(\.draft)
        return draft
    }
}

extension Scene {
    /// Adds the bands and the mask of another scene with the same area and date.
    mutating func join(_ part: Scene) {
        bands.merge(part.bands) { existing, _ in existing }
        warnings += part.warnings.filter { !warnings.contains($0) }
        let joined =
            "\(part.bands.keys.sorted().joined(separator: ", ")): joined by location and date "
            + "(\(part.reading?.title ?? ""))"
        let lines = (reading?.bands ?? []) + [joined] + (part.reading?.bands ?? [])
        reading?.bands = lines
        if let mask = part.classification { add(mask: mask, titled: part.reading?.mask ?? "") }
    }

    /// Adds a mask to any that the scene already has.
    mutating func add(mask: Band, titled title: String) {
        guard let existing = classification else {
            classification = mask
            reading?.mask = title
            return
        }
        guard existing.grid.crs == mask.grid.crs else {
            return warnings.append(
                "its second mask (\(title)) is not used, because it has a different CRS than the first mask")
        }
        var first = mask
        first.parts = nil
        classification?.parts = (existing.parts ?? []) + [first] + (mask.parts ?? [])
        reading?.mask? += " and \(title)"
    }
}

extension SceneDraft {
    /// Returns the identifiers in `words` that name a band of this draft or of a part joined to it.
    func joinedBands(among words: Set<String>) -> Set<String> {
        Set(([self] + parts).flatMap { $0.bands(among: words) })
    }
}
