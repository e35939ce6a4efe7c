import Foundation

/// The path that is being read, written on the disk: a file that ends the process whenever it is read is
/// passed over from the third time on.
///
/// Nothing is synced: a process that dies loses no page of a file.
final class ReadingMark {
    /// The path with which the last process died, and how many did.
    private let former: (path: String, deaths: Int)?
    private let file: Int32

    private static let maxDeaths = 2

    /// - Throws: `RuntimeError` when the file cannot be made.
    init(_ path: String) throws {
        let text = FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) }
        let parts = (text ?? "").split(separator: " ", maxSplits: 1)
        former = parts.count == 2 ? Int(parts[0]).map { (String(parts[1]), $0) } : nil
        file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else {
            throw RuntimeError(
                "cannot write \(path): \(String(cString: strerror(errno))); check the disk of the data folder"
            )
        }
    }

    deinit { close(file) }

    /// The path that ended several processes in turn.
    var deadly: String? { former.flatMap { $0.deaths >= Self.maxDeaths ? $0.path : nil } }

    /// The path is read from now on.
    func begin(_ path: String) {
        let deaths = former?.path == path ? (former?.deaths ?? 0) + 1 : 1
        let bytes = Array("\(deaths) \(path)".utf8)
        ftruncate(file, 0)
        pwrite(file, bytes, bytes.count, 0)
    }

    /// Nothing is being read.
    func end() { ftruncate(file, 0) }
}
