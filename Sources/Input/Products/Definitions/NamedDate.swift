import Mosaic

/// Dates in names that follow no product's rules (Description.md, Dates).
struct NamedDate {
    /// A run of digits or of letters, in small letters, and the marks before it.
    private struct Token {
        var text = ""
        var gap = " "
        var number: Int? { Int(text) }
        var digits: Int { (48...57).contains(text.utf8.first ?? 0) ? text.utf8.count : 0 }
    }

    private struct Found {
        let date: SceneDate
        let tokens: ClosedRange<Int>
    }

    private static let years = 1800...2100
    private static let months = [
        "january", "february", "march", "april", "may", "june", "july", "august", "september", "october",
        "november", "december",
    ]
    static let monthWords = months + months.map { String($0.prefix(3)) }
    /// A number behind one of these words counts time.
    private static let counters: Set = [
        "d", "day", "doy", "dek", "dekad", "dk", "p", "pentad", "w", "wk", "week", "m", "month", "q",
    ]
    /// A number behind one of these does not.
    private static let labels: Set = [
        "tile", "plot", "field", "site", "zone", "band", "part", "region", "sentinel", "landsat", "level",
        "version", "collection",
    ]

    private var tokens: [Token] = []

    /// The date in the name of a file, or of the folder around it.
    ///
    /// - Parameter names: of the file and the folders above it, nearest first (`PathNames`).
    static func of(_ names: [String]) -> SceneDate? {
        let file = NamedDate(names.first ?? "")
        let own = file.found
        if let first = own.first, first.date.end == nil { return file.date(own) }
        // An archive may have a folder for each year, month and day.
        let levels = names.dropFirst().prefix(2).prefix { (2...3).contains($0.utf8.count) && Int($0) != nil }
            .count
        let folder = NamedDate(names.dropFirst().prefix(levels + 1).reversed().joined(separator: "-"))
        guard let outer = folder.date(folder.found) else { return file.date(own) }
        guard !own.isEmpty else {
            return outer.end != nil && file.tokens.indices.contains(where: file.mayCountTime) ? nil : outer
        }
        // A folder may be named for the day of the download.
        let isFiner = outer.end == nil && own.allSatisfy { outer.start <= $0.date.end ?? 0 }
        return isFiner ? outer : file.date(own)
    }

    /// The date in the description of a band, and the rest of it.
    static func split(_ label: String) -> (date: SceneDate, rest: String)? {
        let named = NamedDate(label.replacing(compiled(/([0-9]) ([0-9]{2}:)/)) { "\($0.1)T\($0.2)" } + ".tif")
        let all = named.found
        guard let date = named.date(all) else { return nil }
        let rest = named.tokens.indices.filter { place in !all.contains { $0.tokens.contains(place) } }
        let text = NameWords.joined(Array(rest.map { named[$0].gap + named[$0].text }.joined().utf8))
        // numpy writes times with nine zeros.
        return (date, text.replacing(compiled(/^0*z?$/), with: ""))
    }

    private init(_ name: String) {
        var gap = " "
        for mark in BandFileName.stem(name).lowercased().unicodeScalars {
            let isDigit = ("0"..."9").contains(mark)
            guard isDigit || !mark.isASCII || ("a"..."z").contains(mark) else {
                gap.unicodeScalars.append(mark)
                continue
            }
            if !gap.isEmpty || isDigit != (self[tokens.count - 1].digits > 0) {
                tokens.append(Token(gap: gap))
            }
            tokens[tokens.count - 1].text.unicodeScalars.append(mark)
            gap = ""
        }
    }

    private subscript(_ place: Int) -> Token { tokens.indices.contains(place) ? tokens[place] : Token() }

    /// The days in the name; without any, those that are written as a day of the year; else its months and
    /// years.
    private var found: [Found] {
        for read in [day, dayOfYear, period] {
            let all = tokens.indices.filter { tokens[$0].digits >= 4 }.compactMap(read)
            if !all.isEmpty { return all }
        }
        return []
    }

    /// Two days that follow each other are a period. Of other different dates nobody knows which counts.
    private func date(_ all: [Found]) -> SceneDate? {
        guard let first = all.first else { return nil }
        guard first.date.end == nil else {
            let isOpen = all.contains { found in
                let (before, after) = (found.tokens.lowerBound - 1, found.tokens.upperBound + 1)
                let isYear = found.tokens.count == 1 && self[before + 1].digits == 4
                return found.date != first.date || mayCountTime(after)
                    || Self.counters.contains(self[after].text) && mayCountTime(after + 1)
                    || isYear && self[before].digits <= 2 && mayCountTime(before)
            }
            return isOpen ? nil : first.date
        }
        guard Set(all.map { Timestamp.day($0.date.start) }).count > 1 else { return first.date }
        let next = first.tokens.upperBound + (self[first.tokens.upperBound + 1].text == "to" ? 2 : 1)
        guard all.count == 2, all[1].tokens.lowerBound == next, first.date.start < all[1].date.start else {
            return nil
        }
        return SceneDate(first.date.start, until: all[1].date.start + 86_399, .name)
    }

    /// Whether a number may be a month, a week or a day, and is no part of `v2.0`, `B04` or `30m`.
    private func mayCountTime(_ place: Int) -> Bool {
        let (own, last, next) = (self[place], self[place - 1], self[place + 1])
        guard let number = own.number, !next.gap.isEmpty, !Self.labels.contains(last.text),
            !own.gap.isEmpty
                || Self.counters.contains(last.text) && (!last.gap.isEmpty || self[place - 2].digits >= 4),
            !(last.digits > 0 && last.digits < 4 && self[place - 2].text == "v")
        else { return false }
        return own.digits <= 3 && (1...366).contains(number)
            || own.digits == 4 && Self.seconds(2000, number / 100, number % 100) != nil
    }

    private func month(_ place: Int) -> Int? {
        let word = self[place].text
        return Self.monthWords.firstIndex(of: word).map { $0 % 12 + 1 }
    }

    /// `20240703`, `2024-07-03`, `2024_7_3` or `03Jul2024`, perhaps with a time.
    private func day(at place: Int) -> Found? {
        let (own, second, third) = (self[place], self[place + 1], self[place + 2])
        var (start, used): (Double?, ClosedRange<Int>) = (nil, place...place)
        if [8, 10, 12, 14].contains(own.digits), let number = Int(own.text.prefix(8)) {
            start = Self.seconds(number / 10_000, number / 100 % 100, number % 100)
            // Beside a day of the year, a longer number is the time of processing.
            if own.digits > 8, tokens.indices.contains(where: { self[$0].digits == 7 }) { return nil }
        } else if own.digits == 4, third.digits <= 2, second.gap == third.gap, let day = third.number {
            // 2020.07.1 is the first of a month's five or ten days.
            let isWhole =
                second.digits == 2 && third.digits == 2
                || second.gap != "." && second.text.first != "0" && !self[place + 3].gap.isEmpty
            let isSize = self[place + 3].gap.isEmpty && ["m", "km"].contains(self[place + 3].text)
            start =
                isWhole && !isSize ? Self.seconds(own.number, second.number ?? month(place + 1), day) : nil
            used = place...place + 2
        }
        if start == nil, own.digits == 4, mayBeDay(place - 2) {
            (start, used) = (
                Self.seconds(own.number, month(place - 1), self[place - 2].number), place - 2...place
            )
        }
        guard let start else { return nil }
        var (clock, last) = (String(own.text.dropFirst(8)), used.upperBound)
        if clock.isEmpty, self[last + 1].text == "t", self[last + 1].gap.isEmpty, self[last + 2].digits > 0 {
            (clock, last) = (self[last + 2].text, last + 2)
            while clock.utf8.count < 6, self[last + 1].digits == 2, self[last + 1].gap != "_" {
                (clock, last) = (clock + self[last + 1].text, last + 1)
            }
        }
        let time = Timestamp.seconds("19700101T" + (clock + "000000").prefix(6))
        guard time != nil || own.digits <= 8 else { return nil }
        return Found(date: SceneDate(start + (time ?? 0), .name), tokens: used.lowerBound...last)
    }

    private func mayBeDay(_ place: Int) -> Bool {
        (1...2).contains(self[place].digits) && !self[place].gap.isEmpty
            && !Self.labels.contains(self[place - 1].text)
    }

    /// `A2024185`, `doy2024185`, `2024185`, `2024_185` or `2024_doy185`.
    private func dayOfYear(at place: Int) -> Found? {
        let own = self[place]
        let last = own.digits == 7 ? place : self[place + 1].text == "doy" ? place + 2 : place + 1
        guard own.digits == 7 || own.digits == 4 && self[last].digits == 3,
            !own.gap.isEmpty || self[place - 1].text == "a" || self[place - 1].text.hasSuffix("doy"),
            !self[last + 1].gap.isEmpty || self[last + 1].text == "t",
            !Self.labels.contains(self[place - 1].text),
            Self.years.contains(Int(own.text.prefix(4)) ?? 0)
        else { return nil }
        return Timestamp.calendar(own.text + (last > place ? self[last].text : "")).flatMap(Timestamp.seconds)
            .map { Found(date: SceneDate($0, .name), tokens: place...last) }
    }

    /// `2024`, `202407`, `2024-07`, `2024M07`, `July_2024` or `2024_Q3`.
    private func period(at place: Int) -> Found? {
        let (own, next, third) = (self[place], self[place + 1], self[place + 2])
        guard [4, 6].contains(own.digits), let year = Int(own.text.prefix(4)) else { return nil }
        var (first, count, used) = (Int?.none, 1, place...place)
        if own.digits == 6 {
            first = Int(own.text.suffix(2))
        } else if let month = next.digits == 2 && !third.gap.isEmpty ? next.number : month(place + 1),
            (1...12).contains(month)
        {
            (first, used) = (month, place...place + 1)
        } else if ["m", "q"].contains(next.text), third.gap.isEmpty, third.digits <= 2,
            let number = third.number
        {
            count = next.text == "q" ? 3 : 1
            (first, used) = ((number - 1) * count + 1, place...place + 2)
        } else if next.gap.isEmpty && ["m", "km", "x", "px", "nm"].contains(next.text) {
            return nil
        } else if let month = month(place - 1) {
            (first, used) = (month, place - 1...place)
        } else {
            (first, count) = (1, 12)
        }
        guard let first, let start = Self.seconds(year, first, 1) else { return nil }
        let end = Timestamp.days(year + (first + count - 1) / 12, (first + count - 1) % 12 + 1, 1)
        return Found(date: SceneDate(start, until: Double(end) * 86_400 - 1, .name), tokens: used)
    }

    /// nil for a day that there is not.
    private static func seconds(_ year: Int?, _ month: Int?, _ day: Int?) -> Double? {
        guard let year, let month, let day, years.contains(year), (1...12).contains(month),
            (1...31).contains(day)
        else { return nil }
        let number = Timestamp.days(year, month, day)
        return number < Timestamp.days(year + month / 12, month % 12 + 1, 1) ? Double(number) * 86_400 : nil
    }

    /// The day of a Landsat product in any of its namings:
    /// `LC08_L2SP_033032_20231008_20231017_02_T1_SR_B4.TIF`, `LC08_033032_20231008`, `LC80330322023281LGN00`.
    static func ofLandsat(_ name: String) -> Double? {
        if let match = name.firstMatch(of: compiled(/_[0-9]{6}_([0-9]{8})(?:[_.]|$)/)) {
            return Timestamp.seconds(String(match.1))
        }
        return name.firstMatch(of: compiled(/L[COTEM][4-9][0-9]{6}([0-9]{7})[A-Z]{3}[0-9]{2}/))
            .flatMap { Timestamp.calendar($0.1) }.flatMap(Timestamp.seconds)
    }

}
