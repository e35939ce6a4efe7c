/// Normalises each character of a formula to one byte. Formulas pasted from papers or word processors have
/// typographic symbols, such as a dash for - or a cross for *.
enum FormulaSymbol {
    /// The codes for ² and ³, which have no ASCII equivalent.
    static let squared: UInt8 = 0x82
    static let cubed: UInt8 = 0x83
    /// The codes for ≤, ≥ and ≠.
    static let atMost: UInt8 = 0x84
    static let atLeast: UInt8 = 0x85
    static let unequal: UInt8 = 0x86
    /// The code for any other non-ASCII character.
    private static let other: UInt8 = 0xFF

    private static let signs: [Character: UInt8] = {
        let forms: [(UInt8, String)] = [
            (UInt8(ascii: "-"), "\u{2212}\u{2010}\u{2011}\u{2012}\u{2013}\u{2014}\u{2015}\u{FE63}\u{FF0D}"),
            (UInt8(ascii: "*"), "\u{D7}\u{B7}\u{2022}\u{2217}\u{2219}\u{22C5}\u{FF0A}"),
            (UInt8(ascii: "/"), "\u{F7}\u{2044}\u{2215}\u{FF0F}"), (UInt8(ascii: "+"), "\u{FF0B}"),
            (UInt8(ascii: "("), "\u{FF08}"), (UInt8(ascii: ")"), "\u{FF09}"),
            (UInt8(ascii: "^"), "\u{2C6}\u{FF3E}"), (squared, "\u{B2}"), (cubed, "\u{B3}"),
            (UInt8(ascii: " "), "\u{200B}\u{FEFF}"), (atMost, "\u{2264}"), (atLeast, "\u{2265}"),
            (unequal, "\u{2260}"), (UInt8(ascii: "\""), "\u{201C}\u{201D}\u{201E}"),
        ]
        return Dictionary(uniqueKeysWithValues: forms.flatMap { byte, marks in marks.map { ($0, byte) } })
    }()

    static func byte(_ character: Character) -> UInt8 {
        if let ascii = character.asciiValue { return ascii }
        return signs[character] ?? (character.isWhitespace ? UInt8(ascii: " ") : other)
    }
}
