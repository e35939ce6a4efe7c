public import Basics

/// Formats a bounding box for messages, and suggests corrections if its numbers are in the wrong order.
extension Area {
    /// The valid areas that result if the four numbers are read in the orders of other programs:
    /// west,east,south,north, and the orders that begin with a latitude.
    public var otherOrders: [Area] {
        let (a, b, c, d) = (west, south, east, north)
        return [
            Area(west: a, south: c, east: b, north: d), Area(west: b, south: a, east: d, north: c),
            Area(west: b, south: c, east: d, north: a), Area(west: c, south: a, east: d, north: b),
        ].filter { $0 != self && $0.west < $0.east && (try? $0.validate()) != nil }
    }

    /// The area in the syntax of the `bbox` option: `15.01,46.92,15.03,46.95`.
    public var numbers: String {
        [west, south, east, north].map(RequestError.formatted).joined(separator: ",")
    }

    /// The area as display text: `15.01–15.03° E, 46.92–46.95° N`.
    public var sentence: String {
        Self.span(west, east, "W", "E") + ", " + Self.span(south, north, "S", "N")
    }

    private static func span(_ low: Double, _ high: Double, _ negative: String, _ positive: String) -> String
    {
        func shown(_ degrees: Double) -> String {
            RequestError.formatted((degrees.magnitude * 10_000).rounded() / 10_000)
        }
        if low >= 0, high >= 0 { return "\(shown(low))–\(shown(high))° \(positive)" }
        if low <= 0, high <= 0 { return "\(shown(low))–\(shown(high))° \(negative)" }
        return [low, high].map { "\(shown($0))° \($0 < 0 ? negative : positive)" }.joined(separator: "–")
    }
}
