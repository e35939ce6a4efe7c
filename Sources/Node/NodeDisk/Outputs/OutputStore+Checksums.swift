import Blobs
package import Engine
import Foundation
import Synchronization
import Threads

/// What all readers of one `OutputStore` share.
final class FileVerifier: Sendable {
    let onDamage = Mutex<(@Sendable (ContentHash) -> Void)?>(nil)
    /// The files that are being read through for their checksums.
    let scanning = Monitor<Set<ContentHash>>([])
    /// The checksums that the disk did not take. A full disk would otherwise cost a scan for each read.
    let unsaved = SharedCache<ContentHash, ChunkChecksums>(limit: 4 << 20)
}

/// Keeps the `ChunkChecksums` of the stored files in the folder `checksums`. They can always be computed
/// again from a file that matches its digest, so a failure to write them is no error.
extension OutputStore {
    func checksumPath(of file: ContentHash) -> String { "\(folder)/checksums/\(file)" }

    /// Moves the checksums of a file in from a temporary path, and returns whether there were any.
    @discardableResult
    func adoptChecksums(at path: String, of file: ContentHash) -> Bool {
        guard access(path, F_OK) == 0 else { return false }
        if mkdir("\(folder)/checksums", 0o755) == 0 {
            ExternalFolder.inheritReadAccess("\(folder)/checksums", as: folder)
        }
        ExternalFolder.inheritReadAccess(path, as: folder)
        return rename(path, checksumPath(of: file)) == 0
    }

    /// Removes the checksums that a temporary copy of a file has left beside a `workFolder`.
    package func discardChecksums(of file: WrittenFile) {
        if let hash = ContentHash(hexadecimal: file.digest) {
            unlink(ChunkChecksums.path(of: hash, in: work))
        }
    }

    /// Stores the checksums of a file that matches its digest, unless they are stored already.
    func keep(_ checksums: ChunkChecksums, of file: ContentHash) {
        let values = checksums.values
        guard values.count > 1, ChunkChecksums.read(values.indices, from: checksumPath(of: file)) != values
        else { return }
        let temporary = workFolder()
        defer { unlink(temporary) }
        if checksums.save(to: temporary), adoptChecksums(at: temporary, of: file) {
            // The file may have been deleted while it was read.
            if access(path(of: file), F_OK) != 0 { unlink(checksumPath(of: file)) }
        } else {
            verifier.unsaved.insert(checksums, for: file, cost: values.count)
        }
    }

    /// Returns the checksums of some chunks of a file, or nil if they are unknown and the file is damaged.
    ///
    /// - Parameter mayScan: whether to read the whole file if its checksums are missing or damaged.
    func checksums(of chunks: Range<Int>, in file: ContentHash, mayScan: Bool) -> [UInt32]? {
        func known() -> [UInt32]? {
            verifier.unsaved[file].flatMap {
                chunks.upperBound <= $0.values.count ? Array($0.values[chunks]) : nil
            } ?? ChunkChecksums.read(chunks, from: checksumPath(of: file))
        }
        if let known = known() { return known }
        guard mayScan else { return nil }
        verifier.scanning.wait { $0.insert(file).inserted ? () : nil }
        defer { verifier.scanning.change { _ = $0.remove(file) } }
        if let known = known() { return known }
        // A file that cannot be read is reported as damaged, and the check that follows finds the cause.
        guard let found = try? Self.scan(path(of: file)), found.digest == file else { return nil }
        keep(found.checksums, of: file)
        return known()
    }
}
