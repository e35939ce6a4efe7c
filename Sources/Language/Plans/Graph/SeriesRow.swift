import Basics
import Requests

/// One entry of a task's time series: a scene, a satellite pass or a time step. Statistics use it to filter
/// and order their inputs.
struct SeriesRow: Sendable {
    /// Seconds since 1970, or NaN if unknown.
    let time: Double
    /// The position in the task's list of scenes, passes or steps, from 1.
    let position: Int
    /// The cloud cover in percent.
    var cloudCover = 100.0
    /// Whether the row lies in the period, such as a month, for which the mosaic is made.
    var isInPeriod = true
    /// The numbers of the scopes that include the row. A scope is the set of dates that an output uses.
    var scopes: [Int] = []
    /// Is set if the row is a step.
    var step: TimeStep?

    /// Returns whether the row is in a date range, or in the mosaic's period for nil.
    func lies(in dates: DateRange?) -> Bool {
        dates.map { step?.lies(in: $0) ?? $0.contains(time) } ?? isInPeriod
    }

    func belongs(to period: ColumnPeriod) -> Bool { period.contains(step?.centre ?? time) }

    func isAmong(_ rows: GraphNode.Rows) -> Bool {
        switch rows {
        case .steps, .all: true
        case .period, .recurring: isInPeriod
        case .scope(let scope): scopes.contains(scope)
        }
    }

    func key(in order: Statistic.Order) -> (Double, Int) {
        let seconds = time.isNaN ? 0 : time
        return switch order {
        case .time: (seconds, position)
        case .newest: (-seconds, -position)
        case .planned: (0, position)
        case .reversed: (0, -position)
        case .leastCloud: (cloudCover, position)
        }
    }
}
