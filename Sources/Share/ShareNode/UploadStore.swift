import Blobs
import Foundation
import NodeDisk
import NodeState
import Synchronization
import Threads

/// Stores resumable uploads of photos and overlays. Received data survives broken connections and restarts.
public final class UploadStore: Sendable {
    /// The metadata of one upload.
    public struct Upload: Codable, Sendable {
        /// The total size in bytes.
        public let length: Int
        /// The file name that the user gave.
        public let name: String
        /// The digest of the file, once the upload is complete.
        public fileprivate(set) var file: String?
        public fileprivate(set) var type: String?
    }

    private let folder: String
    private let attached: EntryFiles
    private let limits: ClusterEntries.Limits
    private let clock: NodeClock
    /// The completed uploads that belong to no entry yet.
    let received: EntryFiles
    /// The number of each upload's latest writer. An earlier one may hang on a broken connection, and must
    /// not write any more.
    private let writers = Mutex<[String: UInt64]>([:])

    /// Uploads that nobody has touched for so long are removed.
    private static let retention = Duration.seconds(7 * 86_400)

    /// - Parameter attached: the files attached to entries, which count against the same quota.
    init(_ folder: String, beside attached: EntryFiles, limits: ClusterEntries.Limits, clock: NodeClock)
        throws
    {
        self.folder = folder
        self.attached = attached
        self.limits = limits
        self.clock = clock
        received = try EntryFiles(folder)
    }

    /// Starts an upload, and reserves space for it.
    ///
    /// - Returns: the upload's id.
    /// - Throws: `EntryRefusal` when it is too large or the disk has no room.
    public func begin(length: Int, name: String) throws -> String {
        guard length > 0 else { throw EntryRefusal("the file is empty; choose another") }
        guard length <= limits.file else {
            throw EntryRefusal(
                "the file is \(Self.sizeText(length)), but the limit of this node is "
                    + "\(Self.sizeText(limits.file)); reduce the file, or raise entries.largest_file in "
                    + "the node's settings", .tooLarge)
        }
        let usedBytes =
            (received.all() + attached.all()).reduce(0) { $0 + $1.size }
            + uploads().reduce(0) { $0 + $1.upload.length }
        guard usedBytes + length <= limits.all, DiskSpace.isEnough(folder) else {
            throw EntryRefusal(
                "this node has no free space for another \(Self.sizeText(length)); free some space, or raise "
                    + "entries.room in its settings",
                .noRoom)
        }
        let id = String(ContentHash.random().description.prefix(32))
        try save(Upload(length: length, name: name), as: id)
        guard FileManager.default.createFile(atPath: path(id), contents: nil) else {
            throw EntryJournal.failure(path(id))
        }
        return id
    }

    /// Returns an upload and the number of bytes received so far, or nil if the id is unknown.
    public func progress(of id: String) -> (upload: Upload, offset: Int)? {
        guard id.utf8.count == 32, id.allSatisfy({ $0.isASCII && $0.isHexDigit }),
            let text = FileManager.default.contents(atPath: path(id) + ".json"),
            let upload = try? JSONDecoder().decode(Upload.self, from: text)
        else { return nil }
        if upload.file != nil { return (upload, upload.length) }
        var status = stat()
        guard stat(path(id), &status) == 0 else { return nil }
        return (upload, Int(status.st_size))
    }

    /// Resumes an upload, and invalidates its previous writer.
    ///
    /// - Throws: `EntryRefusal` if the upload is unknown or the offset is wrong.
    public func writer(of id: String, at offset: Int) throws -> UploadWriter {
        guard let current = progress(of: id) else {
            throw EntryRefusal("there is no upload \(id.prefix(40)); start it again", .absent)
        }
        guard current.offset == offset else {
            throw EntryRefusal(
                "the upload continues at byte \(current.offset), not at \(offset); ask for the "
                    + "offset with HEAD",
                .conflict)
        }
        let number = writers.withLock { writers in
            writers[id, default: 0] += 1
            return writers[id] ?? 0
        }
        return try UploadWriter(path(id), at: offset, length: current.upload.length) { [self] in
            writers.withLock { $0[id] == number }
        }
    }

    /// Completes an upload; returns nil while bytes are missing.
    ///
    /// - Throws: `EntryRefusal` if the file is not a supported image.
    public func finish(_ id: String) throws -> Upload? {
        guard let current = progress(of: id), current.offset == current.upload.length else { return nil }
        var upload = current.upload
        guard upload.file == nil else { return upload }
        guard let type = ImageType(of: path(id)) else {
            unlink(path(id))
            unlink(path(id) + ".json")
            throw EntryRefusal(
                "\(upload.name.isEmpty ? "the file" : upload.name) is not a JPEG, PNG or "
                    + "GeoTIFF; convert it to one of these")
        }
        let digest = try PartialFile(path(id)).finish()
        try received.take(path(id), as: digest)
        upload.file = digest.description
        upload.type = type.rawValue
        try save(upload, as: id)
        _ = writers.withLock { $0.removeValue(forKey: id) }
        return upload
    }

    func clean() {
        let now = clock.unixTime
        for (id, _, changed) in uploads(withFinished: true) where .seconds(now - changed) > Self.retention {
            unlink(path(id))
            unlink(path(id) + ".json")
        }
        for file in received.all() where .seconds(now - file.modified) > Self.retention {
            received.remove(file.digest)
        }
    }

    // MARK: Files

    private func path(_ id: String) -> String { "\(folder)/work/\(id)" }

    private func save(_ upload: Upload, as id: String) throws {
        do {
            try JSONEncoder().encode(upload).write(to: URL(filePath: path(id) + ".json"), options: .atomic)
        } catch { throw RuntimeError("cannot write \(path(id)).json: \(error.localizedDescription)") }
    }

    /// Uploads with the time of their last change.
    private func uploads(withFinished: Bool = false) -> [(id: String, upload: Upload, changed: Double)] {
        (FileManager.default.subpaths(atPath: "\(folder)/work") ?? []).compactMap { name in
            guard name.hasSuffix(".json") else { return nil }
            let id = String(name.dropLast(5))
            guard let upload = progress(of: id)?.upload, withFinished || upload.file == nil else {
                return nil
            }
            var status = stat()
            guard stat(path(id), &status) == 0 || stat(path(id) + ".json", &status) == 0 else { return nil }
            return (id, upload, Double(status.st_mtim.tv_sec))
        }
    }

    private static func sizeText(_ bytes: Int) -> String {
        bytes < 10_000_000 ? "\((bytes + 999) / 1000) kB" : "\(bytes / 1_000_000) MB"
    }
}

/// Writes the pieces of one request to an upload. One thread at a time.
public final class UploadWriter: Sendable {
    private let path: String
    private let file: Int32
    private let length: Int
    private let isCurrent: @Sendable () -> Bool
    private let writeOffset: Mutex<Int>

    /// The number of bytes received so far.
    public var offset: Int { writeOffset.withLock { $0 } }

    init(
        _ path: String, at offset: Int, length: Int, isCurrent: @escaping @Sendable () -> Bool
    ) throws {
        self.path = path
        self.length = length
        self.isCurrent = isCurrent
        writeOffset = Mutex(offset)
        file = open(path, O_WRONLY | O_CLOEXEC)
        // The upload may already be complete, if only the response was lost.
        guard file >= 0 || offset == length else { throw EntryJournal.failure(path) }
    }

    deinit { if file >= 0 { close(file) } }

    /// Adds the next bytes.
    ///
    /// - Throws: `EntryRefusal` if the bytes exceed the upload's length, or another request has resumed it.
    public func take(_ bytes: UnsafeRawBufferPointer) throws {
        let offset = offset
        guard offset + bytes.count <= length else {
            throw EntryRefusal(
                "the file is longer than its Upload-Length of \(length) bytes", .tooLarge)
        }
        guard isCurrent() else { throw EntryRefusal("another request is writing to this upload", .conflict) }
        var done = 0
        while done < bytes.count {
            let count = pwrite(file, bytes.baseAddress! + done, bytes.count - done, off_t(offset + done))
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw EntryJournal.failure(path) }
            done += count
        }
        writeOffset.withLock { $0 = offset + done }
    }
}

/// The supported image formats, detected by their first bytes.
enum ImageType: String, Sendable {
    case jpeg = "image/jpeg"
    case png = "image/png"
    case tiff = "image/tiff"

    /// TIFF and BigTIFF in either byte order.
    private static let tiffMarks: [[UInt8]] = [
        [0x49, 0x49, 42, 0], [0x49, 0x49, 43, 0], [0x4D, 0x4D, 0, 42], [0x4D, 0x4D, 0, 43],
    ]

    init?(of path: String) {
        guard let file = FileHandle(forReadingAtPath: path),
            let start = try? file.read(upToCount: 8)
        else { return nil }
        let bytes = Array(start)
        if bytes.starts(with: [0xFF, 0xD8, 0xFF]) {
            self = .jpeg
        } else if bytes == [0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A] {
            self = .png
        } else if Self.tiffMarks.contains(Array(bytes.prefix(4))) {
            self = .tiff
        } else {
            return nil
        }
    }
}
