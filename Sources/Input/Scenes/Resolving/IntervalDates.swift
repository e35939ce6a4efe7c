import Basics
import Products
import Requests

/// Dates the totals, means and extremes of GRIB files to the start of their intervals, as `TimeAxis` does for
/// NetCDF. GRIB stamps them with the end, which would put the rain of 31 March into April.
enum IntervalDates {
    /// Running totals keep their dates, because they all have the same start. So do bands that a formula
    /// combines with an instant.
    ///
    /// - Parameter groups: returns the sets of bands that must stay in one scene.
    static func redated(_ drafts: [SceneDraft], groups: () throws -> [Set<String>]) rethrows -> [SceneDraft] {
        var intervals: [String: Set<ClosedRange<Double>>] = [:]
        for draft in drafts {
            for (name, source) in draft.sources {
                guard let length = source.interval, length > 0, let end = draft.about.acquired else {
                    continue
                }
                intervals[name, default: []].insert(end - length...end)
            }
        }
        guard !intervals.isEmpty else { return drafts }
        let separate = Set(intervals.filter { Set($1.map(\.lowerBound)).count == $1.count }.keys)
        let tied = Set(try groups().filter { Set($0.map { intervals[$0] }).count > 1 }.joined())
        return drafts.flatMap { draft -> [SceneDraft] in
            var rest = draft
            var moved: [Double: SceneDraft] = [:]
            for name in separate.sorted() {
                guard let length = draft.sources[name]?.interval, let end = draft.about.acquired else {
                    continue
                }
                rest.sources[name]?.interval = nil
                if tied.contains(name) {
                    rest.warnings.append(
                        "\(name) is dated to the end of its interval, because it is combined with a band of "
                            + "that time, so an interval that ends at midnight counts for the next day; for "
                            + "totals by day or month, use \(name) in a job of its own")
                } else {
                    moved[length, default: emptyCopy(of: draft, from: end - length, to: end)].sources[name] =
                        rest.sources.removeValue(forKey: name)
                }
            }
            return moved.sorted { $0.key > $1.key }.map(\.value)
                + (moved.isEmpty || rest.hasBands ? [rest] : [])
        }
    }

    private static func emptyCopy(of draft: SceneDraft, from start: Double, to end: Double) -> SceneDraft {
        var copy = draft
        copy.sources = [:]
        copy.about.date = SceneDate(start, until: end - 1, .file)
        copy.notes.append("time: each interval is dated to its start")
        for text in [Timestamp.text, Timestamp.day] where draft.about.id.hasSuffix(text(end)) {
            copy.about.id = draft.about.id.dropLast(text(end).count) + text(start)
        }
        return copy
    }
}
