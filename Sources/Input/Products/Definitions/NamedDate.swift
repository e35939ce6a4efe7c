import Basics
import Requests

/// Extracts dates from file, folder and band names that follow no known pattern (Description.md, Scenes).
package struct NamedDate {
    /// A run of digits or lower-case letters, and the separators before it.
    private struct Token {
        var text = ""
        var separator = " "
        var number: Int? { Int(text) }
        var digits: Int { (48...57).contains(text.utf8.first ?? 0) ? text.utf8.count : 0 }
    }

    private struct DateMatch {
        let date: SceneDate
        let tokens: ClosedRange<Int>
    }

    private static let years = 1800...2100
    private static let months = [
        "january", "february", "march", "april", "may", "june", "july", "august", "september", "october",
        "november", "december",
    ]
    package static let monthWords = months + months.map { String($0.prefix(3)) }
    /// A number after one of these words is part of a date.
    private static let timeUnitWords: Set = [
        "d", "day", "doy", "dek", "dekad", "dk", "p", "pentad", "w", "wk", "week", "m", "month", "q",
    ]
    /// A number after one of these words is not part of a date.
    private static let nonTimeWords: Set = [
        "tile", "plot", "field", "site", "zone", "band", "part", "region", "sentinel", "landsat", "level",
        "version", "collection",
    ]

    private var tokens: [Token] = []

    /// The date in the name of a file, or of the folder around it.
    ///
    /// - Parameter names: the names of the file and the folders above it, nearest first (`PathNames`).
    package static func of(_ names: [String]) -> SceneDate? {
        let file = NamedDate(names.first ?? "")
        let fileDates = file.matches
        if let first = fileDates.first, first.date.end == nil { return file.date(fileDates) }
        // An archive may have a folder for each year, month and day.
        let levels = names.dropFirst().prefix(2).prefix { (2...3).contains($0.utf8.count) && Int($0) != nil }
            .count
        let folder = NamedDate(names.dropFirst().prefix(levels + 1).reversed().joined(separator: "-"))
        guard let folderDate = folder.date(folder.matches) else { return file.date(fileDates) }
        guard !fileDates.isEmpty else {
            return folderDate.end != nil && file.tokens.indices.contains(where: file.mayBeDatePart)
                ? nil : folderDate
        }
        // A folder may be named for the day of the download.
        let isFiner = folderDate.end == nil && fileDates.allSatisfy { folderDate.start <= $0.date.end ?? 0 }
        return isFiner ? folderDate : file.date(fileDates)
    }

    /// Splits a band description into its date and the remaining text.
    package static func split(_ label: String) -> (date: SceneDate, rest: String)? {
        let named = NamedDate(label.replacing(compiled(/([0-9]) ([0-9]{2}:)/)) { "\($0.1)T\($0.2)" } + ".tif")
        let all = named.matches
        guard let date = named.date(all) else { return nil }
        let rest = named.tokens.indices.filter { index in !all.contains { $0.tokens.contains(index) } }
        let text = NameWords.joined(Array(rest.map { named[$0].separator + named[$0].text }.joined().utf8))
        // numpy writes times with nine zeros.
        return (date, text.replacing(compiled(/^0*z?$/), with: ""))
    }

    private init(_ name: String) {
        var separator = " "
        for scalar in BandFileName.stem(name).lowercased().unicodeScalars {
            let isDigit = ("0"..."9").contains(scalar)
            guard isDigit || !scalar.isASCII || ("a"..."z").contains(scalar) else {
                separator.unicodeScalars.append(scalar)
                continue
            }
            if !separator.isEmpty || isDigit != (self[tokens.count - 1].digits > 0) {
                tokens.append(Token(separator: separator))
            }
            tokens[tokens.count - 1].text.unicodeScalars.append(scalar)
            separator = ""
        }
    }

    private subscript(_ index: Int) -> Token { tokens.indices.contains(index) ? tokens[index] : Token() }

    /// The dates in the name: its calendar dates, or else its days of the year, or else its months and years.
    private var matches: [DateMatch] {
        for read in [day, dayOfYear, period] {
            let all = tokens.indices.filter { tokens[$0].digits >= 4 }.compactMap(read)
            if !all.isEmpty { return all }
        }
        return []
    }

    /// Two adjacent dates form a period. Any other set of different dates is ambiguous, and gives nil.
    private func date(_ all: [DateMatch]) -> SceneDate? {
        guard let first = all.first else { return nil }
        guard first.date.end == nil else {
            let isAmbiguous = all.contains { found in
                let (before, after) = (found.tokens.lowerBound - 1, found.tokens.upperBound + 1)
                let isYear = found.tokens.count == 1 && self[before + 1].digits == 4
                return found.date != first.date || mayBeDatePart(after)
                    || Self.timeUnitWords.contains(self[after].text) && mayBeDatePart(after + 1)
                    || isYear && self[before].digits <= 2 && mayBeDatePart(before)
            }
            return isAmbiguous ? nil : first.date
        }
        guard Set(all.map { Timestamp.day($0.date.start) }).count > 1 else { return first.date }
        let next = first.tokens.upperBound + (self[first.tokens.upperBound + 1].text == "to" ? 2 : 1)
        guard all.count == 2, all[1].tokens.lowerBound == next, first.date.start < all[1].date.start else {
            return nil
        }
        return SceneDate(first.date.start, until: all[1].date.start + 86_399, .name)
    }

    /// Returns whether the token at this index may be a month, week or day, unlike in `v2.0`, `B04` or `30m`.
    private func mayBeDatePart(_ index: Int) -> Bool {
        let token = self[index]
        let last = self[index - 1]
        let next = self[index + 1]
        guard let number = token.number, !next.separator.isEmpty, !Self.nonTimeWords.contains(last.text),
            !token.separator.isEmpty
                || Self.timeUnitWords.contains(last.text)
                    && (!last.separator.isEmpty || self[index - 2].digits >= 4),
            !(last.digits > 0 && last.digits < 4 && self[index - 2].text == "v"), !endsVersion(index)
        else { return false }
        return token.digits <= 3 && (1...366).contains(number)
            || token.digits == 4 && Self.seconds(2000, number / 100, number % 100) != nil
    }

    /// Returns whether the token at this index is the last of a version's numbers, as in `v3.0.1_2016`.
    private func endsVersion(_ index: Int) -> Bool {
        var first = index
        while self[first].separator == ".", (1...3).contains(self[first - 1].digits) { first -= 1 }
        return ["v", "ver", "version"].contains(self[first - 1].text) && self[index + 1].separator != "."
    }

    private func month(_ index: Int) -> Int? {
        let word = self[index].text
        return Self.monthWords.firstIndex(of: word).map { $0 % 12 + 1 }
    }

    /// Parses `20240703`, `2024-07-03`, `2024_7_3` or `03Jul2024` at a token index, with an optional time.
    private func day(at index: Int) -> DateMatch? {
        let token = self[index]
        let second = self[index + 1]
        let third = self[index + 2]
        var (start, used): (Double?, ClosedRange<Int>) = (nil, index...index)
        if [8, 10, 12, 14].contains(token.digits), let number = Int(token.text.prefix(8)) {
            start = Self.seconds(number / 10_000, number / 100 % 100, number % 100)
            // If the name also has a day of the year, a longer number is the processing time.
            if token.digits > 8, tokens.indices.contains(where: { self[$0].digits == 7 }) { return nil }
        } else if token.digits == 4, third.digits <= 2, second.separator == third.separator,
            let day = third.number
        {
            // A name such as 2020.07.1 means the first five or ten days of a month, and not a single day.
            let isWhole =
                second.digits == 2 && third.digits == 2
                || second.separator != "." && second.text.first != "0" && !self[index + 3].separator.isEmpty
            let isSize = self[index + 3].separator.isEmpty && ["m", "km"].contains(self[index + 3].text)
            start =
                isWhole && !isSize ? Self.seconds(token.number, second.number ?? month(index + 1), day) : nil
            used = index...index + 2
        }
        if start == nil, token.digits == 4, mayBeDay(index - 2) {
            start = Self.seconds(token.number, month(index - 1), self[index - 2].number)
            used = index - 2...index
        }
        guard let start else { return nil }
        var timeDigits = String(token.text.dropFirst(8))
        var last = used.upperBound
        if timeDigits.isEmpty, self[last + 1].text == "t", self[last + 1].separator.isEmpty,
            self[last + 2].digits > 0
        {
            timeDigits = self[last + 2].text
            last += 2
            while timeDigits.utf8.count < 6, self[last + 1].digits == 2, self[last + 1].separator != "_" {
                timeDigits = timeDigits + self[last + 1].text
                last += 1
            }
        }
        let time = Timestamp.seconds("19700101T" + (timeDigits + "000000").prefix(6))
        guard time != nil || token.digits <= 8 else { return nil }
        return DateMatch(date: SceneDate(start + (time ?? 0), .name), tokens: used.lowerBound...last)
    }

    private func mayBeDay(_ index: Int) -> Bool {
        (1...2).contains(self[index].digits) && !self[index].separator.isEmpty
            && !Self.nonTimeWords.contains(self[index - 1].text)
    }

    /// Parses `A2024185`, `doy2024185`, `2024185`, `2024_185` or `2024_doy185` at a token index.
    private func dayOfYear(at index: Int) -> DateMatch? {
        let token = self[index]
        let last = token.digits == 7 ? index : self[index + 1].text == "doy" ? index + 2 : index + 1
        guard token.digits == 7 || token.digits == 4 && self[last].digits == 3,
            !token.separator.isEmpty || self[index - 1].text == "a" || self[index - 1].text.hasSuffix("doy"),
            !self[last + 1].separator.isEmpty || self[last + 1].text == "t",
            !Self.nonTimeWords.contains(self[index - 1].text),
            Self.years.contains(Int(token.text.prefix(4)) ?? 0)
        else { return nil }
        return Timestamp.calendar(token.text + (last > index ? self[last].text : "")).flatMap(
            Timestamp.seconds
        )
        .map { DateMatch(date: SceneDate($0, .name), tokens: index...last) }
    }

    /// Parses `2024`, `202407`, `2024-07`, `2024M07`, `July_2024` or `2024_Q3` at a token index.
    private func period(at index: Int) -> DateMatch? {
        let token = self[index]
        let next = self[index + 1]
        let third = self[index + 2]
        guard [4, 6].contains(token.digits), let year = Int(token.text.prefix(4)) else { return nil }
        var first = Int?.none
        var count = 1
        var used = index...index
        if token.digits == 6 {
            first = Int(token.text.suffix(2))
        } else if let month = next.digits == 2 && !third.separator.isEmpty ? next.number : month(index + 1),
            (1...12).contains(month)
        {
            first = month
            used = index...index + 1
        } else if ["m", "q"].contains(next.text), third.separator.isEmpty, third.digits <= 2,
            let number = third.number
        {
            count = next.text == "q" ? 3 : 1
            first = (number - 1) * count + 1
            used = index...index + 2
        } else if next.separator.isEmpty && ["m", "km", "x", "px", "nm"].contains(next.text) {
            return nil
        } else if let month = month(index - 1) {
            first = month
            used = index - 1...index
        } else {
            first = 1
            count = 12
        }
        guard let first, let start = Self.seconds(year, first, 1) else { return nil }
        let end = Timestamp.days(year + (first + count - 1) / 12, (first + count - 1) % 12 + 1, 1)
        return DateMatch(date: SceneDate(start, until: Double(end) * 86_400 - 1, .name), tokens: used)
    }

    /// Returns nil for an invalid date.
    private static func seconds(_ year: Int?, _ month: Int?, _ day: Int?) -> Double? {
        guard let year, let month, let day, years.contains(year), (1...12).contains(month),
            (1...31).contains(day)
        else { return nil }
        let number = Timestamp.days(year, month, day)
        return number < Timestamp.days(year + month / 12, month % 12 + 1, 1) ? Double(number) * 86_400 : nil
    }

    /// The day of a Landsat product in any of its namings:
    /// `LC08_L2SP_033032_20231008_20231017_02_T1_SR_B4.TIF`, `LC08_033032_20231008`, `LC80330322023281LGN00`.
    package static func ofLandsat(_ name: String) -> Double? {
        if let match = name.firstMatch(of: compiled(/_[0-9]{6}_([0-9]{8})(?:[_.]|$)/)) {
            return Timestamp.seconds(String(match.1))
        }
        return name.firstMatch(of: compiled(/L[COTEM][4-9][0-9]{6}([0-9]{7})[A-Z]{3}[0-9]{2}/))
            .flatMap { Timestamp.calendar($0.1) }.flatMap(Timestamp.seconds)
    }

}
