import API
import Foundation
import Synchronization

/// Copies the outputs of a job into a folder. A file appears under its name when it is whole and matches its
/// checksum; what was interrupted is continued by the next fetch, also from another node.
public struct JobFetch: Sendable {
    /// How far it is.
    public struct Progress: Equatable, Sendable {
        /// The file on its way.
        public var file = ""
        /// Bytes of all files that are here, and that there will be.
        public var bytesDone = 0
        public var bytesTotal = 0
        public var filesDone = 0
        public var filesTotal = 0
    }

    /// A file that is here now.
    public struct File: Codable, Equatable, Sendable {
        public let name: String
        public let path: String
        public let bytes: Int
        /// It was here before and matches.
        public let wasHere: Bool

        public init(name: String, path: String, bytes: Int, wasHere: Bool) {
            (self.name, self.path, self.bytes, self.wasHere) = (name, path, bytes, wasHere)
        }
    }

    /// The STAC item, in which the checksums of the others stand.
    static let item = "mosaic.json"
    /// The number of files that are downloaded at a time.
    public static let parallelFiles = 4

    private let client: ClusterClient
    private let job: String
    private let folder: String
    /// The files that an earlier attempt has put into the folder. A retry may replace them.
    private let placed = PlacedFiles()
    /// Called with the name of a file before it takes its place in the folder, where another may lie.
    public var makeRoom: @Sendable (String) -> Void = { _ in }

    /// Whether the file of a name is fetched.
    public var isWanted: @Sendable (String) -> Bool = { _ in true }
    /// Several fetches can share this; by default each one asks for the members.
    public var holders: FileHolders?

    /// - Parameters:
    ///   - job: its whole id.
    ///   - folder: made when it is missing.
    public init(_ client: ClusterClient, job: String, into folder: String) {
        (self.client, self.job, self.folder) = (client, job, folder)
    }

    /// Returns when all files are here.
    ///
    /// - Parameter report: called as bytes arrive.
    /// - Throws: `ClientError`: no outputs yet, nobody answers, a file that does not match its checksum, a
    ///   disk that is full; `CancellationError`.
    public func run(_ report: @escaping @Sendable (Progress) -> Void) async throws -> [File] {
        var offered = try await client.value([String: OutputReport].self, .anywhere("/jobs/\(job)/results"))
            .filter { isWanted($0.key) }
        for name in offered.keys where !Self.isSound(name) {
            throw ClientError.file(
                "job \(job) has an output with the invalid file name '\(name)'")
        }
        try makeFolder()
        var progress = Progress()
        (progress.filesTotal, progress.bytesTotal) = (offered.count, offered.values.sum(\.size))
        var files: [File] = []
        let tally = Tally(progress, report)
        let holders = if let holders { holders } else { await FileHolders(askedOf: client) }
        if let output = offered.removeValue(forKey: Self.item) {
            let file = try await copy(Self.item, output, from: nil, tally)
            try vouch(for: &offered, by: file)
            files.append(file)
        }
        // Large files come first, so that the last download is short.
        let ordered = offered.sorted { ($1.value.size ?? 0, $0.key) < ($0.value.size ?? 0, $1.key) }
        files += try await ordered.concurrentMap(limit: Self.parallelFiles) {
            try await copy($0.key, $0.value, from: holders, tally)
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

    /// Mosaics of single periods that have no valid pixel, and so no files, as the fetched STAC item names
    /// them.
    public func emptyMosaics() throws -> [String] {
        struct Item: Decodable {
            struct Mosaic: Decodable {
                let name: String
                let href: String?
            }
            struct Properties: Decodable {
                let mosaics: [Mosaic]?

                enum CodingKeys: String, CodingKey { case mosaics = "arbutus:mosaics" }
            }
            let properties: Properties?
        }
        let bytes = try Data(contentsOf: URL(filePath: "\(folder)/\(Self.item)"))
        let mosaics = try JSONDecoder().decode(Item.self, from: bytes).properties?.mosaics ?? []
        return mosaics.filter { $0.href == nil }.map(\.name)
    }

    /// A name from the network never leads out of the folder.
    static func isSound(_ name: String) -> Bool {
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

    /// The item's checksums decide; an offer that contradicts them is refused.
    private func vouch(for offered: inout [String: OutputReport], by file: File) throws {
        struct Item: Decodable {
            let assets: [String: OutputReport]
        }
        let item: Item
        do {
            item = try JSONDecoder().decode(
                Item.self, from: Data(contentsOf: URL(filePath: file.path)))
        } catch {
            throw ClientError.file("\(file.path) is not a STAC item: \(error)")
        }
        for asset in item.assets.values {
            let name = String(asset.href.hasPrefix("./") ? asset.href.dropFirst(2) : asset.href[...])
            guard let other = offered[name], let checksum = asset.checksum else { continue }
            guard other.checksum == nil || other.checksum == checksum else {
                throw ClientError.file(
                    "the node has a different \(name) of job \(job) from the one in "
                        + "\(Self.item); verify the job"
                )
            }
            var known = other
            (known.checksum, known.size) = (checksum, asset.size ?? other.size)
            offered[name] = known
        }
    }

    /// Downloads a file from a holder, or else through the client's nodes, continuing what has arrived.
    private func copy(_ name: String, _ output: OutputReport, from holders: FileHolders?, _ tally: Tally)
        async throws -> File
    {
        let path = "\(folder)/\(name)"
        let holder = holders?.choose(for: output)
        do {
            let (bytes, wasHere) = try await FileTransfer(holder?.client ?? client, output, to: path).run(
                makingRoom: { if placed.names.withLock({ $0.insert(name).inserted }) { makeRoom(name) } },
                progress: { tally.set($0, of: name) })
            tally.set(bytes, of: name, isDone: true)
            return File(name: name, path: path, bytes: bytes, wasHere: wasHere)
        } catch let error as ClientError {
            guard let holder, holder.client !== client else { throw error }
            holders?.exclude(holder.node)
            return try await copy(name, output, from: holders, tally)
        }
    }

    private final class PlacedFiles: Sendable {
        let names = Mutex<Set<String>>([])
    }

    /// Adds up the progress of simultaneous downloads.
    private final class Tally: Sendable {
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

extension Collection where Element == OutputReport {
    /// The sum of what is known.
    fileprivate func sum(_ value: (OutputReport) -> Int?) -> Int { reduce(0) { $0 + (value($1) ?? 0) } }
}
