import Mosaic
import Raster

/// Makes one scene of those of a place and a date that each have only some of the job's bands: rain and heat,
/// or a product and its quality (Description.md, Joining).
struct SceneJoin {
    private struct Part {
        /// Its place among all drafts.
        let number: Int
        let draft: SceneDraft
        /// Those of the job that it has.
        let bands: Set<String>
        let grid: Grid
    }

    private let needed: Set<String>
    private var overlaps: [[Grid]: Bool] = [:]

    init(needed: Set<String>) { self.needed = needed }

    /// The drafts in their order. One that nothing completes stays as it is.
    ///
    /// - Throws: `SceneError` where it is open which belong together; what ends `work`.
    mutating func joined(_ drafts: [SceneDraft], by work: PlanningWork) throws -> [SceneDraft] {
        let partial = drafts.enumerated().compactMap {
            number, draft -> (number: Int, bands: Set<String>, file: String)? in
            guard draft.parts.isEmpty else { return nil }
            let bands = draft.bands(among: needed)
            let source = bands.min().flatMap(draft.band(meant:)).flatMap { draft.sources[$0] }
            return bands == needed ? nil : source.map { (number, bands, $0.address) }
        }
        guard Set(partial.flatMap(\.bands)) == needed else { return drafts }
        try SceneFiles.describe(partial.map { (drafts[$0.number].files, $0.file) }, by: work)
        var left = try partial.map {
            Part(
                number: $0.number, draft: drafts[$0.number], bands: $0.bands,
                grid: try drafts[$0.number].files.info($0.file).grid)
        }
        var made: [Int: [SceneDraft]] = [:]
        // Parts of the same instant go before those of the same day.
        for date in [Timestamp.text, Timestamp.day] {
            let groups = Dictionary(grouping: left) { $0.draft.about.acquired.map(date) ?? "" }
            for (key, parts) in groups.sorted(by: { $0.key < $1.key }) {
                let sets = try complete([], from: parts)
                let isShared = Set(sets.joined().map(\.number)).count < sets.joined().count
                if isShared { try checkShared(sets, isDated: !key.isEmpty) }
                for set in sets {
                    var draft = Self.draft(of: set)
                    // What several tiles share counts once where they overlap.
                    if isShared { draft.about.pass = PassRule(constellation: key, seconds: 86_400) }
                    for part in set {
                        made[part.number, default: []] += part.number == set[0].number ? [draft] : []
                    }
                }
            }
            left.removeAll { made[$0.number] != nil }
        }
        return drafts.indices.flatMap { made[$0] ?? [drafts[$0]] }
    }

    /// All ways to give some parts the bands that they lack.
    private mutating func complete(_ chosen: [Part], from all: [Part]) throws -> [[Part]] {
        let has = Set(chosen.flatMap(\.bands))
        guard let band = needed.subtracting(has).min() else { return [chosen] }
        var next = all.filter { $0.bands.contains(band) && $0.bands.isDisjoint(with: has) }
        for part in chosen {
            let same = next.filter { $0.grid.crs == part.grid.crs && $0.grid.bounds == part.grid.bounds }
            next = try same.isEmpty ? next.filter { try overlap($0.grid, part.grid) } : same
            // The reflectance of a scene is that of one picture.
            next.removeAll { other in
                [part, other].allSatisfy { !$0.bands.isDisjoint(with: BandName.common) }
                    && !Self.areAlike(part, other)
            }
        }
        if !chosen.isEmpty { try checkShared(next.map { chosen + [$0] }, isDated: true) }
        return try next.flatMap { try complete(chosen + [$0], from: all) }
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

    /// Tiles may share a part. Two scenes of one place may not, for it would count twice.
    private func checkShared(_ sets: [[Part]], isDated: Bool) throws {
        var seen: [[Grid]: [Part]] = [:]
        for set in sets {
            guard let other = seen.updateValue(set, forKey: isDated ? set.map(\.grid) : []),
                let (a, b) = zip(other, set).first(where: { $0.number != $1.number })
            else { continue }
            let date = a.draft.about.acquired.map { "on " + Timestamp.day($0) } ?? "without a date"
            throw SceneError(
                "cannot join \(needed.sorted().joined(separator: ", ")) by place and date: "
                    + "both \(a.draft.about.id.onOneLine) and "
                    + "\(b.draft.about.id.onOneLine) have \(a.bands.min() ?? "") \(date); "
                    + "remove one, or first make one raster of each day with `each=day`" + BandWords.pointer)
        }
    }

    private static func areAlike(_ a: Part, _ b: Part) -> Bool {
        a.draft.about.profile == b.draft.about.profile && a.draft.files.isOnDisk(of: b.draft.files)
            && a.draft.about.datatake == b.draft.about.datatake
            && a.draft.about.baseline == b.draft.about.baseline
            && SceneGeometry.mismatch(["a": a.grid, "b": b.grid]) == nil
    }

    /// A product names the scene before plain numbers do.
    private static func draft(of set: [Part]) -> SceneDraft {
        var kept: [(part: Part, draft: SceneDraft)] = []
        for part in set.filter({ $0.draft.about.profile != .plain })
            + set.filter({ $0.draft.about.profile == .plain })
        {
            guard let place = kept.firstIndex(where: { areAlike($0.part, part) }) else {
                kept.append((part, part.draft))
                continue
            }
            kept[place].draft.sources.merge(part.draft.sources) { own, _ in own }
            kept[place].draft.warnings += part.draft.warnings
        }
        var draft = kept[0].draft
        draft.parts = kept.dropFirst().map(\.draft)
        return draft
    }
}

extension Scene {
    /// Takes the bands and the mask of another scene of its place and date.
    mutating func join(_ part: Scene) {
        bands.merge(part.bands) { own, _ in own }
        warnings += part.warnings.filter { !warnings.contains($0) }
        let joined =
            "\(part.bands.keys.sorted().joined(separator: ", ")): joined by place and date "
            + "(\(part.reading?.title ?? ""))"
        let lines = (reading?.bands ?? []) + [joined] + (part.reading?.bands ?? [])
        reading?.bands = lines
        if let mask = part.classification { add(mask: mask, titled: part.reading?.mask ?? "") }
    }

    /// Hides what a further mask hides.
    mutating func add(mask: Band, titled title: String) {
        guard let own = classification else {
            classification = mask
            reading?.mask = title
            return
        }
        guard own.grid.crs == mask.grid.crs else {
            return warnings.append(
                "its second mask (\(title)) has another coordinate system, and is not used")
        }
        var first = mask
        first.parts = nil
        classification?.parts = (own.parts ?? []) + [first] + (mask.parts ?? [])
        reading?.mask? += " and \(title)"
    }
}

extension SceneDraft {
    /// Returns those of some bands that it has, itself or in the parts that were joined to it.
    func joinedBands(among words: Set<String>) -> Set<String> {
        Set(([self] + parts).flatMap { $0.bands(among: words) })
    }
}
