import Foundation
import NodeState

/// Records on disk which path is being read, so that a file that has crashed the process twice is skipped.
///
/// The record is not synced, because the page cache survives a crash of the process.
final class ScanCrashMarker {
    /// The path that the previous process was reading when it crashed, and the number of such crashes.
    private let former: (path: String, crashes: Int)?
    private let file: Int32

    private static let maxCrashes = 2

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

    /// The path that has caused repeated crashes, if any.
    var crashingPath: String? { former.flatMap { $0.crashes >= Self.maxCrashes ? $0.path : nil } }

    /// Records that the path is about to be read.
    func begin(_ path: String) {
        let crashes = former?.path == path ? (former?.crashes ?? 0) + 1 : 1
        let bytes = Array("\(crashes) \(path)".utf8)
        ftruncate(file, 0)
        pwrite(file, bytes, bytes.count, 0)
    }

    /// Clears the record after a read.
    func end() { ftruncate(file, 0) }
}
