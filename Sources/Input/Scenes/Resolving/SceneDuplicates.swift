import Mosaic
import Raster

/// Which of several processings of one acquisition to keep (Compositing.md, Duplicates).
enum SceneDuplicates {
    /// Keeps, of each tile, datatake and data strip, the highest level's processing of the highest baseline,
    /// the later one of two with the same. Pieces of a datatake in different data strips complete each other
    /// and all stay; where a strip is unknown, all of the highest baseline of the datatake stay, for they may
    /// be such pieces. The order is kept.
    static func dropped(_ drafts: [SceneDraft]) -> [SceneDraft] {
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
        let hasUnknownStrip = Set(drafts.filter { $0.about.strip == nil }.compactMap(key))
        var (kept, gone, named) = ([SceneDraft](), [SceneDraft](), Set<[String]>())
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
            if isReplaced { gone.append(draft) } else { kept.append(draft) }
        }
        return note(gone, kept)
    }

    /// Of scenes of one datatake whose data strips are unknown, copies of one have the same name, grids and
    /// file sizes: the first stays, and says so. Halves of a granule may share the name, and both stay.
    static func withoutCopies(_ scenes: [(draft: SceneDraft, scene: Scene)]) -> [Scene] {
        var kept: [(draft: SceneDraft, scene: Scene)] = []
        // Places in `kept` of the scenes without a strip, by tile and datatake.
        var places: [[String]: [Int]] = [:]
        for (draft, scene) in scenes {
            let key = draft.about.strip == nil ? key(draft) : nil
            let twin = key.flatMap { places[$0] }?.first {
                name(draft) == name(kept[$0].draft) && isSame(scene, kept[$0].scene)
            }
            if let twin {
                kept[twin].scene.warnings.append(
                    "ignoring \(draft.address.onOneLine), a copy of the same product")
            } else {
                if let key { places[key, default: []].append(kept.count) }
                kept.append((draft, scene))
            }
        }
        return kept.map(\.scene)
    }

    /// Names scenes of one place that only their names put on one date; nil without any.
    static func warning(about scenes: [Scene]) -> String? {
        var seen: [Grid: [Double: String]] = [:]
        let pairs = scenes.compactMap { scene -> String? in
            guard scene.reading?.dates == .name, scene.pass == nil, let time = scene.acquired,
                let grid = scene.bands.min(by: { $0.key < $1.key })?.value.grid
            else { return nil }
            return seen[grid, default: [:]].updateValue(scene.id, forKey: time).map {
                "\($0.onOneLine) and \(scene.id.onOneLine) have the same bands and place, "
                    + "and their names give the same date, \(Timestamp.day(time))"
            }
        }
        return pairs.first.map {
            $0 + (pairs.count > 1 ? " (likewise \(pairs.count - 1) more)" : "")
                + "; all of them count. Remove or rename files, or give the pattern of their names with "
                + "`product`"
        }
    }

    /// Without what file managers and browsers add to the name of a second copy.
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

    /// Surface reflectance goes before that at the top of the atmosphere, then the higher baseline, then what
    /// is corrected for slopes.
    private static func rank(_ draft: SceneDraft) -> Double {
        (draft.about.level == "L1C" ? 0 : 100) + (draft.about.baseline ?? 0)
            - (draft.about.isUncorrected ? 0.001 : 0)
    }

    private static func isBetter(_ a: SceneDraft, than b: SceneDraft) -> Bool {
        rank(a) != rank(b) ? rank(a) > rank(b) : a.about.generated ?? 0 > b.about.generated ?? 0
    }

    /// Tells the scenes that stay which ones they stand for: of their own strip, else of their datatake.
    private static func note(_ dropped: [SceneDraft], _ kept: [SceneDraft]) -> [SceneDraft] {
        var noted = kept
        let places = Dictionary(grouping: kept.indices) { key(kept[$0]) }
        for gone in dropped {
            let same = places[key(gone)] ?? []
            guard !same.contains(where: { kept[$0] == gone }) else { continue }
            guard let index = same.first(where: { kept[$0].about.strip == gone.about.strip }) ?? same.first
            else {
                continue
            }
            let isLower = gone.about.level != kept[index].about.level
            let isOlder = gone.about.baseline ?? 0 < kept[index].about.baseline ?? 0
            noted[index].warnings.append(
                "ignoring \(gone.about.id.onOneLine), which has the same tile and datatake, "
                    + (isLower ? "a lower level" : isOlder ? "an older baseline" : "different processing"))
        }
        return noted
    }
}
