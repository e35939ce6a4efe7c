/// An inclusive time interval in STAC syntax, such as `2024-07-01/2024-07-31`, with `..` for an open end. An
/// end that is a month or a day includes all of it.
public struct DateRange: Codable, Hashable, Sendable {
    /// The original text.
    public let text: String
    /// The start in seconds since 1970, UTC, or nil if it is open.
    public let start: Double?
    /// The last second of the range, or nil if the end is open.
    public let end: Double?

    /// Creates an inclusive range from seconds since 1970.
    public init(from start: Double?, to end: Double?) {
        self.start = start
        self.end = end
        text = [start, end].map { $0.map(Timestamp.text) ?? ".." }.joined(separator: "/")
    }

    /// Reads `2024`, `2024-07`, `2024-07-01`, a time, or a period of these: `2024-07-01/2024-07-31`,
    /// `2024-07-01/..`, `../2024-07`.
    ///
    /// - Throws: `RequestError` that shows the right form.
    public init(_ text: String) throws {
        let plain = text[...].withoutOuterSpaces
        let sides = plain.split(separator: "/", omittingEmptySubsequences: false)
        let periods = sides.map { $0 == ".." || $0.isEmpty ? nil : Self.period($0) }
        let isOpen = sides.map { $0 == ".." || $0.isEmpty }
        guard (1...2).contains(sides.count), zip(periods, isOpen).allSatisfy({ $0 != nil || $1 }),
            !isOpen.allSatisfy({ $0 })
        else { throw Self.invalidDateError(text) }
        start = periods[0]?.lowerBound
        end = periods[periods.count - 1]?.upperBound
        if let start, let end, start > end {
            throw RequestError(
                "the period \(RequestError.quoted(text)) ends before it starts; write the earlier date first")
        }
        self.text = plain
    }

    /// Also reads the periods that end now, `2024-07-01/now` and `P30D/now` with a duration of ISO 8601. They
    /// have no `start` and `end` until they are `resolved`.
    public init(possiblyRelative text: String) throws {
        let plain = text[...].withoutOuterSpaces
        guard plain.hasSuffix("/now") else {
            guard !plain.lowercased().contains("now"), CalendarDuration(plain[...]) == nil else {
                throw Self.invalidRelativeError(text)
            }
            try self.init(text)
            return
        }
        guard Self.period(plain.dropLast(4)) != nil || CalendarDuration(plain.dropLast(4)) != nil else {
            throw Self.invalidRelativeError(text)
        }
        self.init(relative: plain)
    }

    private init(relative text: String) {
        self.text = text
        (start, end) = (nil, nil)
    }

    /// Whether the period ends `now`.
    public var isRelative: Bool { text.hasSuffix("/now") }

    /// Returns the dates that the period means at a time in seconds since 1970.
    ///
    /// - Throws: `RequestError` if it has not begun by then.
    public func resolved(at now: Double) throws -> DateRange {
        guard isRelative else { return self }
        let (first, end) = (text.dropLast(4), now.rounded(.down))
        let start = Self.period(first)?.lowerBound ?? CalendarDuration(first)?.start(endingAt: end) ?? end
        guard start <= end else {
            throw RequestError(
                "the period \(RequestError.quoted(text)) begins after today, \(Timestamp.day(end)); "
                    + "use an earlier date"
            )
        }
        return DateRange(from: start, to: end)
    }

    private static func invalidRelativeError(_ text: String) -> RequestError {
        RequestError(
            "\(RequestError.quoted(text)) is not a date or period; to end now, write P30D/now, "
                + "P6M/now or 2024-07-01/now")
    }

    public init(from decoder: any Decoder) throws { try self.init(possiblyRelative: String(from: decoder)) }

    public func encode(to encoder: any Encoder) throws { try text.encode(to: encoder) }

    /// Whether a time lies in it.
    public func contains(_ seconds: Double) -> Bool {
        // The range includes the whole of its last second.
        seconds >= start ?? -.infinity && seconds < (end ?? .infinity) + 1
    }

    /// Whether the two ranges overlap.
    public func overlaps(_ other: DateRange) -> Bool {
        func startsBeforeEnd(_ first: DateRange, _ second: DateRange) -> Bool {
            guard let start = first.start, let end = second.end else { return true }
            return start < end + 1
        }
        return startsBeforeEnd(self, other) && startsBeforeEnd(other, self)
    }

    /// `2024-07-01T00:00:00Z/2024-07-31T23:59:59Z`: a form that every STAC API takes.
    public var interval: String {
        [start, end].map { $0.map(Timestamp.text) ?? ".." }.joined(separator: "/")
    }

    /// The range as display text: `2024-07-01 to 2024-07-31`.
    public var sentence: String {
        switch (start.map(Timestamp.day), end.map(Timestamp.day)) {
        case (let start?, let end?): start == end ? start : "\(start) to \(end)"
        case (let start?, nil): "\(start) and later"
        case (nil, let end?): "\(end) and earlier"
        case (nil, nil): "any date"
        }
    }

    /// Parses a year, a month, a day or an instant as a range of seconds since 1970.
    private static func period(_ text: Substring) -> ClosedRange<Double>? {
        guard
            let match = text.wholeMatch(of: compiled(/([0-9]{4})(?:-([0-9]{2})(?:-([0-9]{2})([Tt ].+)?)?)?/)),
            let year = Int(match.1)
        else { return nil }
        let month = match.2.flatMap { Int($0) }
        let day = match.3.flatMap { Int($0) }
        guard (1...12).contains(month ?? 1) else { return nil }
        let next = following(year, month)
        let first = Timestamp.days(year, month ?? 1, 1)
        guard let day else { return seconds(first, next) }
        guard day >= 1, first + day - 1 < next else { return nil }
        guard match.4 != nil else { return seconds(first + day - 1, first + day) }
        return Timestamp.seconds(String(text)).map { $0...$0 }
    }

    /// The day on which the next year or month begins.
    private static func following(_ year: Int, _ month: Int?) -> Int {
        guard let month, month < 12 else { return Timestamp.days(year + 1, 1, 1) }
        return Timestamp.days(year, month + 1, 1)
    }

    private static func seconds(_ first: Int, _ next: Int) -> ClosedRange<Double> {
        Double(first) * 86_400...Double(next) * 86_400 - 1
    }

    private static func invalidDateError(_ text: String) -> RequestError {
        var remedy = "use 2024-07-01, 2024-07, or a period such as 2024-07-01/2024-07-31"
        // Many countries write dates as day.month.year.
        if let match = text.wholeMatch(of: #/\ *([0-9]{1,2})\.\ ?([0-9]{1,2})\.\ ?([0-9]{4})\ */#),
            let day = Int(match.1), let month = Int(match.2)
        {
            let meant = "\(match.3)-\(month < 10 ? "0" : "")\(month)-\(day < 10 ? "0" : "")\(day)"
            if period(meant[...]) != nil { remedy = "use \(meant)" }
        }
        return RequestError(
            "\(RequestError.quoted(text)) is not a date or period; \(suggestedFix(text) ?? remedy)")
    }

    /// Suggests a correction for wrong separators, or for a day that its month lacks.
    private static func suggestedFix(_ text: String) -> String? {
        let word = text.lowercased()
        if ["spring", "summer", "autumn", "fall", "winter"].contains(where: word.contains) {
            return "give years, and the season as `months=6-8`"
        }
        // These look like attempts to index the first or the last date of a series.
        if word == "0" || word == "-1" {
            return "for the first and the last value, write earliest(X) and latest(X)"
        }
        let numbers = text.split { !$0.isASCII || !$0.isNumber }.flatMap { digits -> [Substring] in
            digits.count == 8
                ? [digits.prefix(4), digits.dropFirst(4).prefix(2), digits.suffix(2)] : [digits]
        }
        guard numbers.first?.count == 4, !text.replacing("to", with: "").contains(where: \.isLetter) else {
            return nil
        }
        var dates: [String] = []
        for number in numbers {
            dates.append(
                number.count == 4
                    ? String(number) : "\(dates.removeLast())-\(number.count == 1 ? "0" : "")\(number)")
        }
        guard let invalid = dates.first(where: { period($0[...]) == nil }) else {
            return dates.count > 2
                ? nil : "use " + dates.joined(separator: "/") + (text.hasSuffix(":") ? "/.." : "")
        }
        guard invalid.count == 10, let month = period(invalid.prefix(7)) else { return nil }
        let days = Int(month.upperBound + 1 - month.lowerBound) / 86_400
        return "\(invalid.prefix(7)) has \(days) days; use \(invalid.prefix(7)) for the whole month"
    }
}
