package import Blobs
import Cluster
import Foundation
package import Journals

/// Tests one of a node's folders with a small write, sync and read. It blocks for as long as the disk hangs.
package struct FolderProbe: Sendable {
    /// What a successful probe has found.
    package struct Finding: Sendable {
        /// The id of the folder of mosaics.
        var folderID: UInt64?
        /// Whether the folder was gone, and has been created again.
        var wasRecreated = false

        package init() {}
    }

    /// An error that says in which state a folder is.
    struct Fault: Error, CustomStringConvertible {
        let state: DiskState
        let description: String
    }

    package let path: String
    let run: @Sendable () throws -> Finding
    /// Returns whether a disk that was full has enough space for work to resume.
    let hasSpace: @Sendable () -> Bool

    package init(
        path: String, hasSpace: (@Sendable () -> Bool)? = nil, run: @escaping @Sendable () throws -> Finding
    ) {
        self.path = path
        self.run = run
        self.hasSpace = hasSpace ?? { DiskSpace.isEnough(path) }
    }

    /// A cache may be deleted at any time, so its probe creates it again.
    package static func cache(_ store: BlobStore) -> FolderProbe {
        FolderProbe(path: store.folder) {
            var finding = Finding()
            if !BlobStore.exists(in: store.folder) {
                _ = try BlobStore(folder: store.folder, limit: store.limit)
                finding.wasRecreated = true
            }
            try writeAndRead(in: store.folder + "/tasks", movedTo: store.folder + "/tasks")
            return finding
        }
    }

    /// A missing folder of mosaics is not created again, because its path may be an empty mount point.
    package static func mosaics(_ outputs: OutputStore) -> FolderProbe {
        FolderProbe(path: outputs.folder) {
            do { try outputs.checkIsThere() } catch {
                throw Fault(state: outputs.isGone ? .missing : .failing, description: "\(error)")
            }
            try outputs.makeSubfolders()
            try writeAndRead(in: outputs.work)
            try writeAndRead(in: outputs.work, movedTo: "\(outputs.folder)/files")
            try outputs.sync("\(outputs.folder)/files")
            var finding = Finding()
            finding.folderID = outputs.folderID()
            return finding
        }
    }

    /// The probe goes through the database, so it also waits behind any real write that hangs.
    package static func journal(_ journal: Journal, in folder: String) -> FolderProbe {
        FolderProbe(path: folder) {
            // SQLite would continue to write to a file that has been deleted or unmounted.
            guard access("\(folder)/journal.sqlite", F_OK) == 0 || errno != ENOENT else {
                throw Fault(
                    state: .missing,
                    description: "the journal in \(folder) is gone; mount its disk, or restart this node")
            }
            try journal.setValue("probe", Array(ContentHash.random().bytes.prefix(8)))
            return Finding()
        }
    }

    /// Returns whether the process lacked file descriptors, which says nothing about the disk.
    static func isInconclusive(_ error: any Error) -> Bool {
        [EMFILE, ENFILE].contains { "\(error)".contains(String(cString: strerror($0))) }
    }

    /// Returns the state that an error of a real operation shows, or nil if the disk may not be at fault.
    func state(after error: any Error) -> DiskState? {
        if let fault = error as? Fault { return fault.state }
        if let error = error as? JournalError {
            // SQLite reports an exceeded quota, and some cases of a full disk, as I/O errors.
            return error.isFull || error.isDiskError && !hasSpace()
                ? .full : error.isDiskError ? .failing : nil
        }
        // Errors of many modules arrive here as messages, which name the file and the system's error.
        let message = "\(error)"
        func mentions(_ codes: Int32...) -> Bool {
            codes.contains { message.contains(String(cString: strerror($0))) }
        }
        guard message.contains(path) else { return nil }
        return mentions(ENOSPC, EDQUOT) ? .full : mentions(EIO, EROFS, EACCES, ESTALE) ? .failing : nil
    }

    /// - Parameter target: the folder into which the file is renamed first, as real files are.
    private static func writeAndRead(in folder: String, movedTo target: String? = nil) throws {
        let name = ".probe-\(ContentHash.random().description.prefix(16))"
        let path = "\(folder)/\(name)"
        func fault(_ code: Int32 = errno) -> Fault {
            Fault(
                state: code == ENOSPC || code == EDQUOT ? .full : .failing,
                description: "cannot write to \(folder): \(String(cString: strerror(code)))")
        }
        let file = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)

        guard file >= 0 else { throw fault() }
        defer { close(file) }
        let moved = target.map { "\($0)/\(name)-moved" }
        let renameError = moved.flatMap { rename(path, $0) == 0 ? nil : errno }
        unlink(renameError == nil ? moved ?? path : path)
        if let renameError { throw fault(renameError) }
        let written = ContentHash.random().bytes
        var read = [UInt8](repeating: 0, count: written.count)
        guard pwrite(file, written, written.count, 0) == written.count, fsync(file) == 0 else {
            throw fault()
        }
        posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED)
        guard pread(file, &read, read.count, 0) >= 0 else { throw fault() }
        guard read == written else { throw fault(EIO) }
    }
}
