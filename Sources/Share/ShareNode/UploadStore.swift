import Blobs
import Foundation
import NodeRuntime
import Synchronization

/// Takes photos and overlays in pieces. What came stays when the connection breaks or the node starts again.
public final class UploadStore: Sendable {
    /// A file on its way.
    public struct Upload: Codable, Sendable {
        /// Bytes in all.
        public let length: Int
        /// What its owner calls it.
        public let name: String
        /// The hash of all bytes, once they are here.
        public fileprivate(set) var file: String?
        public fileprivate(set) var type: String?
    }

    private let folder: String
    private let kept: EntryFiles
    private let limits: ClusterEntries.Limits
    /// What came whole and belongs to no entry yet.
    let received: EntryFiles
    /// The latest writer of each upload: one that hangs on a broken connection must not write any more.
    private let writers = Mutex<[String: UInt64]>([:])

    /// Uploads that nobody has touched for so long are removed.
    private static let last = Duration.seconds(7 * 86_400)

    /// - Parameter kept: the files that entries have, which take of the same room.
    init(_ folder: String, beside kept: EntryFiles, limits: ClusterEntries.Limits) throws {
        (self.folder, self.kept, self.limits) = (folder, kept, limits)
        received = try EntryFiles(folder)
    }

    /// Makes room for a file.
    ///
    /// - Returns: the upload's id.
    /// - Throws: `EntryRefusal` when it is too large or the disk has no room.
    public func begin(length: Int, name: String) throws -> String {
        guard length > 0 else { throw EntryRefusal("the file is empty; choose another") }
        guard length <= limits.file else {
            throw EntryRefusal(
                "the file has \(Self.shown(length)), and the limit of this node is "
                    + "\(Self.shown(limits.file)); reduce the file, or raise entries.largest_file in "
                    + "the node's settings", .tooLarge)
        }
        let held =
            (received.all() + kept.all()).reduce(0) { $0 + $1.size }
            + uploads().reduce(0) { $0 + $1.upload.length }
        guard held + length <= limits.all, RoomWatch.isEnough(folder) else {
            throw EntryRefusal(
                "this node has no room for \(Self.shown(length)) more; free some space, or "
                    + "raise entries.room in its settings", .noRoom)
        }
        let id = String(ContentHash.random().description.prefix(32))
        try save(Upload(length: length, name: name), as: id)
        guard FileManager.default.createFile(atPath: path(id), contents: nil) else {
            throw EntryJournal.failure(path(id))
        }
        return id
    }

    /// An upload, and how many of its bytes are here; nil when there is none.
    public func standing(of id: String) -> (upload: Upload, offset: Int)? {
        guard id.utf8.count == 32, id.allSatisfy({ $0.isASCII && $0.isHexDigit }),
            let text = FileManager.default.contents(atPath: path(id) + ".json"),
            let upload = try? JSONDecoder().decode(Upload.self, from: text)
        else { return nil }
        if upload.file != nil { return (upload, upload.length) }
        var facts = stat()
        guard stat(path(id), &facts) == 0 else { return nil }
        return (upload, Int(facts.st_size))
    }

    /// Goes on with an upload; who wrote to it before is stopped.
    ///
    /// - Throws: `EntryRefusal` when there is none, or it goes on elsewhere.
    public func writer(of id: String, at offset: Int) throws -> UploadWriter {
        guard let standing = standing(of: id) else {
            throw EntryRefusal("there is no upload \(id.prefix(40)); start it again", .absent)
        }
        guard standing.offset == offset else {
            throw EntryRefusal(
                "the upload continues at byte \(standing.offset), not at \(offset); ask for the "
                    + "offset with HEAD",
                .conflict)
        }
        let number = writers.withLock { writers in
            writers[id, default: 0] += 1
            return writers[id] ?? 0
        }
        return try UploadWriter(path(id), at: offset, length: standing.upload.length) { [self] in
            writers.withLock { $0[id] == number }
        }
    }

    /// What came of an upload: the file, once all of it is here.
    ///
    /// - Throws: `EntryRefusal` when it is no picture that entries may have.
    public func finish(_ id: String) throws -> Upload? {
        guard let standing = standing(of: id), standing.offset == standing.upload.length else { return nil }
        var upload = standing.upload
        guard upload.file == nil else { return upload }
        guard let type = PictureType(of: path(id)) else {
            unlink(path(id))
            unlink(path(id) + ".json")
            throw EntryRefusal(
                "\(upload.name.isEmpty ? "the file" : upload.name) is not a JPEG, PNG or "
                    + "GeoTIFF; convert it to one of these")
        }
        let digest = try PartialFile(path(id)).finish()
        try received.take(path(id), as: digest)
        (upload.file, upload.type) = (digest.description, type.rawValue)
        try save(upload, as: id)
        _ = writers.withLock { $0.removeValue(forKey: id) }
        return upload
    }

    func clean() {
        let now = Date().timeIntervalSince1970
        for (id, _, changed) in uploads(withFinished: true) where .seconds(now - changed) > Self.last {
            unlink(path(id))
            unlink(path(id) + ".json")
        }
        for file in received.all() where file.age > Self.last { received.remove(file.digest) }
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
            guard let upload = standing(of: id)?.upload, withFinished || upload.file == nil else {
                return nil
            }
            var facts = stat()
            guard stat(path(id), &facts) == 0 || stat(path(id) + ".json", &facts) == 0 else { return nil }
            return (id, upload, Double(facts.st_mtim.tv_sec))
        }
    }

    private static func shown(_ bytes: Int) -> String {
        bytes < 10_000_000 ? "\((bytes + 999) / 1000) kB" : "\(bytes / 1_000_000) MB"
    }
}

/// Writes the pieces of one request to an upload. One thread at a time.
public final class UploadWriter: Sendable {
    private let path: String
    private let file: Int32
    private let length: Int
    private let isCurrent: @Sendable () -> Bool
    private let place: Mutex<Int>

    /// Bytes that are here.
    public var offset: Int { place.withLock { $0 } }

    init(
        _ path: String, at offset: Int, length: Int, isCurrent: @escaping @Sendable () -> Bool
    ) throws {
        (self.path, self.length, self.isCurrent) = (path, length, isCurrent)
        place = Mutex(offset)
        file = open(path, O_WRONLY | O_CLOEXEC)
        // All of it may be here already, and only the answer was lost.
        guard file >= 0 || offset == length else { throw EntryJournal.failure(path) }
    }

    deinit { if file >= 0 { close(file) } }

    /// Adds the next bytes.
    ///
    /// - Throws: `EntryRefusal` when there are too many, or another request goes on with the upload.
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
        place.withLock { $0 = offset + done }
    }
}

/// What pictures of entries may be, by their first bytes.
enum PictureType: String, Sendable {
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
