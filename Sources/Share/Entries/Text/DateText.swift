import Basics

/// Parses a date, with an optional time, in the many formats that imported files use.
struct DateText: Equatable {
    private(set) var year: Int
    /// `first` and `second` are the month and the day, in the order that `order` gives.
    private(set) var first: Int
    private(set) var second: Int
    private(set) var order: Order
    /// `T09:30:00Z`, or with an offset; empty for a day alone.
    private(set) var time = ""
    /// Whether the text has a time but no time zone.
    private(set) var isWithoutZone = false

    /// Whether the numbers reveal the order of day and month, as in 31/12/2024, for the file's other dates.
    var provesOrder: Bool { isLocaleDependent && order != .unknown && first != second }
    /// Whether the order of day and month depends on the country.
    private var isLocaleDependent = false

    enum Order {
        case monthDay
        case dayMonth
        /// The order is ambiguous: 03/04/2024 may be in March or in April.
        case unknown
    }

    /// The value as entries keep it, `2024-07-01` or `2024-07-01T09:30:00Z`; nil when there is no such day.
    ///
    /// - Parameter assumed: the order of day and month to use if the text is ambiguous.
    func value(_ assumed: Order = .monthDay) -> String? {
        let isDayFirst = (order == .unknown ? assumed : order) == .dayMonth
        let (month, day) = isDayFirst ? (second, first) : (first, second)
        let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
        let lengths = [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
        guard (1000...9999).contains(year), (1...12).contains(month), (1...lengths[month - 1]).contains(day)
        else { return nil }
        let date = "\(year)-\(Self.padded(month))-\(Self.padded(day))"
        if time.isEmpty || time.hasSuffix("Z") { return date + time }
        guard let seconds = Timestamp.seconds(date + time), seconds >= 0 else { return date }
        return Timestamp.text(seconds)
    }

    /// Reads `2024-07-01`, `2024-07-01T09:30:00+02:00`, `1.7.2024 09:30`, `Jul 1, 2024`, `7/1/24`,
    /// `20240701` and seconds or milliseconds since 1970; nil for anything else.
    init?(_ text: String) {
        var reader = TextReader(text)
        var parts: [Part] = []
        while parts.count < 3 {
            let start = reader.offset
            guard let part = Part(&reader) else {
                reader.offset = start
                break
            }
            parts.append(part)
        }
        if parts.count == 1, reader.isAtEnd, let compact = Self.compact(parts[0]) {
            self = compact
            return
        }
        guard parts.count == 3, let date = Self.date(parts) else { return nil }
        (year, first, second, order) = date
        let hasMonth = parts.contains { $0.month != nil }
        isLocaleDependent = !hasMonth && parts[0].digits != 4 && parts[0].separator != UInt8(ascii: ".")
        if reader.isAtEnd { return }
        guard readTime(&reader) else { return nil }
    }

    /// A number or a month's name, and the separator after it.
    private struct Part {
        var number = 0
        var digits = 0
        var month: Int?
        var separator: UInt8 = 0

        init?(_ reader: inout TextReader) {
            reader.skipSpace()
            if let byte = reader.byte, (48...57).contains(byte) {
                let start = reader.offset
                guard let whole = reader.integer() else { return nil }
                number = whole
                digits = reader.offset - start
                // Skip an ordinal suffix, as in 1st or 2nd.
                if ["st", "nd", "rd", "th"].contains(reader.next(2)) { reader.offset += 2 }
            } else {
                let word = reader.word()
                guard word.count >= 3, let found = Self.months[String(word.prefix(3)).lowercased()] else {
                    return nil
                }
                month = found
            }
            if let byte = reader.byte, "-/.,".utf8.contains(byte) {
                separator = byte
                reader.offset += 1
            }
        }

        private static let months = [
            "jan": 1, "feb": 2, "mar": 3, "mär": 3, "apr": 4, "may": 5, "mai": 5, "jun": 6,
            "jul": 7, "aug": 8, "sep": 9, "oct": 10, "okt": 10, "nov": 11, "dec": 12, "dez": 12,
        ]
    }

    /// Parses a date without separators (`20240701`) or a Unix time.
    private static func compact(_ part: Part) -> DateText? {
        let number = part.number
        return switch part.digits {
        case 8: DateText("\(number / 10_000)-\(padded(number / 100 % 100))-\(padded(number % 100))")
        case 10: DateText(Timestamp.text(Double(number)))
        case 13: DateText(Timestamp.text(Double(number / 1000)))
        default: nil
        }
    }

    private static func date(_ parts: [Part]) -> (year: Int, first: Int, second: Int, order: Order)? {
        let (a, b, c) = (parts[0], parts[1], parts[2])
        func fullYear(_ part: Part) -> Int? {
            guard part.month == nil else { return nil }
            if part.digits == 4 { return part.number }
            return part.digits == 2 ? part.number + (part.number < 70 ? 2000 : 1900) : nil
        }
        if a.digits == 4 { return (a.number, b.month ?? b.number, c.number, .monthDay) }
        guard let year = fullYear(c) else { return nil }
        if let month = a.month { return (year, month, b.number, .monthDay) }
        if let month = b.month { return (year, month, a.number, .monthDay) }
        if a.separator == UInt8(ascii: ".") { return (year, a.number, b.number, .dayMonth) }
        guard a.separator == b.separator, a.separator != 0 else { return nil }
        if a.number == b.number { return (year, a.number, b.number, .monthDay) }
        let order: Order = a.number > 12 ? .dayMonth : b.number > 12 ? .monthDay : .unknown
        return (year, a.number, b.number, order)
    }

    /// Parses a time such as `T09:30:15.5+02:00` or `9:30 PM`.
    private mutating func readTime(_ reader: inout TextReader) -> Bool {
        if reader.next(1).lowercased() == "t" { reader.offset += 1 }
        reader.skipSpace()
        guard var hour = reader.integer(), reader.take(":"), let minute = reader.integer() else {
            return false
        }
        var second = 0
        if reader.take(":") {
            guard let whole = reader.integer() else { return false }
            second = min(whole, 59)
            if whole > 60 { return false }
            if reader.take(".") || reader.take(",") { _ = reader.digits() }
        }
        reader.skipSpace()
        let meridiem = reader.next(2).lowercased()
        if meridiem == "am" || meridiem == "pm" {
            guard (1...12).contains(hour) else { return false }
            hour = hour % 12 + (meridiem == "pm" ? 12 : 0)
            reader.offset += 2
        }
        guard hour < 24, minute < 60 else { return false }
        time = "T" + [hour, minute, second].map(Self.padded).joined(separator: ":")
        return readZone(&reader)
    }

    private mutating func readZone(_ reader: inout TextReader) -> Bool {
        reader.skipSpace()
        isWithoutZone = reader.isAtEnd
        let word = reader.word().uppercased()
        guard ["", "Z", "UTC", "GMT"].contains(word) else { return false }
        guard let sign = reader.byte, sign == UInt8(ascii: "+") || sign == UInt8(ascii: "-") else {
            time += "Z"
            return reader.isAtEnd
        }
        reader.offset += 1
        let digits = reader.digits()
        _ = reader.take(":")
        let all = digits + reader.digits()
        guard all.count == 2 || all.count == 4 else { return false }
        let minutes = all.count == 4 ? all.suffix(2) : "00"
        time += "\(sign == UInt8(ascii: "-") ? "-" : "+")\(all.prefix(2)):\(minutes)"
        return reader.isAtEnd
    }

    private static func padded(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }
}
