import API
import Blobs
import Foundation
import HTTP

/// A resumable download of one output file. It writes to a hidden partial file, and renames that to the
/// destination once size and checksum match.
struct FileTransfer {
    /// The download fails after this many consecutive attempts that receive no data.
    static let maxStalledAttempts = 3

    private let client: ClusterClient
    private let output: OutputReport
    private let path: String
    private let partialPath: String

    init(_ client: ClusterClient, _ output: OutputReport, to path: String) {
        self.client = client
        self.output = output
        self.path = path
        let slash = path.lastIndex(of: "/") ?? path.startIndex
        // The name contains the checksum, so a partial download of different content is never resumed.
        let stamp = output.checksum.map { String($0.suffix(12)) } ?? "unknown"
        partialPath = "\(path[..<slash])/.\(path[path.index(after: slash)...]).\(stamp).part"
    }

    /// - Parameters:
    ///   - beforeMoving: called just before the file is moved to its destination.
    ///   - progress: called with the number of bytes downloaded so far.
    /// - Returns: the file's size, and whether a matching file already existed.
    func run(beforeMoving: () -> Void = {}, progress: (Int) -> Void) async throws -> (
        bytes: Int, wasHere: Bool
    ) {
        if let size = try Self.size(path), output.checksum != nil, try matches(path, size) {
            progress(size)
            return (size, true)
        }
        var suspectNodes: Set<NodeURL> = []
        while true {
            let answer = try await downloadRest(progress)
            let (node, size) = (answer.node, try Self.size(partialPath) ?? 0)
            if try matches(partialPath, size) || isOtherProvenance(sentWith: answer) {
                try Self.flushToDisk(partialPath)
                beforeMoving()
                guard rename(partialPath, path) == 0 else { throw Self.failure(path) }
                return (size, false)
            }
            // The disk, an earlier node or this node may be at fault, so the download starts over.
            unlink(partialPath)
            guard suspectNodes.insert(node).inserted, suspectNodes.count <= client.nodes.count else {
                throw ClientError.file(
                    "\(path) does not match its checksum, even after another download. The replica on "
                        + "\(node) may be damaged; to repair it, run arbutus verify"
                )
            }
            if suspectNodes.count > 1 || client.nodes.count > 1 { client.skip(node) }
        }
    }

    /// Requests the missing bytes until the file is complete.
    ///
    /// - Returns: the response that had the end.
    private func downloadRest(_ progress: (Int) -> Void) async throws -> ClusterClient.Answer {
        var stalledAttempts = 0
        while true {
            let resumeOffset = try Self.size(partialPath) ?? 0
            var call = ClusterClient.Call.anywhere(output.href)
            if resumeOffset > 0 { call.fields["Range"] = "bytes=\(resumeOffset)-" }
            let answer = try await client.send(call)
            if answer.status == 416 {
                // The partial file already has its full length. The checksum will show whether it is intact.
                return answer
            }
            do {
                try await append(answer, from: answer.status == 206 ? resumeOffset : 0, progress)
                return answer
            } catch let noResponse as ClusterClient.NoResponse {
                stalledAttempts = try Self.size(partialPath) ?? 0 > resumeOffset ? 0 : stalledAttempts + 1
                guard stalledAttempts < max(Self.maxStalledAttempts, client.nodes.count) else {
                    throw ClientError.noNode(["\(answer.node): \(noResponse.reason)"])
                }
                client.skip(answer.node)
            }
        }
    }

    private func append(_ answer: ClusterClient.Answer, from start: Int, _ progress: (Int) -> Void)
        async throws
    {
        let file = open(partialPath, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw Self.failure(partialPath) }
        defer { close(file) }
        guard ftruncate(file, off_t(start)) == 0, lseek(file, 0, SEEK_END) == off_t(start) else {
            throw Self.failure(partialPath)
        }
        var offset = start
        var pieces = answer.body.makeAsyncIterator()
        while true {
            let piece: Data?
            do {
                piece = try await pieces.next()
            } catch {
                throw ClusterClient.classification(of: error)
            }
            guard let piece else { return }
            try piece.withUnsafeBytes { try Self.write($0, to: file, partialPath) }
            offset += piece.count
            progress(offset)
        }
    }

    // MARK: The disk

    /// Whether the file has the size and the checksum that were promised.
    private func matches(_ path: String, _ size: Int) throws -> Bool {
        if let expected = output.size, expected != size { return false }
        guard let checksum = output.checksum else { return true }
        return try Multihash.blake2b(ofFile: path) == checksum.lowercased()
    }

    /// Whether the download is an intact `provenance.json` other than the listed one. Nodes that have each
    /// assembled the job, as after a split of the network, differ in this one file. Its ETag is its digest.
    private func isOtherProvenance(sentWith answer: ClusterClient.Answer) throws -> Bool {
        guard path.hasSuffix("/provenance.json"), let tag = answer.field("ETag") else { return false }
        return try tag.hasSuffix("\"\(Multihash.blake2b(ofFile: partialPath).suffix(64))\"")
    }

    /// Returns a file's size in bytes, or nil if it does not exist.
    private static func size(_ path: String) throws -> Int? {
        var status = stat()
        guard stat(path, &status) == 0 else { return nil }
        guard status.st_mode & S_IFMT == S_IFREG else {
            throw ClientError.file("\(path) is not a file; move it away, or choose another folder with --out")
        }
        return Int(status.st_size)
    }

    private static func write(_ bytes: UnsafeRawBufferPointer, to file: Int32, _ path: String) throws {
        var done = 0
        while done < bytes.count {
            let count = Foundation.write(file, bytes.baseAddress! + done, bytes.count - done)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw failure(path) }
            done += count
        }
    }

    private static func flushToDisk(_ path: String) throws {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw failure(path) }
        defer { close(file) }
        guard fsync(file) == 0 else { throw failure(path) }
    }

    private static func failure(_ path: String) -> ClientError {
        .file(
            "cannot write \(path): \(String(cString: strerror(errno))); free some space or "
                + "check the disk, then run the same command again to resume")
    }
}

/// Checksums as STAC writes them: a multihash in hexadecimal
/// (https://github.com/multiformats/multicodec).
enum Multihash {
    /// Returns a file's multihash: the code 0xb220 (BLAKE2b-256) as a varint, the length and the digest.
    static func blake2b(ofFile path: String) throws -> String {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else {
            throw ClientError.file("cannot read \(path): \(String(cString: strerror(errno)))")
        }
        defer { close(file) }
        let hash = ContentHasher()
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 17, alignment: 64)
        defer { buffer.deallocate() }
        while true {
            let count = read(file, buffer.baseAddress!, buffer.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else {
                throw ClientError.file("cannot read \(path): \(String(cString: strerror(errno)))")
            }
            if count == 0 { break }
            hash.update(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
        }
        return "a0e40220\(hash.finish())"
    }
}
