import Basics
import Products
import Requests

/// Filters a request's scenes by date, cloud cover and STAC properties.
struct SceneSelector {
    private let dates: DateRange?
    private let maxCloud: Double?

    init(_ request: MosaicRequest) {
        dates = request.datetime
        maxCloud = request.maxCloud
    }

    /// Returns why a scene is excluded by its date or cloud cover, or nil if it is kept.
    private func exclusion(of scene: Acquisition) -> (reason: String, isUnknown: Bool)? {
        if let dates {
            guard let date = scene.date else { return ("unknown date", true) }
            if !date.belongs(to: dates) { return (Timestamp.day(date.start), false) }
        }
        guard let maxCloud else { return nil }
        guard let cloud = scene.cloudCover else { return ("unknown cloud cover", true) }
        return cloud > maxCloud ? ("\(Self.shown(cloud)) % clouds", false) : nil
    }

    /// Returns the scenes to keep, and a warning about those that were excluded because their date or cloud
    /// cover is unknown. The user asked for the other exclusions, so they cause no warning.
    ///
    /// - Parameter others: the number of further scenes in the job, which are not filtered here.
    /// - Throws: `SceneError` if the job has no scene left.
    func choose(_ drafts: [SceneDraft], besides others: Int) throws -> (kept: [SceneDraft], note: String?) {
        guard dates != nil || maxCloud != nil else { return (drafts, nil) }
        var (excluded, unknown) = ([String](), [String]())
        let kept = drafts.filter { draft in
            guard let (reason, isUnknown) = exclusion(of: draft.about) else { return true }
            let name = "\(draft.about.id.onOneLine) (\(reason))"
            excluded.append(name)
            if isUnknown { unknown.append(name) }
            return false
        }
        func list(_ names: [String]) -> String {
            names.prefix(5).joined(separator: ", ") + (names.count > 5 ? " and \(names.count - 5) more" : "")
        }
        guard excluded.isEmpty || !kept.isEmpty || others > 0 else {
            throw SceneError(
                "no scene matches \(limitsText): "
                    + (rangeAdvice(drafts) ?? "\(list(excluded)); \(limitAdvice(drafts))")
                    + ", or name other scenes" + FormulaNames.inspectHint)
        }
        guard !unknown.isEmpty else { return (kept, excluded.isEmpty ? nil : percentAdvice) }
        return (
            kept, "left out \(unknown.count) of \(drafts.count) scenes for \(limitsText): \(list(unknown))"
        )
    }

    /// Names the dates of the scenes, if all of them are outside the requested ones.
    private func rangeAdvice(_ drafts: [SceneDraft]) -> String? {
        let known = drafts.compactMap(\.about.date)
        guard let dates, known.count == drafts.count, !known.contains(where: { $0.belongs(to: dates) }),
            let first = known.map(\.start).min(), let last = known.map(\.start).max()
        else { return nil }
        return "the scenes are from \(DateRange(from: first, to: last).sentence); choose dates such as "
            + "`datetime=\(Timestamp.day(last).prefix(4))`"
    }

    /// Names a change of the limits that keeps a scene.
    private func limitAdvice(_ drafts: [SceneDraft]) -> String {
        let inDates = drafts.map(\.about).filter { scene in
            dates.map { scene.date?.belongs(to: $0) == true } ?? true
        }
        guard let maxCloud, !inDates.isEmpty else { return "leave out `datetime`" }
        guard let least = inDates.compactMap(\.cloudCover).min() else { return "leave out `max_cloud`" }
        if let percentAdvice, least <= 100 * maxCloud { return percentAdvice }
        return "for the clearest scene set `max_cloud=\(Self.shown(least.rounded(.up)))`"
    }

    private var percentAdvice: String? {
        guard let maxCloud, maxCloud > 0, maxCloud < 1 else { return nil }
        let percent = Self.shown(100 * maxCloud)
        return "`max_cloud` is a percentage, so for \(percent) % set `max_cloud=\(percent)`"
    }

    /// Returns the scenes that match a filter, and any warning. A scene without an item has the properties
    /// `id`, `datetime` and `eo:cloud_cover`.
    ///
    /// - Parameter others: the number of further scenes in the job that have already matched.
    /// - Throws: `SceneError` when none stays.
    static func applyFilter(_ filter: ItemFilter?, _ drafts: [SceneDraft], besides others: Int) throws -> (
        kept: [SceneDraft], note: String?
    ) {
        guard let filter, !drafts.isEmpty else { return (drafts, nil) }
        var rejected: [[String: ItemFilter.Value]] = []
        let kept = drafts.filter { draft in
            var properties: [String: ItemFilter.Value] = ["id": .text(draft.about.id)]
            properties["datetime"] = draft.about.acquired.map { .text(Timestamp.text($0)) }
            properties["eo:cloud_cover"] = draft.about.cloudCover.map { .number($0) }
            properties = draft.about.properties ?? properties
            if filter.holds(for: properties) == true { return true }
            rejected.append(properties)
            return false
        }
        guard kept.count + others > 0 else {
            throw SceneError(
                "`filter` matches none of the \(drafts.count) scenes: \(filter.values(in: rejected)); "
                    + "\(ItemFilter.remedy)"
            )
        }
        return (kept, filter.warning(about: rejected))
    }

    /// Dates all scenes of a pass that crosses midnight (UTC) to the day on which it began.
    static func datedByPass(_ drafts: [SceneDraft]) -> [SceneDraft] {
        let margin = 2 * Overpass.maxDuration
        let nearMidnight = drafts.indices.filter { index in
            drafts[index].about.acquired.map { abs($0.remainder(dividingBy: 86_400)) < margin } ?? false
        }
        let numbers = Overpasses(nearMidnight.map { drafts[$0].about.scene }).numbers
        let passes = Dictionary(grouping: nearMidnight.indices) { numbers[$0] }
        var dated = drafts
        for members in passes.values.map({ $0.map { nearMidnight[$0] } }) {
            guard let first = members.compactMap({ drafts[$0].about.acquired }).min() else { continue }
            let day = Timestamp.day(first)
            for index in members where drafts[index].about.acquired.map(Timestamp.day) != day {
                dated[index].about.acquired = first
                dated[index].warnings.append(
                    "the satellite pass began before midnight (UTC), so the scene is dated to the previous "
                        + "day"
                )
            }
        }
        return dated
    }

    /// Returns the scenes that can affect the result: those in the request's months and in the periods that
    /// its expressions name. The files of other scenes are never opened.
    ///
    /// - Throws: `SceneError` when there is none, or a scene has no date.
    static func inRequestedPeriods(_ drafts: [SceneDraft], by request: MosaicRequest) throws -> [SceneDraft] {
        let timeline = try request.timeline()
        guard timeline.isSelective else { return drafts }
        let monthOption = request.months.map { ["`months=\($0)`"] } ?? []
        let wanted = (monthOption + timeline.brackets.map { "[\($0.text)]" }).joined(separator: ", ")
        let times = try drafts.map { draft in
            guard let acquired = draft.about.acquired else {
                throw SceneError(
                    "cannot choose scenes for \(wanted): scene \(draft.about.id.onOneLine) has no "
                        + "acquisition date; \(Scene.dateAdvice(after: draft.warnings)), or remove the scene"
                        + FormulaNames.inspectHint)
            }
            return acquired
        }
        let kept = zip(drafts, times).filter { timeline.needs($1) }.map(\.0)
        guard kept.isEmpty, let first = times.min(), let last = times.max() else { return kept }
        if request.step != nil, request.months == nil,
            timeline.brackets.contains(where: { times.contains(where: $0.contains) })
        {
            throw SceneError("\(wanted) covers only part of a time step; use `step=date`")
        }
        throw SceneError(
            "no scene is left for \(wanted): the scenes are from "
                + "\(DateRange(from: first, to: last).sentence); choose other dates, or name other scenes")
    }

    /// The limits in request syntax, such as `datetime=2024-07`.
    private var limitsText: String {
        let limits = [
            dates.map { "`datetime=\($0.text)`" }, maxCloud.map { "`max_cloud=\(Self.shown($0))`" },
        ]
        return limits.compactMap { $0 }.joined(separator: " and ")
    }

    private static func shown(_ percent: Double) -> String {
        let rounded = (percent * 100).rounded() / 100
        return rounded == rounded.rounded() ? "\(Int(rounded))" : "\(rounded)"
    }
}
