/// Reads and writes a length of time as an integer and a unit, such as `30m`, `12h`, `1d` or `2w`.
public enum IntervalText {
    private static let units: [(letter: Character, seconds: Int)] = [
        ("w", 604_800), ("d", 86_400), ("h", 3600), ("m", 60),
    ]

    /// Returns the seconds, or nil for any other text.
    public static func seconds(_ text: String) -> Int? {
        guard let unit = units.first(where: { $0.letter == text.last }), let count = Int32(text.dropLast())
        else { return nil }
        return Int(count) * unit.seconds
    }

    /// Writes whole minutes in the largest unit that divides them.
    public static func text(_ seconds: Int) -> String {
        let unit = units.first { seconds.isMultiple(of: $0.seconds) } ?? units[units.count - 1]
        return "\(seconds / unit.seconds)\(unit.letter)"
    }
}
