import Foundation

/// Normalises text from users' files: line breaks, control characters and Unicode composition.
extension String {
    /// The text on a single line, with spaces for line breaks and without control characters.
    package var tidyLine: String {
        tidy { $0 == "\n" ? " " : $0 }.trimmingCharacters(in: .whitespaces)
    }

    /// The text with `\n` for every line break, and without other control characters.
    package var tidyLines: String {
        tidy { $0 }.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    /// The text reduced to lower-case letters and digits, for comparing column names.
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
        // macOS writes é as two code points, which a byte-wise search would not find.
        return String(result).precomposedStringWithCanonicalMapping
    }
}
