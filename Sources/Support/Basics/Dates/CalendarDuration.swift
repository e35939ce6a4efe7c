/// A duration of ISO 8601 with integers, such as `P30D`, `P1Y6M` or `PT12H`.
struct CalendarDuration {
    private let months: Int
    private let seconds: Int

    /// Returns nil for any other text, and for a duration of zero or of over 500 years.
    init?(_ text: Substring) {
        let form = compiled(/P(?:(\d{1,6})Y)?(?:(\d{1,6})M)?(?:(\d{1,6})W)?(?:(\d{1,6})D)?(?:T(\d{1,6})H)?/)
        guard let match = text.wholeMatch(of: form) else { return nil }
        let counts = [match.1, match.2, match.3, match.4, match.5].map { $0.flatMap { Int($0) } ?? 0 }
        months = 12 * counts[0] + counts[1]
        seconds = 3600 * (24 * (7 * counts[2] + counts[3]) + counts[4])
        guard months + seconds > 0, months + seconds / (30 * 86_400) <= 6000 else { return nil }
    }

    /// Returns the time that lies this long before `end`. A month before 31 March is the last day of
    /// February.
    func start(endingAt end: Double) -> Double {
        let date = Timestamp.day(end).split(separator: "-").compactMap { Int($0) }
        func firstDay(_ month: Int) -> Int { Timestamp.days(month / 12, month % 12 + 1, 1) }
        let month = 12 * date[0] + date[1] - 1 - months
        let day = min(firstDay(month) + date[2], firstDay(month + 1)) - 1
        return end - Double(86_400 * (Timestamp.days(date[0], date[1], date[2]) - day) + seconds)
    }
}
