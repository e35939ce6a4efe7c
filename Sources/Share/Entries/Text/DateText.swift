import Mosaic

/// A date as people and programs write it.
struct DateText: Equatable {
    private(set) var year: Int
    /// Month and day; `first` is the day where `order` says so.
    private(set) var first: Int
    private(set) var second: Int
    private(set) var order: Order
    /// `T09:30:00Z`, or with an offset; empty for a day alone.
    private(set) var time = ""
    /// The time says in no way where its clock stands.
    private(set) var isWithoutZone = false

    /// The numbers themselves show which is the day, as in 31/12/2024; the file's other dates are alike.
    var isProof: Bool { isLoose && order != .unknown && first != second }
    /// Two numbers whose order depends on the country.
    private var isLoose = false

    enum Order {
        case monthDay
        case dayMonth
        /// 03/04/2024 is in March or in April.
        case unknown
    }

    /// The value as entries keep it, `2024-07-01` or `2024-07-01T09:30:00Z`; nil when there is no such day.
    ///
    /// - Parameter assumed: what `unknown` means here.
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
            let start = reader.at
            guard let part = Part(&reader) else {
                reader.at = start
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
        isLoose = !hasMonth && parts[0].digits != 4 && parts[0].mark != UInt8(ascii: ".")
        if reader.isAtEnd { return }
        guard readTime(&reader) else { return nil }
    }

    /// A number or a month's name, and the mark behind it.
    private struct Part {
        var number = 0
        var digits = 0
        var month: Int?
        var mark: UInt8 = 0

        init?(_ reader: inout TextReader) {
            reader.skipSpace()
            if let byte = reader.byte, (48...57).contains(byte) {
                let start = reader.at
                guard let whole = reader.whole() else { return nil }
                (number, digits) = (whole, reader.at - start)
                // 1st, 2nd
                if ["st", "nd", "rd", "th"].contains(reader.next(2)) { reader.at += 2 }
            } else {
                let word = reader.word()
                guard word.count >= 3, let found = Self.months[String(word.prefix(3)).lowercased()] else {
                    return nil
                }
                month = found
            }
            if let byte = reader.byte, "-/.,".utf8.contains(byte) {
                mark = byte
                reader.at += 1
            }
        }

        private static let months = [
            "jan": 1, "feb": 2, "mar": 3, "mär": 3, "apr": 4, "may": 5, "mai": 5, "jun": 6,
            "jul": 7, "aug": 8, "sep": 9, "oct": 10, "okt": 10, "nov": 11, "dec": 12, "dez": 12,
        ]
    }

    /// `20240701`, or a time since 1970.
    private static func compact(_ part: Part) -> DateText? {
        let number = part.number
        return switch part.digits {
        case 8: DateText("\(number / 10_000)-\(padded(number / 100 % 100))-\(padded(number % 100))")
        case 10: DateText(Timestamp.text(Double(number)))
        case 13: DateText(Timestamp.text(Double(number / 1000)))
        default: nil
        }
    }

    private static func date(_ parts: [Part]) -> (Int, Int, Int, Order)? {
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
        if a.mark == UInt8(ascii: ".") { return (year, a.number, b.number, .dayMonth) }
        guard a.mark == b.mark, a.mark != 0 else { return nil }
        if a.number == b.number { return (year, a.number, b.number, .monthDay) }
        let order: Order = a.number > 12 ? .dayMonth : b.number > 12 ? .monthDay : .unknown
        return (year, a.number, b.number, order)
    }

    /// `T09:30:15.5+02:00`, `9:30 PM`.
    private mutating func readTime(_ reader: inout TextReader) -> Bool {
        if reader.next(1).lowercased() == "t" { reader.at += 1 }
        reader.skipSpace()
        guard var hour = reader.whole(), reader.take(":"), let minute = reader.whole() else { return false }
        var second = 0
        if reader.take(":") {
            guard let whole = reader.whole() else { return false }
            second = min(whole, 59)
            if whole > 60 { return false }
            if reader.take(".") || reader.take(",") { _ = reader.digits() }
        }
        reader.skipSpace()
        let half = reader.next(2).lowercased()
        if half == "am" || half == "pm" {
            guard (1...12).contains(hour) else { return false }
            hour = hour % 12 + (half == "pm" ? 12 : 0)
            reader.at += 2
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
        reader.at += 1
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
