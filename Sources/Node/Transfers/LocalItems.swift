import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Transport
import Wire

/// What this node can give others: contents of the journal, blobs of the store, outputs, and scene files
/// below its roots.
struct LocalItems: Sendable {
    let journal: Journal
    let store: BlobStore
    let outputs: OutputStore
    let roots: SceneRoots
    /// Answers questions; nil: it does not know.
    let answer: @Sendable (PeerQuestion) throws -> [UInt8]?
    /// Finds a file of the node's further part, which other nodes ask for as for an output.
    var partFile: @Sendable (ContentHash) -> String? = { _ in nil }
    /// Fetches a range of an output from other nodes, if the asker cannot do that itself.
    var relay: @Sendable (Range<Int>, _ output: Digest, _ asker: NodeID) -> [UInt8]? = { _, _, _ in nil }

    /// An item's bytes, in memory or as a part of a file, which `BulkItemReader` closes.
    enum Source {
        case bytes([UInt8])
        case file(descriptor: Int32, offset: Int, length: Int, isUnchanged: (@Sendable () -> Bool)? = nil)

        var length: Int {
            switch self {
            case .bytes(let bytes): bytes.count
            case .file(_, _, let length, _): length
            }
        }
    }

    /// Finds an item; nil when it is not here.
    ///
    /// - Throws: `JournalError` when the journal cannot be read; `SceneRefusal`.
    func open(_ request: BulkRequest) throws -> Source? {
        switch request {
        case .content(let digest): return try journal.content(digest.bytes).map(Source.bytes)
        case .manifest(let digest):
            return outputs.manifestBytes(digest.hash).map { Source.bytes(Array($0)) }
        case .blob(let key):
            guard let entry = store.find(key.hash, verify: false),
                let file = try? store.open(entry)
            else { return nil }
            return .file(descriptor: file, offset: BlobStore.Entry.headBytes, length: entry.length)
        case .result(let key):
            // The store may remove the blob before it is opened.
            guard let entry = store.find(key.hash), let file = try? store.open(entry) else { return nil }
            return .file(descriptor: file, offset: 0, length: BlobStore.Entry.headBytes + entry.length)
        case .output(let digest):
            let path = partFile(digest.hash) ?? outputs.path(of: digest.hash)
            let file = Foundation.open(path, O_RDONLY | O_CLOEXEC)
            guard file >= 0 else { return nil }
            var facts = stat()
            guard fstat(file, &facts) == 0 else {
                close(file)
                return nil
            }
            return .file(descriptor: file, offset: 0, length: Int(facts.st_size))
        case .sceneRange(let path, let version, let offset, let count):
            TaskHold.wait(in: "serving")
            let (file, length) = try roots.open(path, version: version, offset: offset, count: count)
            return .file(
                descriptor: file, offset: offset, length: length,
                isUnchanged: { [roots] in roots.isStill(file, version: version) })
        case .question(let question): return try answer(question).map(Source.bytes)
        case .rest(let item, _), .part(let item, _, _): return try open(item)
        case .sceneStatus, .sceneFolder, .instruction: return nil
        }
    }

    /// Answers a question about a scene file or folder; other questions have bytes as their answer.
    ///
    /// - Throws: `SceneRefusal`, of which the asker is told no more than `LocalItems.reply` says.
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
            // Whether an entry is a folder, the reader asks when it matters.
            return .folder(
                names.prefix(BulkReply.entryLimit).map { SceneEntry(name: $0, isFolder: false) },
                isWhole: names.count <= BulkReply.entryLimit)
        default: return .absent
        }
    }

    /// What the asker is told of a refusal: of what it may not read, only that there is nothing.
    static func reply(_ refusal: SceneRefusal) -> BulkReply {
        switch refusal {
        case .outside, .detour, .absent, .wrongKind: .absent
        case .changed, .unreadable: .refused(reason: "\(refusal)")
        }
    }
}
