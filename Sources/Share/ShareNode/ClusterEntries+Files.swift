package import Blobs
import Cluster
import Engine
import Entries
import Foundation
import Logging
import NodeRuntime
import Sodium
import Synchronization
import Wire

// Photos and overlays: each belongs on two nodes, which follow from its digest and from who lives.

extension ClusterEntries {
    /// Nodes that keep a file.
    private static let holders = 2
    /// Files that no entry names are kept for so long: a node that was away may bring one that does.
    private static let spareFilesLast = Duration.seconds(30 * 86_400)

    /// A file's path on this node, copied from another one if need be.
    ///
    /// - Throws: `EntryRefusal` when no node that lives has it.
    func fetched(_ digest: ContentHash) throws -> String {
        if let path = path(digest) { return path }
        for node in members().shuffled() {
            do {
                try copy(digest, from: node)
                return files.path(of: digest)
            } catch let failure as BulkFailure {
                logger.debug("\(failure)")
            }
        }
        throw EntryRefusal("no reachable node has the file \(digest); upload it again", .absent)
    }

    /// A file's path on this node, also of one that no entry has yet; nil when it is not here.
    package func path(_ digest: ContentHash) -> String? {
        if files.has(digest) { return files.path(of: digest) }
        return uploads.received.has(digest) ? uploads.received.path(of: digest) : nil
    }

    private func copy(_ digest: ContentHash, from node: NodeID) throws {
        let part = files.workPath()
        defer { unlink(part) }
        let file = try PartialFile(part)
        try peers.copy(.output(Digest(digest)), from: [node], limit: limits.file) { try file.take($0) }
        guard try file.finish() == digest else {
            throw BulkFailure.refused(node, "the content of \(digest) does not match its digest")
        }
        try files.take(part, as: digest)
    }

    /// Fetches the files that belong on this node and are not here.
    func settle() {
        let living = members() + [own]
        var lacking = Set(namedFiles().filter { !files.has($0) && belongs($0, among: living) })
        for node in living.shuffled() where node != own && !lacking.isEmpty && !isOver.isSet {
            do {
                let asked = Array(lacking.prefix(EntryQuestion.maxNames))
                let answer = EntryQuestion.lines(try ask(.files(asked), node))
                for digest in answer.compactMap({ ContentHash(hexadecimal: $0) }) where !isOver.isSet {
                    try copy(digest, from: node)
                    lacking.remove(digest)
                }
            } catch {
                logger.debug("files of entries will be fetched later: \(error)")
            }
        }
    }

    /// Waits until another node has these files, too.
    ///
    /// - Returns: whether one has each of them.
    func awaitCopies(of digests: [ContentHash], atMost span: Duration) -> Bool {
        var open = Set(digests)
        let end = ContinuousClock.now + span
        while !open.isEmpty, .now < end, !isOver.isSet {
            let others = members()
            guard !others.isEmpty else { return false }
            for node in others where !open.isEmpty {
                guard let answer = try? ask(.files(Array(open)), node)
                else { continue }
                open.subtract(EntryQuestion.lines(answer).compactMap { ContentHash(hexadecimal: $0) })
            }
            if !open.isEmpty { Thread.sleep(forTimeInterval: 0.1) }
        }
        return open.isEmpty
    }

    /// Whether a node is one of those that keep a file.
    private func belongs(_ digest: ContentHash, among living: [NodeID]) -> Bool {
        func rank(_ node: NodeID) -> [UInt8] {
            Blake2b.digest(Array("\(node)".utf8), digest.bytes, size: 16)
        }
        let ownRank = rank(own)
        return living.count { $0 != own && rank($0).lexicographicallyPrecedes(ownRank) } < Self.holders
    }

    private func namedFiles() -> Set<ContentHash> {
        Set(state.withLock { $0.named().keys }.compactMap { ContentHash(hexadecimal: $0) })
    }

    /// Removes files that no entry has named for a month, and old uploads.
    func clean() {
        let named = namedFiles()
        for file in files.all() {
            if named.contains(file.digest) {
                // Its time tells when it was last needed.
                if file.age > .seconds(86_400) { utimes(files.path(of: file.digest), nil) }
            } else if file.age > Self.spareFilesLast {
                files.remove(file.digest)
            }
        }
        uploads.clean()
    }
}

extension Entry {
    /// Photos and overlay, with the picture of that.
    var files: [File] { photos.map(\.file) + (overlay.map { [$0.file, $0.picture] } ?? []) }
}
