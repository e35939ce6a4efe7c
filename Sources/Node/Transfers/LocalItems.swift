import Basics
package import Blobs
import Cluster
import Engine
import Files
import Foundation
package import Journals
package import NodeDisk
import NodeState
package import Threads
package import Transport
package import Wire

/// Opens the data that this node serves to its peers: requests and plans from the journal, task results,
/// output files, and scene files in its shared folders.
package struct LocalItems: Sendable {
    package let journal: Journal
    package let store: BlobStore
    package let outputs: OutputStore
    package let roots: SceneRoots
    /// Answers a peer's query, or returns nil if the answer is unknown.
    package let answer: @Sendable (PeerQuestion) throws -> [UInt8]?
    /// Runs the queries whose answers take long.
    package let inquiries: InquiryQueue
    /// Finds a file of the `NodeExtension`. Peers request such files in the same way as outputs.
    package let extensionFile: @Sendable (ContentHash) -> String?

    package init(
        journal: Journal, store: BlobStore, outputs: OutputStore, roots: SceneRoots, inquiries: InquiryQueue,
        answer: @escaping @Sendable (PeerQuestion) throws -> [UInt8]?,
        extensionFile: @escaping @Sendable (ContentHash) -> String? = { _ in nil }
    ) {
        self.journal = journal
        self.store = store
        self.outputs = outputs
        self.roots = roots
        self.inquiries = inquiries
        self.answer = answer
        self.extensionFile = extensionFile
    }

    /// An item's bytes, in memory or as a part of a file, which `BulkItemReader` closes.
    enum Source {
        case bytes([UInt8])
        case file(descriptor: Int32, offset: Int, length: Int, isUnchanged: (@Sendable () -> Bool)? = nil)
        case output(StoredFile)

        var length: Int {
            switch self {
            case .bytes(let bytes): bytes.count
            case .file(_, _, let length, _): length
            case .output(let file): file.size
            }
        }
    }

    /// Finds an item, or nil if it is not here.
    ///
    /// - Throws: `JournalError` when the journal cannot be read; `SceneRefusal`; `SharedDownloads.Pending`.
    func open(_ request: BulkRequest) throws -> Source? {
        switch request {
        case .content(let digest):
            return try
                (journal.content(digest.bytes) ?? journal.value(Journal.nameOfScheduledRequest(digest.bytes)))
                .map(Source.bytes)
        case .manifest(let digest):
            return outputs.manifestBytes(digest.hash).map { Source.bytes(Array($0)) }
        case .result(let key):
            // The store may remove the blob before it is opened.
            guard let entry = store.find(key.hash), let file = try? store.open(entry) else { return nil }
            return .file(descriptor: file, offset: 0, length: BlobStore.Entry.headBytes + entry.length)
        case .output(let digest):
            guard let path = extensionFile(digest.hash) else {
                return StoredFile(digest.hash, in: outputs).map(Source.output)
            }
            let file = Foundation.open(path, O_RDONLY | O_CLOEXEC)
            guard file >= 0 else { return nil }
            var info = stat()
            guard fstat(file, &info) == 0 else {
                close(file)
                return nil
            }
            return .file(descriptor: file, offset: 0, length: Int(info.st_size))
        case .sceneRange(let address, let version, let offset, let count) where Location(address).isAtServer:
            return try SharedDownloads.cachedBytes(offset..<offset + count, of: address, version: version)
                .map(Source.bytes)
        case .sceneRange(let path, let version, let offset, let count):
            TaskHold.wait(in: "serving")
            let (file, length) = try roots.open(path, version: version, offset: offset, count: count)
            return .file(
                descriptor: file, offset: offset, length: length,
                isUnchanged: { [roots] in roots.isStill(file, version: version) })
        case .question(let question): return try answer(question).map(Source.bytes)
        case .sample(let count): return .bytes([UInt8](repeating: 0, count: count))
        case .rest(let item, _), .part(let item, _, _), .patient(let item): return try open(item)
        case .sceneStatus, .sceneFolder, .instruction, .portTest, .cancel: return nil
        }
    }

    /// Answers a metadata request for a scene file or folder.
    ///
    /// - Throws: `SceneRefusal`, which must pass through `LocalItems.reply` before the peer sees it.
    static func answer(_ request: BulkRequest, _ roots: SceneRoots) throws(SceneRefusal) -> BulkReply {
        switch request {
        case .sceneStatus(let path):
            let found = try roots.status(path)
            return .status(
                SceneStatus(
                    isFolder: found.isFolder, size: found.size, modified: Int64(found.modified),
                    version: found.version))
        case .sceneFolder(let path):
            let names = try roots.list(path)
            // The peer asks separately whether an entry is a folder, if it needs to know.
            return .folder(
                names.prefix(BulkReply.entryLimit).map { SceneEntry(name: $0, isFolder: false) },
                isWhole: names.count <= BulkReply.entryLimit)
        default: return .absent
        }
    }

    /// Converts a refusal to a reply. A path that the peer may not read is reported as absent.
    static func reply(_ refusal: SceneRefusal) -> BulkReply {
        switch refusal {
        case .outside, .detour, .absent, .wrongKind: .absent
        case .changed, .unreadable: .refused(reason: "\(refusal)")
        }
    }
}
