/// Parses a latitude or longitude in notations such as `47.0707`, `47,0707° N`, `47°04'14.5"N` and `N 47
/// 04.242`.
struct AngleText: Equatable {
    var degrees: Double
    /// Whether this is a latitude or a longitude, if a hemisphere letter says so.
    var axis: Axis?

    enum Axis {
        case latitude, longitude
    }

    /// A hemisphere, given by its axis and its sign.
    typealias Side = (axis: Axis, isNegative: Bool)

    /// The hemisphere that a word such as `S` or `West` names.
    static func side(_ word: String) -> Side? {
        if case .hemisphere(let axis, let isNegative) = hemisphereTokens[word.uppercased()] {
            (axis, isNegative)
        } else {
            nil
        }
    }

    /// Parses a cell that holds only hemispheres, such as `S`, `West` or `SW`.
    ///
    /// - Throws: `FeatureError` for anything else.
    static func sides(_ text: String, in column: String) throws -> [Side] {
        if let side = side(text) { return [side] }
        let letters = text.filter { !" /,.".contains($0) }.map(String.init)
        if letters.contains(where: { $0.uppercased() == "O" }), letters.count <= 2 {
            throw ambiguousLetterError
        }
        let sides = letters.compactMap(side)
        guard sides.count == letters.count, Set(sides.map(\.axis)).count == sides.count else {
            throw FeatureError(
                "\(column.tidyLine.prefix(40)) “\(text.tidyLine.prefix(40))” is not a hemisphere; "
                    + "write N, S, E or W")
        }
        return sides
    }

    private static let ambiguousLetterError = FeatureError(
        "“O” means east in German and west in French; write E or W")

    /// Parses exactly `count` coordinates. Returns nil if the text has more or fewer.
    ///
    /// - Throws: `FeatureError` where a letter has two meanings.
    static func read(_ text: String, count: Int) throws -> [AngleText]? {
        var reader = TextReader(text)
        if count == 1, let plain = reader.number(), reader.isAtEnd { return [AngleText(degrees: plain)] }
        guard text.utf8.count < 100, let tokens = try tokens(text, count: count) else { return nil }
        let angles = groups(tokens, count: count).map(angle)
        guard angles.count == count, !angles.contains(nil) else { return nil }
        return angles.compactMap(\.self)
    }

    private enum Token: Equatable {
        case number(Double, isNegative: Bool, isWhole: Bool)
        case hemisphere(Axis, isNegative: Bool)
        /// `°`, after the degrees.
        case degree
        case separator
    }

    private static let hemisphereTokens: [String: Token] = [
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

    private static func tokens(_ text: String, count: Int) throws -> [Token]? {
        let characters = Array(text)
        // In 47,0707 15,4395 commas are decimal points; in 47.0707,15.4395 they are not.
        let isDecimalComma = !text.contains(".") && (count == 1 || text.contains { " ;/°NS".contains($0) })
        var (tokens, at): ([Token], Int) = ([], 0)
        while at < characters.count {
            let character = characters[at]
            let start = at
            at += 1
            switch character {
            case "0"..."9", "-", "−", "+":
                func isDigit(_ index: Int) -> Bool {
                    index < characters.count && ("0"..."9").contains(characters[index])
                }
                while isDigit(at)
                    || at < characters.count && isDigit(at + 1)
                        && (characters[at] == "." || characters[at] == "," && isDecimalComma)
                { at += 1 }
                let digits = characters[start..<at].drop { "-−+".contains($0) }
                guard let number = Double(String(digits).replacing(",", with: ".")) else { return nil }
                let isWhole = !digits.contains { $0 == "." || $0 == "," }
                tokens.append(.number(number, isNegative: "-−".contains(character), isWhole: isWhole))
            case "°", "º", "˚": tokens.append(.degree)
            case ",", ";", "/", "|": tokens.append(.separator)
            case "'", "′", "’", "´", "\"", "″", "”", ":": continue
            // Accountants write -15.4 as (15.4).
            case "(" where count == 2, ")" where count == 2, "[", "]": continue
            case _ where character.isWhitespace: continue
            case _ where character.isLetter:
                while at < characters.count, characters[at].isLetter { at += 1 }
                let word = String(characters[start..<at]).uppercased()
                if word == "O" { throw ambiguousLetterError }
                guard let token = hemisphereTokens[word] else { return nil }
                tokens.append(token)
            default: return nil
            }
        }
        return tokens
    }

    /// Divides the tokens among the coordinates.
    private static func groups(_ tokens: [Token], count: Int) -> [[Token]] {
        let numbers = tokens.filter { if case .number = $0 { true } else { false } }
        if count == 1 { return [tokens.filter { $0 != .separator }] }
        if tokens.contains(.separator) {
            return tokens.split(separator: .separator).map(Array.init)
        }
        func isHemisphere(_ token: Token?) -> Bool { if case .hemisphere = token { true } else { false } }
        if isHemisphere(tokens.last), let first = tokens.firstIndex(where: { isHemisphere($0) }) {
            return [Array(tokens[...first]), Array(tokens[(first + 1)...])]
        }
        if isHemisphere(tokens.first), let last = tokens.lastIndex(where: { isHemisphere($0) }) {
            return [Array(tokens[..<last]), Array(tokens[last...])]
        }
        if let degree = tokens.lastIndex(of: .degree), degree > 1 {
            return [Array(tokens[..<(degree - 1)]), Array(tokens[(degree - 1)...])]
        }
        let half = numbers.count / 2
        return [Array(numbers[..<half]), Array(numbers[half...])]
    }

    /// Degrees, minutes and seconds as one number.
    private static func angle(_ tokens: [Token]) -> AngleText? {
        var (values, areIntegers, isNegative): ([Double], [Bool], Bool) = ([], [], false)
        var axis: Axis?
        for token in tokens {
            switch token {
            case .number(let value, let hasMinus, let isWhole):
                guard values.isEmpty || !hasMinus else { return nil }
                values.append(value)
                areIntegers.append(isWhole)
                isNegative = isNegative || hasMinus
            case .hemisphere(let found, let hasMinus):
                guard axis == nil else { return nil }
                axis = found
                isNegative = isNegative || hasMinus
            case .degree, .separator: continue
            }
        }
        // Only the last component may have a fraction, and minutes and seconds must be below 60.
        guard (1...3).contains(values.count), areIntegers.dropLast().allSatisfy(\.self),
            values.dropFirst().allSatisfy({ $0 < 60 })
        else { return nil }
        let degrees = values.reversed().reduce(0) { $0 / 60 + $1 }
        return AngleText(degrees: isNegative ? -degrees : degrees, axis: axis)
    }
}
