package import Blobs
import Cluster
import Entries
import Foundation
import Logging
import NodeDisk
import NodeState
import Platform
import Sodium
import Synchronization
import Threads
import Transfers
import Wire

// Replicates the photos and overlays of map entries. Each file is stored on two live nodes, which are chosen
// by rendezvous hashing of its digest.

extension ClusterEntries {
    private static let replicaCount = 2
    /// How long unreferenced files are kept, since a returning node may bring an entry that uses them.
    private static let orphanRetention = Duration.seconds(30 * 86_400)

    /// Returns a file's local path, after copying the file from another node if necessary.
    ///
    /// - Throws: `EntryRefusal` if no reachable node has the file.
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

    /// Returns the local path of an attached file or a completed upload, or nil if this node lacks it.
    package func path(_ digest: ContentHash) -> String? {
        if files.has(digest) { return files.path(of: digest) }
        return uploads.received.has(digest) ? uploads.received.path(of: digest) : nil
    }

    private func copy(_ digest: ContentHash, from node: NodeID) throws {
        let temporaryPath = files.temporaryPath()
        defer { unlink(temporaryPath) }
        let file = try PartialFile(temporaryPath)
        try peers.copy(.output(Digest(digest)), from: [node], limit: limits.file) { try file.take($0) }
        guard try file.finish() == digest else {
            throw BulkFailure.refused(node, "its copy of the file \(digest) has the wrong checksum")
        }
        try files.take(temporaryPath, as: digest)
    }

    /// Fetches the missing files for which this node is a replica node.
    func fetchMissingReplicas() {
        let liveNodes = members() + [localID]
        let lastChoice = guestsAndDialOnlyNodes()
        var missing = referencedFiles().filter {
            !files.has($0)
                && Self.replicaNodes(of: $0, among: liveNodes, lastChoice: lastChoice).contains(localID)
        }
        for node in liveNodes.shuffled() where node != localID && !missing.isEmpty && !stopSignal.isSet {
            do {
                let batch = Array(missing.prefix(EntryPeerRequest.maxNames))
                for digest in try files(batch, on: node) where !stopSignal.isSet {
                    try copy(digest, from: node)
                    missing.remove(digest)
                }
            } catch {
                logger.debug("cannot fetch the attachments of map entries; retrying later: \(error)")
            }
        }
    }

    /// Waits until another node has these files, too.
    ///
    /// - Returns: whether one has each of them.
    func awaitCopies(of digests: [ContentHash], atMost span: Duration) -> Bool {
        var unconfirmed = Set(digests)
        let end = clock.now + span
        while !unconfirmed.isEmpty, clock.now < end, !stopSignal.isSet {
            let others = members()
            guard !others.isEmpty else { return false }
            for node in others where !unconfirmed.isEmpty {
                unconfirmed.subtract((try? files(Array(unconfirmed), on: node)) ?? [])
            }
            if !unconfirmed.isEmpty { clock.block(for: .seconds(0.1)) }
        }
        return unconfirmed.isEmpty
    }

    /// Returns the nodes that are to store a file.
    ///
    /// - Parameter lastChoice: the guests, which have no data share, and the dial-only nodes, which cannot
    ///   fetch files from each other.
    static func replicaNodes(of digest: ContentHash, among nodes: [NodeID], lastChoice: Set<NodeID>)
        -> [NodeID]
    {
        let ranked = nodes.map { node -> (node: NodeID, rank: [UInt8]) in
            let hash = Blake2b.digest(Array("\(node)".utf8), digest.bytes, size: 16)
            return (node, [lastChoice.contains(node) ? 1 : 0] + hash)
        }
        return ranked.sorted { $0.rank.lexicographicallyPrecedes($1.rank) }.prefix(replicaCount).map(\.node)
    }

    private func referencedFiles() -> Set<ContentHash> {
        Set(state.withLock { $0.referencedFiles().keys }.compactMap { ContentHash(hexadecimal: $0) })
    }

    /// Removes old uploads, and files that no entry has referenced for a month.
    func clean() {
        let referenced = referencedFiles()
        for file in files.all() {
            let age = Duration.seconds(clock.unixTime - file.modified)
            if referenced.contains(file.digest) {
                // The modification time records when the file was last referenced.
                if age > .seconds(86_400) { utimes(files.path(of: file.digest), nil) }
            } else if age > Self.orphanRetention {
                files.remove(file.digest)
            }
        }
        uploads.clean()
    }
}

extension Entry {
    /// The photos, the overlay and its rendered image.
    var files: [File] { photos.map(\.file) + (overlay.map { [$0.file, $0.image] } ?? []) }
}
