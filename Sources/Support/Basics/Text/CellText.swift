/// Escapes CSV cells that a spreadsheet would evaluate as formulas (CSV injection).
public enum CellText {
    /// Prefixes an apostrophe if a spreadsheet would evaluate the text.
    public static func escaped(_ text: String) -> String {
        isFormula(text) && !isNumber(text) ? "'" + text : text
    }

    /// Removes the apostrophe that escaping added.
    public static func unescaped(_ cell: String) -> String {
        guard cell.utf8.first == UInt8(ascii: "'"), isFormula(cell) else { return cell }
        return String(cell.dropFirst())
    }

    /// Whether the text begins like a formula. Leading apostrophes are skipped, so that they survive a round
    /// trip.
    private static func isFormula(_ text: String) -> Bool {
        let first = text.unicodeScalars.first { $0 != "'" }
        return first.map { "=+-@\t\r\n＝＋－＠".unicodeScalars.contains($0) } ?? false
    }

    private static func isNumber(_ text: String) -> Bool {
        let digits = text.utf8.dropFirst()
        return text.utf8.first == UInt8(ascii: "-") && !digits.isEmpty && digits.count < 16
            && digits.allSatisfy { (48...57).contains($0) || $0 == UInt8(ascii: ".") }
    }
}
