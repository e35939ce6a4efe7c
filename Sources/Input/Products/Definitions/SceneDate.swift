package import Basics
package import Requests

/// Holds the instant, day or period of a scene in seconds since 1970 (UTC), and where the date came from.
package struct SceneDate: Hashable {
    /// Temporal statistics use this as the scene's time.
    package var start: Double
    /// The last second of a period; nil for an instant or a day.
    package var end: Double?
    package var origin: FactOrigin
    /// See `Scene.firstObserved`.
    package var firstObserved: Double?
    package var lastObserved: Double?

    package init(_ start: Double, until end: Double? = nil, _ origin: FactOrigin) {
        self.start = start
        self.end = end.flatMap { $0 - start >= 86_400 ? $0 : nil }
        self.origin = origin
    }

    /// Dates an Arbutus output by the name of its period, or else by the time span of its scenes.
    package init?(period: String?, from first: String?, to last: String?, _ origin: FactOrigin) {
        if let named = period.flatMap({ NamedDate.of([$0]) }) {
            self.init(named.start, until: named.end, origin)
        } else if let start = first.flatMap(Timestamp.seconds), last?.hasPrefix("9999") != true {
            self.init(start, until: last.flatMap(Timestamp.seconds), origin)
        } else {
            return nil
        }
        firstObserved = first.flatMap(Timestamp.seconds)
        lastObserved = last.flatMap(Timestamp.seconds) ?? firstObserved
    }

    /// Returns whether the date starts within a range or covers all of it, as an annual map covers July.
    package func belongs(to dates: DateRange) -> Bool {
        dates.contains(start) || start <= dates.start ?? -.infinity && dates.end ?? .infinity <= end ?? start
    }
}
