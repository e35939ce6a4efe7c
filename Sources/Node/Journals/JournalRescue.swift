import Foundation

/// Copies the readable rows of a damaged SQLite journal. Each table is read from both ends, to reach the rows
/// after a damaged page.
struct JournalRescue {
    private let path: String

    init(from path: String) { self.path = path }

    /// Returns the number of rows that were recovered.
    func copy(into target: Database) -> Int {
        let padded = path + ".rescue"
        defer { remove(padded) }
        guard (try? writePaddedCopy(to: padded)) != nil else {
            return copy(from: path, into: target)
        }
        return copy(from: padded, into: target)
    }

    private func copy(from file: String, into target: Database) -> Int {
        guard let source = try? Database(path: file, isReadOnly: true) else { return 0 }
        return JournalSchema.tables.reduce(0) { saved, table in
            saved + copy(table, from: source, into: target)
        }
    }

    /// Copies the file and pads it with zeros to the length in its header, because SQLite does not open a
    /// truncated file (www.sqlite.org/fileformat2.html, section 1.3).
    private func writePaddedCopy(to copy: String) throws {
        remove(copy)
        for ending in ["", "-wal"] where FileManager.default.fileExists(atPath: path + ending) {
            try FileManager.default.copyItem(atPath: path + ending, toPath: copy + ending)
        }
        let file = try FileHandle(forUpdating: URL(filePath: copy))
        defer { file.closeFile() }
        let head = Array(try file.read(upToCount: 100) ?? Data())
        guard head.count == 100 else { return }
        let pageBytes = Int(head[16]) << 8 | Int(head[17])
        let pages = head[28..<32].reduce(0) { $0 << 8 | Int($1) }
        let length = pages * (pageBytes == 1 ? 65_536 : pageBytes)
        let present = try file.seekToEnd()
        if length > present, length <= 1 << 40 { try file.truncate(atOffset: UInt64(length)) }
    }

    private func remove(_ file: String) {
        for ending in ["", "-wal", "-shm"] { unlink(file + ending) }
    }

    private func copy(_ table: JournalSchema.Table, from source: Database, into target: Database)
        -> Int
    {
        let forwards = rows(of: table, from: source, "ASC")
        var all = forwards.rows
        if !forwards.isWhole { all += rows(of: table, from: source, "DESC").rows }
        let placeholders = [String](repeating: "?", count: table.columns).joined(separator: ", ")
        var saved = 0
        for row in all where row.count == table.columns {
            let insertion = Result {
                try target.write { connection in
                    try connection.run(
                        "INSERT OR IGNORE INTO \(table.name) VALUES (\(placeholders))", each: [row])
                    return connection.changeCount
                }
            }
            if case .success(let count) = insertion { saved += count }
        }
        return saved
    }

    /// Reads rows up to the first error. They are valid, because each page is self-contained.
    private func rows(of table: JournalSchema.Table, from source: Database, _ direction: String)
        -> (rows: [[DatabaseValue]], isWhole: Bool)
    {
        let order = table.order.map { "\($0) \(direction)" }.joined(separator: ", ")
        var rows: [[DatabaseValue]] = []
        let reading = Result {
            try source.use {
                try $0.run("SELECT * FROM \(table.name) ORDER BY \(order)", each: [[]]) { rows.append($0) }
            }
        }
        if case .success = reading { return (rows, true) }
        return (rows, false)
    }
}
