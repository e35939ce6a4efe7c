import Mosaic
import Raster

/// Leaves out the scenes that a request names and does not want: those of other dates, and cloudy ones.
struct SceneSelector {
    private let dates: DateRange?
    private let maxCloud: Double?

    init(_ request: MosaicRequest) { (dates, maxCloud) = (request.datetime, request.maxCloud) }

    /// What of a scene speaks against it: its date, its clouds, or that nobody knows them; nil when it stays.
    private func fault(of scene: Acquisition) -> String? {
        if let dates {
            guard let date = scene.date else { return "unknown date" }
            if !date.belongs(to: dates) { return Timestamp.day(date.start) }
        }
        guard let maxCloud else { return nil }
        guard let cloud = scene.cloudCover else { return "unknown cloud cover" }
        return cloud > maxCloud ? "\(Self.shown(cloud)) % clouds" : nil
    }

    /// The scenes that stay, and a sentence about the others; nil when there are none.
    ///
    /// - Parameter others: scenes of the job that nobody has to choose from.
    /// - Throws: `SceneError` when none stays.
    func choose(_ drafts: [SceneDraft], besides others: Int) throws -> (kept: [SceneDraft], note: String?) {
        guard dates != nil || maxCloud != nil else { return (drafts, nil) }
        var left: [String] = []
        let kept = drafts.filter { draft in
            guard let fault = fault(of: draft.about) else { return true }
            left.append("\(draft.about.id.onOneLine) (\(fault))")
            return false
        }
        guard !left.isEmpty else { return (kept, nil) }
        let names =
            left.prefix(5).joined(separator: ", ") + (left.count > 5 ? " and \(left.count - 5) more" : "")
        guard !kept.isEmpty || others > 0 else {
            throw SceneError(
                "no scene is left for \(wishes): \(names); choose other limits, or name other scenes"
                    + BandWords.pointer)
        }
        return (kept, "left out \(left.count) of \(drafts.count) scenes for \(wishes): \(names)")
    }

    /// The scenes that meet a filter, and what its user should know. One without an item has `id`, `datetime`
    /// and `eo:cloud_cover`.
    ///
    /// - Parameter others: scenes of the job that have met it already.
    /// - Throws: `SceneError` when none stays.
    static func meeting(_ filter: ItemFilter?, _ drafts: [SceneDraft], besides others: Int) throws -> (
        kept: [SceneDraft], note: String?
    ) {
        guard let filter, !drafts.isEmpty else { return (drafts, nil) }
        var rejected: [[String: ItemFilter.Value]] = []
        let kept = drafts.filter { draft in
            var own: [String: ItemFilter.Value] = ["id": .text(draft.about.id)]
            own["datetime"] = draft.about.acquired.map { .text(Timestamp.text($0)) }
            own["eo:cloud_cover"] = draft.about.cloudCover.map { .number($0) }
            own = draft.about.properties ?? own
            if filter.holds(for: own) == true { return true }
            rejected.append(own)
            return false
        }
        guard kept.count + others > 0 else {
            throw SceneError(
                "`filter` leaves none of the \(drafts.count) scenes: \(filter.values(in: rejected)); "
                    + "\(ItemFilter.remedy)"
            )
        }
        return (kept, filter.warning(about: rejected))
    }

    /// The same scenes, where those of a pass that crosses midnight in UTC have the day on which it began.
    static func datedByPass(_ drafts: [SceneDraft]) -> [SceneDraft] {
        let reach = 2 * Overpass.longest
        let near = drafts.indices.filter { place in
            drafts[place].about.acquired.map { abs($0.remainder(dividingBy: 86_400)) < reach } ?? false
        }
        let numbers = Overpasses(near.map { drafts[$0].about.scene }).numbers
        let passes = Dictionary(grouping: near.indices) { numbers[$0] }
        var dated = drafts
        for members in passes.values.map({ $0.map { near[$0] } }) {
            guard let first = members.compactMap({ drafts[$0].about.acquired }).min() else { continue }
            let day = Timestamp.day(first)
            for place in members where drafts[place].about.acquired.map(Timestamp.day) != day {
                dated[place].about.acquired = first
                dated[place].warnings.append("its pass began before midnight (UTC); it counts for that day")
            }
        }
        return dated
    }

    /// The scenes that can change a result: those of the request's months, and of the periods that its
    /// expressions name. No file of another one is opened.
    ///
    /// - Throws: `SceneError` when there is none, or a scene has no date.
    static func needed(_ drafts: [SceneDraft], by request: MosaicRequest) throws -> [SceneDraft] {
        let timeline = try request.timeline()
        guard timeline.isSelective else { return drafts }
        let wishes = request.months.map { ["`months=\($0)`"] } ?? []
        let wanted = (wishes + timeline.brackets.map { "[\($0.text)]" }).joined(separator: ", ")
        let times = try drafts.map { draft in
            guard let acquired = draft.about.acquired else {
                throw SceneError(
                    "cannot choose scenes for \(wanted): scene \(draft.about.id.onOneLine) has no "
                        + "acquisition date; remove it, or put its STAC item beside it" + BandWords.pointer)
            }
            return acquired
        }
        let kept = zip(drafts, times).filter { timeline.needs($1) }.map(\.0)
        guard kept.isEmpty, let first = times.min(), let last = times.max() else { return kept }
        throw SceneError(
            "no scene is left for \(wanted): the scenes are from "
                + "\(DateRange(from: first, to: last).sentence); choose other dates, or name other scenes")
    }

    /// `datetime=2024-07`, as a request has it.
    private var wishes: String {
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
