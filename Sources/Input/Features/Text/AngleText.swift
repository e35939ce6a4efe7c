/// A latitude or a longitude as people write it: `47.0707`, `47,0707° N`, `47°04'14.5"N`, `N 47 04.242`.
struct AngleText: Equatable {
    var degrees: Double
    /// Which of both it is, when a letter says so.
    var axis: Axis?

    enum Axis {
        case latitude, longitude
    }

    /// A hemisphere.
    typealias Side = (axis: Axis, isNegative: Bool)

    /// The hemisphere that a word such as `S` or `West` names.
    static func side(_ word: String) -> Side? {
        if case .hemisphere(let axis, let isNegative) = words[word.uppercased()] {
            (axis, isNegative)
        } else {
            nil
        }
    }

    /// The hemispheres in a cell of their own: `S`, `West`, `SW`.
    ///
    /// - Throws: `FeatureError` for anything else.
    static func sides(_ text: String, in column: String) throws -> [Side] {
        if let side = side(text) { return [side] }
        let letters = text.filter { !" /,.".contains($0) }.map(String.init)
        if letters.contains(where: { $0.uppercased() == "O" }), letters.count <= 2 { throw doubt }
        let sides = letters.compactMap(side)
        guard sides.count == letters.count, Set(sides.map(\.axis)).count == sides.count else {
            throw FeatureError(
                "\(column.tidyLine.prefix(40)) “\(text.tidyLine.prefix(40))” is not a hemisphere; "
                    + "write N, S, E or W")
        }
        return sides
    }

    private static let doubt = FeatureError("“O” means east in German and west in French; write E or W")

    /// The coordinates in a text, of which it should have `count`; nil when it has others or none.
    ///
    /// - Throws: `FeatureError` where a letter has two meanings.
    static func read(_ text: String, count: Int) throws -> [AngleText]? {
        var reader = TextReader(text)
        if count == 1, let plain = reader.number(), reader.isAtEnd { return [AngleText(degrees: plain)] }
        guard text.utf8.count < 100, let marks = try marks(text, count: count) else { return nil }
        let angles = groups(marks, count: count).map(angle)
        guard angles.count == count, !angles.contains(nil) else { return nil }
        return angles.compactMap(\.self)
    }

    private enum Mark: Equatable {
        case number(Double, isNegative: Bool, isWhole: Bool)
        case hemisphere(Axis, isNegative: Bool)
        /// `°`, after the degrees.
        case degree
        case separator
    }

    private static let words: [String: Mark] = [
        "N": .hemisphere(.latitude, isNegative: false), "NORTH": .hemisphere(.latitude, isNegative: false),
        "NORD": .hemisphere(.latitude, isNegative: false), "S": .hemisphere(.latitude, isNegative: true),
        "SOUTH": .hemisphere(.latitude, isNegative: true), "SÜD": .hemisphere(.latitude, isNegative: true),
        "SUD": .hemisphere(.latitude, isNegative: true), "E": .hemisphere(.longitude, isNegative: false),
        "EAST": .hemisphere(.longitude, isNegative: false), "OST": .hemisphere(.longitude, isNegative: false),
        "EST": .hemisphere(.longitude, isNegative: false), "W": .hemisphere(.longitude, isNegative: true),
        "WEST": .hemisphere(.longitude, isNegative: true), "OUEST": .hemisphere(.longitude, isNegative: true),
        "OESTE": .hemisphere(.longitude, isNegative: true),
        "ESTE": .hemisphere(.longitude, isNegative: false),
        "NORTE": .hemisphere(.latitude, isNegative: false), "SUR": .hemisphere(.latitude, isNegative: true),
        "SUL": .hemisphere(.latitude, isNegative: true),
    ]

    private static func marks(_ text: String, count: Int) throws -> [Mark]? {
        let characters = Array(text)
        // In 47,0707 15,4395 commas are decimal points; in 47.0707,15.4395 they are not.
        let isDecimalComma = !text.contains(".") && (count == 1 || text.contains { " ;/°NS".contains($0) })
        var (marks, at): ([Mark], Int) = ([], 0)
        while at < characters.count {
            let character = characters[at]
            let start = at
            at += 1
            switch character {
            case "0"..."9", "-", "−", "+":
                func isDigit(_ place: Int) -> Bool {
                    place < characters.count && ("0"..."9").contains(characters[place])
                }
                while isDigit(at)
                    || at < characters.count && isDigit(at + 1)
                        && (characters[at] == "." || characters[at] == "," && isDecimalComma)
                { at += 1 }
                let digits = characters[start..<at].drop { "-−+".contains($0) }
                guard let number = Double(String(digits).replacing(",", with: ".")) else { return nil }
                let isWhole = !digits.contains { $0 == "." || $0 == "," }
                marks.append(.number(number, isNegative: "-−".contains(character), isWhole: isWhole))
            case "°", "º", "˚": marks.append(.degree)
            case ",", ";", "/", "|": marks.append(.separator)
            case "'", "′", "’", "´", "\"", "″", "”", ":": continue
            // Accountants write -15.4 as (15.4).
            case "(" where count == 2, ")" where count == 2, "[", "]": continue
            case _ where character.isWhitespace: continue
            case _ where character.isLetter:
                while at < characters.count, characters[at].isLetter { at += 1 }
                let word = String(characters[start..<at]).uppercased()
                if word == "O" { throw doubt }
                guard let mark = words[word] else { return nil }
                marks.append(mark)
            default: return nil
            }
        }
        return marks
    }

    /// The marks of each coordinate.
    private static func groups(_ marks: [Mark], count: Int) -> [[Mark]] {
        let numbers = marks.filter { if case .number = $0 { true } else { false } }
        if count == 1 { return [marks.filter { $0 != .separator }] }
        if marks.contains(.separator) {
            return marks.split(separator: .separator).map(Array.init)
        }
        func isHemisphere(_ mark: Mark?) -> Bool { if case .hemisphere = mark { true } else { false } }
        if isHemisphere(marks.last), let first = marks.firstIndex(where: { isHemisphere($0) }) {
            return [Array(marks[...first]), Array(marks[(first + 1)...])]
        }
        if isHemisphere(marks.first), let last = marks.lastIndex(where: { isHemisphere($0) }) {
            return [Array(marks[..<last]), Array(marks[last...])]
        }
        if let degree = marks.lastIndex(of: .degree), degree > 1 {
            return [Array(marks[..<(degree - 1)]), Array(marks[(degree - 1)...])]
        }
        let half = numbers.count / 2
        return [Array(numbers[..<half]), Array(numbers[half...])]
    }

    /// Degrees, minutes and seconds as one number.
    private static func angle(_ marks: [Mark]) -> AngleText? {
        var (values, wholes, isNegative): ([Double], [Bool], Bool) = ([], [], false)
        var axis: Axis?
        for mark in marks {
            switch mark {
            case .number(let value, let isBelow, let isWhole):
                guard values.isEmpty || !isBelow else { return nil }
                values.append(value)
                wholes.append(isWhole)
                isNegative = isNegative || isBelow
            case .hemisphere(let found, let isBelow):
                guard axis == nil else { return nil }
                axis = found
                isNegative = isNegative || isBelow
            case .degree, .separator: continue
            }
        }
        // Only the last of them has a fraction, and sixty minutes are a degree.
        guard (1...3).contains(values.count), wholes.dropLast().allSatisfy(\.self),
            values.dropFirst().allSatisfy({ $0 < 60 })
        else { return nil }
        let degrees = values.reversed().reduce(0) { $0 / 60 + $1 }
        return AngleText(degrees: isNegative ? -degrees : degrees, axis: axis)
    }
}
