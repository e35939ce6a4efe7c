import Basics
import Products
import Requests

/// Removes duplicate scenes, such as several processings of one acquisition (Description.md, Scenes). A
/// draft is a scene as known from names and metadata.
enum SceneDuplicates {
    /// Keeps one draft per tile, datatake and data strip, preferring the highest level, then the highest
    /// baseline, then the latest processing. Different strips complement each other, so all are kept. If a
    /// strip is unknown, all drafts of the highest baseline are kept for that reason. The order is preserved.
    static func withoutSuperseded(_ drafts: [SceneDraft]) -> [SceneDraft] {
        var best: [[String]: Int] = [:]
        var highest: [[String]: Double] = [:]
        for (index, draft) in drafts.enumerated() {
            guard let key = key(draft) else { continue }
            let rank = rank(draft)
            highest[key] = max(highest[key] ?? 0, rank)
            guard let strip = draft.about.strip else { continue }
            if let other = best[key + [strip]], !isBetter(draft, than: drafts[other]) { continue }
            best[key + [strip]] = index
        }
        // A catalogue search has already compared footprints, and kept only complementary pieces.
        let hasUnknownStrip = Set(drafts.filter { $0.about.strip == nil }.compactMap(key)).intersection(
            drafts.filter { !$0.isFound }.compactMap(key))
        var kept = [SceneDraft]()
        var duplicates = [SceneDraft]()
        var named = Set<[String]>()
        for (index, draft) in drafts.enumerated() {
            guard let key = key(draft) else {
                if named.insert([draft.address, draft.about.id] + draft.sources.keys.sorted()).inserted {
                    kept.append(draft)
                }
                continue
            }
            let isReplaced =
                draft.about.strip.map { best[key + [$0]] != index } ?? false
                || hasUnknownStrip.contains(key) && rank(draft) < highest[key]!
            if isReplaced { duplicates.append(draft) } else { kept.append(draft) }
        }
        return addingWarnings(duplicates, kept)
    }

    /// Drops copies among scenes with unknown data strips, with a warning. Copies have the same datatake,
    /// name, grids and file sizes. The halves of a granule may share a name, and both are kept.
    static func withoutCopies(_ scenes: [(draft: SceneDraft, scene: Scene)]) -> [(
        draft: SceneDraft, scene: Scene
    )] {
        var kept: [(draft: SceneDraft, scene: Scene)] = []
        // Indices into `kept` of the scenes without a strip, by tile and datatake.
        var indicesByKey: [[String]: [Int]] = [:]
        for (draft, scene) in scenes {
            let key = draft.about.strip == nil ? key(draft) : nil
            let original = key.flatMap { indicesByKey[$0] }?.first {
                name(draft) == name(kept[$0].draft) && isSame(scene, kept[$0].scene)
            }
            if let original {
                kept[original].scene.warnings.append(
                    "ignoring \(draft.address.onOneLine), a copy of the same product")
            } else {
                if let key { indicesByKey[key, default: []].append(kept.count) }
                kept.append((draft, scene))
            }
        }
        return kept
    }

    /// Returns a warning if files on the same grid got the same date from their names.
    static func warning(about scenes: [Scene]) -> String? {
        var seen: [Grid: [Double: (id: String, file: String)]] = [:]
        let pairs = scenes.compactMap { scene -> String? in
            guard scene.reading?.dates == .name, scene.pass == nil, let time = scene.acquired,
                let band = scene.bands.min(by: { $0.key < $1.key })?.value,
                let other = seen[band.grid, default: [:]].updateValue(
                    (scene.id, band.file.address), forKey: time),
                other.file != band.file.address
            else { return nil }
            return
                "\(other.id.onOneLine) and \(scene.id.onOneLine) have the same bands and location, and their "
                + "file names contain the same date, \(Timestamp.day(time))"
        }
        return pairs.first.map {
            $0 + (pairs.count > 1 ? " (and \(pairs.count - 1) more like these)" : "")
                + "; all of them are used. Remove or rename files, or set `product` to a profile with the "
                + "pattern of their names"
        }
    }

    /// Warns if a band's name is the whole name of some files, and a part of other names on the same grid.
    static func ambiguity(in scenes: [Scene]) -> String? {
        var first: [Grid: [String: String]] = [:]
        for scene in scenes where scene.reading?.evidence == SceneRecognition.Evidence.none {
            for (name, band) in scene.bands.sorted(by: { $0.key < $1.key }) where band.chunks == nil {
                let file = SourceAddress.name(of: band.file.address)
                let other = first[band.grid]?[name] ?? file
                first[band.grid, default: [:]][name] = other
                guard file.utf8.count != other.utf8.count,
                    [file, other].contains(where: { PlainScenes.literalName(of: $0) == name }),
                    case let names = [file, other].map({ PlainScenes.name(of: $0) }), names[0] != names[1],
                    names.allSatisfy({ $0.contains(name) })
                else { continue }
                return "\(name) is ambiguous, so both \(other.onOneLine) and \(file.onOneLine) are read as "
                    + "that band; if they differ, give only one kind of file" + FormulaNames.inspectHint
            }
        }
        return nil
    }

    /// Returns the id without the suffix that file managers and browsers add to duplicates.
    private static func name(_ draft: SceneDraft) -> String {
        draft.about.id.replacing(compiled(/(?: - Copy| copy)?(?: ?\([0-9]+\))?$/), with: "")
    }

    private static func isSame(_ a: Scene, _ b: Scene) -> Bool {
        a.bands.allSatisfy { name, band in
            b.bands[name].map { $0.grid == band.grid && $0.file.size == band.file.size } ?? true
        }
    }

    private static func key(_ draft: SceneDraft) -> [String]? {
        guard let tile = draft.about.tile, let datatake = draft.about.datatake else { return nil }
        return [tile, datatake]
    }

    /// Ranks duplicates: surface reflectance before top-of-atmosphere, then the higher baseline, then
    /// slope-corrected data.
    private static func rank(_ draft: SceneDraft) -> Double {
        (draft.about.level == "L1C" ? 0 : 100) + (draft.about.baseline ?? 0)
            - (draft.about.isUncorrected ? 0.001 : 0)
    }

    private static func isBetter(_ a: SceneDraft, than b: SceneDraft) -> Bool {
        rank(a) != rank(b) ? rank(a) > rank(b) : a.about.generated ?? 0 > b.about.generated ?? 0
    }

    /// Adds a warning about each dropped draft to the kept one of the same strip, or else the same datatake.
    private static func addingWarnings(_ dropped: [SceneDraft], _ kept: [SceneDraft]) -> [SceneDraft] {
        var noted = kept
        let indicesByKey = Dictionary(grouping: kept.indices) { key(kept[$0]) }
        for duplicate in dropped {
            let same = indicesByKey[key(duplicate)] ?? []
            guard !same.contains(where: { kept[$0] == duplicate }) else { continue }
            guard
                let index = same.first(where: { kept[$0].about.strip == duplicate.about.strip }) ?? same.first
            else {
                continue
            }
            let isLower = duplicate.about.level != kept[index].about.level
            let isOlder = duplicate.about.baseline ?? 0 < kept[index].about.baseline ?? 0
            noted[index].warnings.append(
                "ignoring \(duplicate.about.id.onOneLine), which has the same tile and datatake, "
                    + (isLower ? "a lower level" : isOlder ? "an older baseline" : "different processing"))
        }
        return noted
    }
}
