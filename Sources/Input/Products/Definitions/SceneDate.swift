import Mosaic

/// An instant, a day or a longer period, and who says it. In seconds since 1970, UTC.
struct SceneDate: Hashable {
    /// Statistics over time place the scene here.
    var start: Double
    /// The last second of a period; nil for an instant or a day.
    var end: Double?
    var origin: FactOrigin

    init(_ start: Double, until end: Double? = nil, _ origin: FactOrigin) {
        (self.start, self.end, self.origin) = (start, end.flatMap { $0 - start >= 86_400 ? $0 : nil }, origin)
    }

    /// That of one of our outputs: the period that it is named for, else the time of its scenes.
    init?(period: String?, from first: String?, to last: String?, _ origin: FactOrigin) {
        if let named = period.flatMap({ NamedDate.of([$0]) }) {
            self.init(named.start, until: named.end, origin)
        } else if let start = first.flatMap(Timestamp.seconds), last?.hasPrefix("9999") != true {
            self.init(start, until: last.flatMap(Timestamp.seconds), origin)
        } else {
            return nil
        }
    }

    /// Whether it begins within some dates, or holds all of them, as the map of a year holds its July.
    func belongs(to dates: DateRange) -> Bool {
        dates.contains(start) || start <= dates.start ?? -.infinity && dates.end ?? .infinity <= end ?? start
    }
}
