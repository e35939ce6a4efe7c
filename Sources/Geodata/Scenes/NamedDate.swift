import Mosaic

/// The date of an acquisition as names have it.
enum NamedDate {
    /// The date in the name of a file, or of the folder around it, that follows no product's rules:
    /// `field_2024-07-03.tif`, `20240703_red.tif`. In seconds since 1970.
    ///
    /// A name with several dates speaks of a period, or of when the file was made: it tells none.
    static func ofFile(_ names: [String]) -> Double? {
        for name in names.prefix(2) {
            let days = Set(
                name.matches(of: compiled(/[0-9]+(?:[-_.][0-9]{2}(?![0-9]))*/)).compactMap { day($0.output) }
                    + name.matches(of: compiled(/(?:doy|[._]A)((?:19|20)[0-9]{5})(?![0-9])/))
                    .compactMap { calendar($0.1).flatMap(Timestamp.seconds) })
            if !days.isEmpty { return days.count == 1 ? days.first : nil }
        }
        return nil
    }

    /// The first day of the one month or year in such a name: `rain_2024-07.tif`, `cover_2024.tif`. Series
    /// of plain numbers are named so, and scenes of satellites are not.
    static func ofPeriod(_ names: [String]) -> Double? {
        let form = compiled(/(?:^|[^0-9])(19[5-9][0-9]|20[0-9]{2})(?:[-_.]?(0[1-9]|1[0-2]))?(?![0-9])/)
        for name in names.prefix(2) {
            let days = Set(
                name.matches(of: form).compactMap { valid(year: $0.1, month: $0.2 ?? "01", day: "01") })
            if !days.isEmpty { return days.count == 1 ? days.first : nil }
        }
        return nil
    }

    /// `20240703`, `2024-07-03` or `2024_07_03`, perhaps with more behind it.
    private static func day(_ digits: Substring) -> Double? {
        let form = compiled(/((?:19|20)[0-9]{2})([-_.]?)([0-9]{2})([-_.]?)([0-9]{2})(?:[-_.].*)?/)
        guard let match = digits.wholeMatch(of: form), match.2 == match.4 else { return nil }
        return valid(year: match.1, month: match.3, day: match.5)
    }

    private static func valid(year: Substring, month: Substring, day: Substring) -> Double? {
        let text = "\(year)-\(month)-\(day)"
        // 31 February would be a day in March.
        return Timestamp.seconds(text).flatMap { Timestamp.day($0) == text ? $0 : nil }
    }

    /// The day of a Landsat product in any of its namings:
    /// `LC08_L2SP_033032_20231008_20231017_02_T1_SR_B4.TIF`, `LC08_033032_20231008`, `LC80330322023281LGN00`.
    static func ofLandsat(_ name: String) -> Double? {
        if let match = name.firstMatch(of: compiled(/_[0-9]{6}_([0-9]{8})(?:[_.]|$)/)) {
            return Timestamp.seconds(String(match.1))
        }
        return name.firstMatch(of: compiled(/L[COTEM][4-9][0-9]{6}([0-9]{7})[A-Z]{3}[0-9]{2}/))
            .flatMap { calendar($0.1) }.flatMap(Timestamp.seconds)
    }

    /// `20200805` of `2020218`, the 218th day of 2020; nil for a day that the year has not.
    static func calendar(_ dayOfYear: some StringProtocol) -> String? {
        guard dayOfYear.utf8.count == 7, let day = Int(dayOfYear.suffix(3)), day > 0,
            let start = Timestamp.seconds("\(dayOfYear.prefix(4))0101")
        else { return nil }
        let date = Timestamp.day(start + Double(day - 1) * 86_400)
        return date.hasPrefix(dayOfYear.prefix(4)) ? date.filter { $0 != "-" } : nil
    }
}
