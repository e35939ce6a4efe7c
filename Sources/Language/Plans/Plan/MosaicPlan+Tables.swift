public import Basics
import Requests

// Provides the dates, scenes and notes for the zonal statistics tables of a plan.
extension MosaicPlan {
    /// Whether the plan makes tables instead of rasters.
    public var makesTables: Bool {
        if case .tables = result { true } else { false }
    }

    /// Whether the plan makes one table with a row for each pixel.
    public var listsPixels: Bool {
        if case .tables(let tables, _) = result { tables.kind == .pixels } else { false }
    }

    /// The number of fields, or nil if the plan makes no tables.
    public var fieldCount: Int? {
        if case .tables(let tables, _) = result { tables.fields.count } else { nil }
    }

    /// Returns the first and last day of a mosaic's period in ISO 8601, or empty strings if no scene has a
    /// date.
    public func days(ofMosaic number: Int) -> (from: String, to: String) {
        let acquired = days(ofScenes: periodScenes(ofMosaic: number))
        guard let name = period(ofMosaic: number)?.name else { return acquired }
        let ends = name.split(separator: "_").map { String($0) }
        if ends.count == 2 { return (ends[0], ends[1]) }
        let parts = name.split(separator: "-").compactMap { Int($0) }
        // The name is `2024`, `2024-07` or `2024-07-03`.
        switch (parts.count, name.utf8.count) {
        case (1, 4) where rules.time?.months == nil: return ("\(name)-01-01", "\(name)-12-31")
        case (2, 7):
            return ("\(name)-01", "\(name)-\(CivilDate.lastDay(of: parts[1], parts[0]))")
        case (3, 10): return (name, name)
        default: return acquired
        }
    }

    /// The first and the last day of some scenes; empty where none has a date.
    public func days(ofScenes numbers: [Int]) -> (from: String, to: String) {
        let span = Scene.span(of: numbers.lazy.map { scenes[$0] })
        func day(_ time: Double?) -> String {
            time.flatMap(CivilDate.init(secondsSince1970:))?.text(.date) ?? ""
        }
        return (day(span?.lowerBound), day(span?.upperBound))
    }

    /// Returns the scenes acquired in a mosaic's period, although its formulas may also read other periods.
    public func periodScenes(ofMosaic number: Int) -> [Int] {
        guard let period = period(ofMosaic: number) else { return Array(scenes.indices) }
        guard period.span != nil, let time = rules.time else { return period.scenes }
        return period.scenes.filter { time.period(ofObservation: scenes[$0].acquired ?? .nan) == period.name }
    }

    /// Returns the given scenes that intersect a window of the grid.
    public func scenes(among numbers: [Int], in window: PixelWindow) -> [Int] {
        guard !window.isEmpty else { return [] }
        let bounds = grid.bounds(of: window)
        let touching = numbers.filter { extents[$0].intersects(bounds) }
        guard touching.count > 1 else { return touching }
        // A scene that crosses 180° may be in the plan twice.
        var seen: Set<String> = []
        return touching.filter { seen.insert(scenes[$0].id).inserted }
    }

    /// A message that says how the fields are named, if that is known.
    public var fieldNaming: String? {
        guard case .tables(let tables, _) = result else { return nil }
        return tables.fields.nameColumn.map(FieldOutlines.naming)
    }

    /// Notes for the user on how the table's rows were computed, or nil if the job makes a mosaic.
    public var fieldNotes: [String]? {
        guard case .tables(let tables, _) = result else { return nil }
        let combinesDates = (0..<mosaicCount).contains { number in
            let times = periodScenes(ofMosaic: number).compactMap { scenes[$0].acquired }
            return (times.max() ?? 0) - (times.min() ?? 0) >= 30 * 60
        }
        let notes = tables.fields.notes + (tables.kind == .statistics ? variables.compactMap(kindNote) : [])
        guard combinesDates, rules.select != .first || !layers.allSatisfy(\.isOverTime) else { return notes }
        return notes + [
            rules.select == .first
                ? "for each table row, each pixel is taken from its first clear scene; for the mean of all "
                    + "scenes, add `select=mean`"
                : "the dates of each table row are composited with `select=\(rules.select)`"
        ]
    }

    /// Says which columns suit an output of classes or totals, if its table has others.
    private func kindNote(on output: OutputLayer) -> String? {
        let columns = rules.areas?.columns ?? []
        let (name, kind) = (output.name, output.meaning.kind)
        if kind == .classes, rules.areas?.by != name, !columns.contains(.mode) {
            return "\(name) has classes, whose mean is not a class; add `by=\(name)` for the area of each, "
                + "or `columns=mode` for the most frequent one"
        }
        guard kind == .total, columns.contains(.total) else { return nil }
        return "\(name) has counts per cell, which the column total multiplies by the area; `columns=sum` "
            + "adds them up"
    }
}

extension FieldOutlines {
    /// How fields get their names, as a sentence.
    ///
    /// - Parameter column: the name column, or an empty string if the fields are numbered.
    public static func naming(by column: String) -> String {
        column.isEmpty
            ? "fields are numbered, because no column identifies them uniquely"
            : "fields are named by the column \(RequestError.quoted(column))"
    }
}
