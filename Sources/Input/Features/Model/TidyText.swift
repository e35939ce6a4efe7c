import Foundation

extension String {
    /// Text on one line, as names are: spaces for ends of lines, without control characters.
    package var tidyLine: String {
        tidy { $0 == "\n" ? " " : $0 }.trimmingCharacters(in: .whitespaces)
    }

    /// Text of several lines, as notes are: `\n` ends a line, without other control characters.
    package var tidyLines: String {
        tidy { $0 }.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    /// The name of a column as lists of such names have it: small letters and digits alone.
    package var columnKey: String { lowercased().filter { $0.isLetter || $0.isNumber } }

    private func tidy(_ newline: (Unicode.Scalar) -> Unicode.Scalar) -> String {
        let isPlain = utf8.allSatisfy { (0x20..<0x7F).contains($0) }
        if isPlain { return self }
        var result = String.UnicodeScalarView()
        var last: Unicode.Scalar = " "
        for scalar in unicodeScalars {
            switch scalar {
            case "\r", "\u{2028}", "\u{2029}", "\u{85}": result.append(newline("\n"))
            case "\n": if last != "\r" { result.append(newline("\n")) }
            case "\t": result.append(scalar)
            default: if scalar.properties.generalCategory != .control { result.append(scalar) }
            }
            last = scalar
        }
        // A Mac writes é as two characters, for which searches by bytes look in vain.
        return String(result).precomposedStringWithCanonicalMapping
    }
}
