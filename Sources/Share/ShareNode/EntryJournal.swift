import Entries
import Foundation
import NodeState

/// An append-only file that stores the versions of map entries as `EntryLine`s. It is not thread-safe.
final class EntryJournal {
    private let path: String
    private var file: Int32 = -1
    /// The number of lines in the file, including obsolete ones.
    private(set) var count = 0

    /// - Throws: `RuntimeError` when the file cannot be written.
    init(_ path: String) throws {
        self.path = path
        try reopen()
    }

    deinit { if file >= 0 { close(file) } }

    private func reopen() throws {
        if file >= 0 { close(file) }
        file = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw Self.failure(path) }
    }

    /// Reads the valid lines and counts the damaged ones, which other nodes can supply again.
    func read() throws -> (lines: [EntryLine], damaged: Int) {
        guard let bytes = FileManager.default.contents(atPath: path) else { throw Self.failure(path) }
        let found = EntryLine.all(in: Array(bytes))
        count = found.lines.count + found.damaged
        return found
    }

    /// Adds lines; when this returns, they are on the disk.
    func add(_ lines: [EntryLine]) throws {
        // The leading newline ends any line that a full disk truncated.
        var bytes = [UInt8(ascii: "\n")]
        for line in lines { bytes += line.bytes + [UInt8(ascii: "\n")] }
        try Self.write(bytes, to: file, path)
        count += lines.count
    }

    /// Writes the file anew with these lines alone.
    func replace(with lines: [EntryLine]) throws {
        let part = path + ".part"
        let new = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard new >= 0 else { throw Self.failure(part) }
        defer { close(new) }
        try Self.write(Array(lines.map { $0.bytes + [UInt8(ascii: "\n")] }.joined()), to: new, part)
        guard rename(part, path) == 0 else { throw Self.failure(path) }
        try EntryFiles.syncFolder(of: path)
        try reopen()
        count = lines.count
    }

    private static func write(_ bytes: [UInt8], to file: Int32, _ path: String) throws {
        var done = 0
        while done < bytes.count {
            let count = bytes.withUnsafeBytes {
                Foundation.write(file, $0.baseAddress! + done, bytes.count - done)
            }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw failure(path) }
            done += count
        }
        guard fsync(file) == 0 else { throw failure(path) }
    }

    static func failure(_ path: String) -> RuntimeError {
        RuntimeError(
            "cannot write \(path): \(String(cString: strerror(errno))); free some space or check the disk")
    }
}
