/// Wraps text to the width of a terminal.
enum Wrapping {
    /// Joins words into lines of at most `width` characters. A longer word gets a line to itself.
    static func lines(_ words: [String], width: Int, separator: String = " ") -> [String] {
        var lines: [String] = []
        for word in words {
            if let last = lines.last, last.count + separator.count + word.count <= width {
                lines[lines.count - 1] += separator + word
            } else {
                lines.append(word)
            }
        }
        return lines
    }

    /// Wraps each overlong line of a two-column table, indenting the continuation to the second column.
    static func hanging(_ text: String, width: Int) -> String {
        text.split(separator: "\n", omittingEmptySubsequences: false).map { line in
            guard line.count > width else { return String(line) }
            let head = line.prefixMatch(of: /.{0,12}  (?=\S)/).map { String($0.output) } ?? ""
            let words = line.dropFirst(head.count).split(separator: " ").map { String($0) }
            let indent = String(repeating: " ", count: max(2, head.count))
            return head + lines(words, width: width - indent.count).joined(separator: "\n" + indent)
        }.joined(separator: "\n")
    }
}
