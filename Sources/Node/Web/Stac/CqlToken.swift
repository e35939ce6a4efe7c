import HTTPTypes

/// A word of CQL2 as text.
enum CqlToken: Equatable {
    case word(String)
    /// In double quotes.
    case name(String)
    /// In single quotes.
    case text(String)
    case number(Double)
    case sign(String)

    /// The tokens of a text, in one pass.
    ///
    /// - Throws: `Problem` that says where the text cannot be read.
    static func all(in text: String) throws -> [CqlToken] {
        var (rest, tokens) = (Array(text.unicodeScalars)[...], [CqlToken]())
        while let first = rest.first {
            if first.properties.isWhitespace {
                rest.removeFirst()
                continue
            }
            guard let (token, length) = quoted(rest) ?? number(rest) ?? word(rest) ?? sign(rest) else {
                throw Problem(.badRequest, "`filter` cannot be read at \(string(rest.prefix(20)))")
            }
            tokens.append(token)
            rest.removeFirst(length)
        }
        return tokens
    }

    private typealias Scalars = ArraySlice<Unicode.Scalar>

    private static func string(_ scalars: Scalars) -> String { String(String.UnicodeScalarView(scalars)) }

    private static func isDigit(_ scalar: Unicode.Scalar) -> Bool { (0x30...0x39).contains(scalar.value) }

    private static func quoted(_ rest: Scalars) -> (CqlToken, Int)? {
        guard let mark = rest.first, mark == "'" || mark == "\"" else { return nil }
        var (content, left) = (Scalars(), rest.dropFirst())
        while let next = left.popFirst() {
            if next == mark {
                // Two single quotes are one in the text.
                guard mark == "'", left.first == mark else {
                    return (
                        mark == "'" ? .text(string(content)) : .name(string(content)), rest.count - left.count
                    )
                }
                left.removeFirst()
            }
            content.append(next)
        }
        return nil
    }

    private static func number(_ rest: Scalars) -> (CqlToken, Int)? {
        func unsigned(_ part: Scalars) -> Scalars {
            part.first == "-" || part.first == "+" ? part.dropFirst() : part
        }
        let digits = unsigned(rest)
        var left = digits.drop(while: isDigit)
        let hasPoint = left.first == "."
        if hasPoint { left = left.dropFirst().drop(while: isDigit) }
        guard digits.count - left.count > (hasPoint ? 1 : 0) else { return nil }
        if left.first == "e" || left.first == "E" {
            let exponent = unsigned(left.dropFirst())
            if exponent.first.map(isDigit) == true { left = exponent.drop(while: isDigit) }
        }
        let written = rest.dropLast(left.count)
        return (.number(Double(string(written)) ?? .nan), written.count)
    }

    private static func word(_ rest: Scalars) -> (CqlToken, Int)? {
        func isLetter(_ scalar: Unicode.Scalar) -> Bool {
            (0x61...0x7A).contains(scalar.value | 0x20) || scalar == "_"
        }
        guard rest.first.map(isLetter) == true else { return nil }
        let word = rest.prefix { isLetter($0) || isDigit($0) || $0 == ":" || $0 == "." }
        return (.word(string(word)), word.count)
    }

    private static func sign(_ rest: Scalars) -> (CqlToken, Int)? {
        let (one, two) = (string(rest.prefix(1)), string(rest.prefix(2)))
        if ["<>", "<=", ">="].contains(two) { return (.sign(two), 2) }
        return ["=", "<", ">", "(", ")", ","].contains(one) ? (.sign(one), 1) : nil
    }
}
