public import Basics
public import Requests

/// Finds out which calendar periods of a job have scenes, without listing all scenes. It does no I/O: search
/// `gap` for a few scenes, pass them to `take`, and repeat until `gap` is nil.
public struct PeriodCensus {
    private let dates: ClosedRange<Double>
    private let timeline: Timeline
    /// Has the periods as its steps. It has none if no result depends on periods.
    private let calendar: TimeRules
    /// The runs of consecutive periods that have yet to be searched.
    private var gaps: [ArraySlice<TimeStep>] = []
    private var occupied: Set<TimeStep> = []
    /// One scene of each period that only a search of a gap has found.
    public private(set) var witnesses: [FoundScene] = []

    /// - Parameter known: the scenes that have been found already.
    /// - Throws: `RequestError` for an invalid formula.
    public init(of request: MosaicRequest, within dates: ClosedRange<Double>, known: [FoundScene]) throws {
        self.dates = dates
        let timeline = try request.timeline()
        self.timeline = timeline
        let rule = request.timeRules.steps ?? request.each?.inOneYear ?? (timeline.isSelective ? .month : nil)
        calendar = TimeRules(months: request.months, step: rule)
        occupied = Set(known.compactMap(period))
        gaps = calendar.steps(from: dates.lowerBound, to: dates.upperBound).split { step in
            occupied.contains(step) || neededDays(of: step).isEmpty
        }
    }

    /// The dates to search next.
    public var gap: DateRange? {
        guard let first = gaps.last?.first.flatMap({ neededDays(of: $0).first }),
            let last = gaps.last?.last.flatMap({ neededDays(of: $0).last })
        else { return nil }
        return DateRange(from: max(first, dates.lowerBound), to: min(last + 86_399, dates.upperBound))
    }

    /// Records some scenes of `gap`. An empty list means that it has none.
    public mutating func take(_ scenes: [FoundScene]) {
        guard let searched = gaps.popLast(), !scenes.isEmpty else { return }
        for scene in scenes {
            if let period = period(of: scene), occupied.insert(period).inserted { witnesses.append(scene) }
        }
        let rest = searched.split(whereSeparator: occupied.contains)
        if rest.first?.count != searched.count {
            gaps += rest
        } else if searched.count > 1 {
            // The scenes were of other months, or composites that began earlier.
            gaps += [searched.prefix(searched.count / 2), searched.dropFirst(searched.count / 2)]
        }
    }

    /// The first and the last second of each period with scenes, or of all dates in a job without periods.
    public var times: [Double] {
        guard !occupied.isEmpty else { return [dates.lowerBound, dates.upperBound] }
        return occupied.flatMap { step in
            let whole = step.covered.lowerBound...step.covered.upperBound - 1
            let part = whole.overlaps(dates) ? whole.clamped(to: dates) : whole
            return [part.lowerBound, part.upperBound]
        }.sorted()
    }

    private func period(of scene: FoundScene) -> TimeStep? {
        scene.acquired.flatMap { timeline.needs($0) ? calendar.step(at: $0) : nil }
    }

    /// Returns the starts of a period's days whose scenes can affect the result.
    private func neededDays(of step: TimeStep) -> [Double] {
        stride(from: step.covered.lowerBound, to: step.covered.upperBound, by: 86_400).filter {
            dates.overlaps($0...$0 + 86_399) && timeline.needs($0 + 43_200)
        }
    }
}
