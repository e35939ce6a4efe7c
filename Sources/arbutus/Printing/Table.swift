/// A plain-text table with aligned columns, for terminal output.
struct Table: Equatable {
    enum Alignment { case left, right }

    private var rows: [[String]] = []
    private let alignments: [Alignment]

    /// - Parameter alignments: the alignment of each column.
    init(_ alignments: [Alignment]) { self.alignments = alignments }

    /// Adds a row with as many cells as there are columns.
    mutating func add(_ cells: String...) { add(cells) }

    /// Adds a row with as many cells as there are columns.
    mutating func add(_ cells: [String]) {
        precondition(cells.count == alignments.count, "\(cells.count) cells for \(alignments.count) columns")
        rows.append(cells.map(Terminal.printable))
    }

    /// Fits a table with a header row into `width`. Columns that are equal in all rows are printed once above
    /// it. If the rest is still too wide, each row becomes a paragraph.
    func text(width: Int) -> String {
        func fits(_ table: Table) -> Bool {
            table.text.split(separator: "\n").allSatisfy { $0.count <= width }
        }
        guard !fits(self), rows.count > 1 else { return text }
        let varying = alignments.indices.filter { column in
            column == 0 || rows.dropFirst().contains { $0[column] != rows[1][column] }
        }
        var shared = Table([.left, .left])
        var rest = Table(varying.map { alignments[$0] })
        for column in alignments.indices where !varying.contains(column) {
            shared.add(rows[0][column], rows[1][column])
        }
        for row in rows { rest.add(varying.map { row[$0] }) }
        let paragraphs = rows.dropFirst().map { row in
            let cells = varying.dropFirst().map { "\(rows[0][$0]) \(row[$0])" }
            return ([row[0]] + Wrapping.lines(cells, width: width - 2, separator: "; ")).joined(
                separator: "\n  ")
        }
        return shared.text + "\n\n" + (fits(rest) ? rest.text : paragraphs.joined(separator: "\n"))
    }

    /// Lines without trailing spaces, two spaces between columns.
    var text: String {
        let widths = alignments.indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
        let lines = rows.map { row in
            let cells = row.indices.map { column in
                let space = String(repeating: " ", count: widths[column] - row[column].count)
                return alignments[column] == .left ? row[column] + space : space + row[column]
            }
            let line = cells.joined(separator: "  ")
            return String(line.prefix(line.count - line.reversed().prefix { $0 == " " }.count))
        }
        return lines.joined(separator: "\n")
    }
}
