/// Converts between ISO 8601 timestamps and seconds since 1970, UTC.
public enum Timestamp {
    /// Reads `2023-08-15T09:57:57.246Z` (with `Z`, an offset, or nothing for UTC), `20230815T095031` or a
    /// date alone; nil for anything else. Catalogues send thousands at a time.
    public static func seconds(_ text: String) -> Double? {
        var text = text
        return text.withUTF8 { bytes in
            var reader = DigitReader(bytes)
            guard let year = reader.number(4), reader.skip("-"), let month = reader.number(2),
                reader.skip("-"), let day = reader.number(2), (1...12).contains(month),
                (1...31).contains(day)
            else { return nil }
            let start = Double(days(year, month, day)) * 86_400
            if reader.isAtEnd { return start }
            guard reader.take("T") || reader.take("t") || reader.take(" "), let h = reader.number(2),
                reader.skip(":"), let m = reader.number(2), reader.skip(":"), let s = reader.seconds(),
                h < 24, m < 60, s < 61, let shift = zone(&reader), reader.isAtEnd
            else { return nil }
            return start + Double(h * 3600 + m * 60) + s - shift
        }
    }

    /// Parses a time zone (`Z`, nothing or `+hh:mm`) as its offset from UTC in seconds.
    private static func zone(_ reader: inout DigitReader) -> Double? {
        if reader.isAtEnd || reader.take("Z") || reader.take("z") { return 0 }
        let isWest = reader.take("-")
        guard isWest || reader.take("+"), let h = reader.number(2), reader.skip(":"), let m = reader.number(2)
        else { return nil }
        return Double(h * 3600 + m * 60) * (isWest ? -1 : 1)
    }

    /// Days from 1970-01-01 in the Gregorian calendar, with years that begin in March (H. Hinnant,
    /// "chrono-Compatible Low-Level Date Algorithms", days_from_civil).
    public static func days(_ year: Int, _ month: Int, _ day: Int) -> Int {
        let y = month <= 2 ? year - 1 : year
        let era = (y >= 0 ? y : y - 399) / 400
        let yearOfEra = y - era * 400
        let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
        let dayOfEra = yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear
        return era * 146_097 + dayOfEra - 719_468
    }

    /// Formats a time as STAC APIs accept it, in whole seconds and up to the year 9999:
    /// `2024-07-03T10:07:35Z`.
    public static func text(_ seconds: Double) -> String {
        let whole = Int(bounded(seconds).rounded(.down))
        let clock = (whole % 86_400 + 86_400) % 86_400
        let parts = [clock / 3600, clock % 3600 / 60, clock % 60].map(padded)
        return day(Double(whole)) + "T" + parts.joined(separator: ":") + "Z"
    }

    /// `2024-07-03`, the day in UTC.
    public static func day(_ seconds: Double) -> String {
        CivilDate(secondsSince1970: bounded(seconds))?.description ?? ""
    }

    /// Clamps a time to the years 1 to 9999.
    private static func bounded(_ seconds: Double) -> Double {
        min(max(-62_135_596_800, seconds), 253_402_300_799)
    }

    private static func padded(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }
}

/// Scans the digits and separators of a timestamp.
private struct DigitReader {
    private let bytes: UnsafeBufferPointer<UInt8>
    private var offset = 0

    init(_ bytes: UnsafeBufferPointer<UInt8>) { self.bytes = bytes }

    var isAtEnd: Bool { offset == bytes.count }

    /// Consumes the character if it comes next, and returns whether it did.
    mutating func take(_ character: Unicode.Scalar) -> Bool {
        guard offset < bytes.count, bytes[offset] == UInt8(ascii: character) else { return false }
        offset += 1
        return true
    }

    /// Consumes an optional character. It always returns true, so that it can be a condition of a `guard`.
    mutating func skip(_ character: Unicode.Scalar) -> Bool {
        _ = take(character)
        return true
    }

    mutating func number(_ count: Int) -> Int? {
        guard offset + count <= bytes.count else { return nil }
        var number = 0
        for _ in 0..<count {
            let digit = Int(bytes[offset]) - 48
            guard (0...9).contains(digit) else { return nil }
            number = number * 10 + digit
            offset += 1
        }
        return number
    }

    /// Parses seconds such as `57` or `57.246`. A decimal point must be followed by 1 to 12 digits.
    mutating func seconds() -> Double? {
        guard let whole = number(2) else { return nil }
        guard take(".") else { return Double(whole) }
        let start = offset
        while offset < bytes.count, (48...57).contains(bytes[offset]) { offset += 1 }
        let count = offset - start
        guard (1...12).contains(count) else { return nil }
        offset = start
        let scale = (0..<count).reduce(1.0) { scale, _ in scale * 10 }
        // Both operands are exact integers, so the result is rounded only once.
        return number(count).map { (Double(whole) * scale + Double($0)) / scale }
    }
}
