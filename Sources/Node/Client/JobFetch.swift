import API
import Foundation
import Requests
import Synchronization

/// Downloads the outputs of a job into a folder. A file appears under its name once it is complete and
/// matches its checksum. The next fetch resumes interrupted downloads, from any node.
public struct JobFetch: Sendable {
    /// The progress of the download.
    public struct Progress: Equatable, Sendable {
        /// The name of the file being downloaded.
        public var file = ""
        /// The bytes downloaded so far and the total, over all files.
        public var bytesDone = 0
        public var bytesTotal = 0
        public var filesDone = 0
        public var filesTotal = 0
    }

    /// A downloaded file.
    public struct File: Codable, Equatable, Sendable {
        public let name: String
        public let path: String
        public let bytes: Int
        /// Whether a matching file already existed, so that the download was skipped.
        public let wasHere: Bool

        public init(name: String, path: String, bytes: Int, wasHere: Bool) {
            self.name = name
            self.path = path
            self.bytes = bytes
            self.wasHere = wasHere
        }
    }

    /// The name of the STAC item, which lists the checksums of the other files.
    static let itemName = "mosaic.json"
    /// The number of files that are downloaded at a time.
    public static let parallelFiles = 4

    private let client: ClusterClient
    private let job: String
    private let folder: String
    /// The files that an earlier attempt has put into the folder. A retry may replace them.
    private let moved = MovedFiles()
    private let willMoveFile: @Sendable (String) -> Void
    /// Several fetches can share one selector. If it is nil, each fetch requests the member list itself.
    public var replicaSelector: ReplicaSelector?

    /// - Parameters:
    ///   - job: the job's full id.
    ///   - folder: made when it is missing.
    /// - willMoveFile: gets a file's name just before it is moved into the folder, where it may replace
    ///   another.
    public init(
        _ client: ClusterClient, job: String, into folder: String,
        willMoveFile: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.client = client
        self.job = job
        self.folder = folder
        self.willMoveFile = willMoveFile
    }

    /// Returns when all files are here.
    ///
    /// - Parameters:
    ///   - isWanted: returns whether to download the file with this name.
    ///   - report: called as bytes arrive.
    /// - Throws: `ClientError` if there are no outputs yet, no node responds, a file does not match its
    ///   checksum, or the disk is full; `CancellationError`.
    public func run(
        only isWanted: (String) -> Bool = { _ in true }, _ report: @escaping @Sendable (Progress) -> Void
    ) async throws -> [File] {
        var offered = try await client.value([String: OutputReport].self, .anywhere("/jobs/\(job)/results"))
            .filter { isWanted($0.key) }
        for name in offered.keys where !Self.isSafeFileName(name) {
            throw ClientError.file(
                "job \(job) has an output with the invalid file name '\(name)'")
        }
        try makeFolder()
        var progress = Progress()
        progress.filesTotal = offered.count
        progress.bytesTotal = offered.values.reduce(0) { $0 + ($1.size ?? 0) }
        var files: [File] = []
        let counter = ProgressCounter(progress, report)
        let selector =
            if let shared = replicaSelector { shared } else { await ReplicaSelector(using: client) }
        if let output = offered.removeValue(forKey: Self.itemName) {
            let file = try await download(Self.itemName, output, from: nil, counter)
            try applyChecksums(for: &offered)
            files.append(file)
        }
        // Large files come first, so that the last download is short.
        let ordered = offered.sorted { ($1.value.size ?? 0, $0.key) < ($0.value.size ?? 0, $1.key) }
        files += try await ordered.concurrentMap(limit: Self.parallelFiles) {
            try await download($0.key, $0.value, from: selector, counter)
        }
        try removePartialDownloads(of: Set(files.map(\.name)))
        return files.sorted { $0.name < $1.name }
    }

    /// A file that was computed again may have another checksum, so its earlier download is never continued.
    private func removePartialDownloads(of names: Set<String>) throws {
        for entry in try FileManager.default.contentsOfDirectory(atPath: folder)
        where entry.hasPrefix(".") && entry.hasSuffix(".part") {
            let name = entry.split(separator: ".").dropLast(2).joined(separator: ".")
            if names.contains(name) { unlink("\(folder)/\(entry)") }
        }
    }

    /// Returns the names of the per-period mosaics that have no valid pixel, and therefore no files,
    /// according to the downloaded STAC item.
    public func emptyMosaics() throws -> [String] {
        (try fetchedItem().mosaics ?? []).filter { $0.href == nil }.map(\.name)
    }

    private func fetchedItem() throws -> ResultItem {
        let path = "\(folder)/\(Self.itemName)"
        guard let bytes = FileManager.default.contents(atPath: path), let item = ResultItem(parsing: bytes)
        else {
            throw ClientError.file("\(path) is not a STAC item; to check the job's files, run arbutus verify")
        }
        return item
    }

    /// Checks that a file name received from a node cannot escape the folder.
    static func isSafeFileName(_ name: String) -> Bool {
        (1...255).contains(name.utf8.count) && !name.hasPrefix(".")
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    }

    private func makeFolder() throws {
        do {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        } catch {
            throw ClientError.file(
                "cannot create the folder \(folder): \(error.localizedDescription); choose "
                    + "another with --out")
        }
    }

    /// Applies the checksums of the STAC item, and throws if the node's listing contradicts them.
    private func applyChecksums(for offered: inout [String: OutputReport]) throws {
        for asset in try fetchedItem().assets.values {
            let name = asset.file
            guard let other = offered[name], let checksum = asset.checksum else { continue }
            guard other.checksum == nil || other.checksum == checksum else {
                throw ClientError.file(
                    "the node's \(name) of job \(job) differs from the one listed in \(Self.itemName); to "
                        + "check the job's files, run arbutus verify"
                )
            }
            var known = other
            known.checksum = checksum
            known.size = asset.size ?? other.size
            offered[name] = known
        }
    }

    /// Downloads or resumes a file from a replica node, or else through the client's nodes.
    private func download(
        _ name: String, _ output: OutputReport, from selector: ReplicaSelector?, _ counter: ProgressCounter
    ) async throws -> File {
        let path = "\(folder)/\(name)"
        let replica = selector?.choose(for: output)
        do {
            let (bytes, wasHere) = try await FileTransfer(replica?.client ?? client, output, to: path).run(
                beforeMoving: {
                    if moved.names.withLock({ $0.insert(name).inserted }) { willMoveFile(name) }
                },
                progress: { counter.set($0, of: name) })
            counter.set(bytes, of: name, isDone: true)
            return File(name: name, path: path, bytes: bytes, wasHere: wasHere)
        } catch let error as ClientError {
            guard let replica, replica.client !== client else { throw error }
            selector?.exclude(replica.node)
            return try await download(name, output, from: selector, counter)
        }
    }

    private final class MovedFiles: Sendable {
        let names = Mutex<Set<String>>([])
    }

    /// Adds up the progress of simultaneous downloads.
    private final class ProgressCounter: Sendable {
        private let state: Mutex<(progress: Progress, bytes: [String: Int])>
        private let report: @Sendable (Progress) -> Void

        init(_ progress: Progress, _ report: @escaping @Sendable (Progress) -> Void) {
            state = Mutex((progress, [:]))
            self.report = report
        }

        func set(_ bytes: Int, of name: String, isDone: Bool = false) {
            state.withLock { state in
                state.progress.bytesDone += bytes - (state.bytes.updateValue(bytes, forKey: name) ?? 0)
                state.progress.filesDone += isDone ? 1 : 0
                state.progress.file = name
                report(state.progress)
            }
        }
    }
}
