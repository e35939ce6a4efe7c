/// Text in cells that spreadsheets would take for a formula.
public enum CellText {
    /// The text with an apostrophe in front where a spreadsheet would calculate it.
    public static func guarded(_ text: String) -> String {
        isFormula(text) && !isNumber(text) ? "'" + text : text
    }

    /// The text without that apostrophe.
    public static func plain(_ cell: String) -> String {
        guard cell.utf8.first == UInt8(ascii: "'"), isFormula(cell) else { return cell }
        return String(cell.dropFirst())
    }

    /// Whether the text begins like a formula, also behind apostrophes, so that theirs come back, too.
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
