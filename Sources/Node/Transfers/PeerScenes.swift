import Basics
public import Cluster
package import Files
import Foundation
import NodeState
import Synchronization
package import Threads
package import Transport
import Wire

/// Lets GDAL read scene files on other nodes' disks, by sending requests to each file's provider.
///
/// File metadata is cached, because GDAL probes for sidecar files each time it opens a file. Each read names
/// the expected version of the file, so that modifications are detected.
package final class PeerScenes: PeerFileSource {
    private struct RemotePath: Hashable {
        let node: NodeID
        let path: String
    }

    private struct CachedStatus {
        let status: PeerFileStatus?
        let lastRequested: NodeClock.Instant
    }

    /// A recent failure to read from a provider.
    package struct ProviderFailure {
        let message: String
        /// Whether the failure is transient, because the provider is unreachable.
        package let isTransient: Bool
        /// The time of the last request to the provider.
        let lastRequested: NodeClock.Instant
        /// The time at which a caller last got this error.
        var lastReported: NodeClock.Instant
    }

    private struct State {
        var cache = BoundedCache<RemotePath, CachedStatus>(limit: 8192)
        var failures: [NodeID: ProviderFailure] = [:]
    }

    /// The lifetime of cached file metadata.
    private static let statusLifetime = Duration.seconds(5)
    /// Tasks cache metadata longer, because their reads fail anyway if the version has changed.
    private static let taskStatusLifetime = Duration.seconds(120)
    /// An unreachable provider is not contacted again for this long. Otherwise each of a task's many blocks
    /// would wait for a timeout.
    private static let retryDelay = Duration.seconds(2)

    private let localID: NodeID
    private let roots: SceneRoots
    private let peers: any PeerFiles
    private let clock: NodeClock
    private let state = Mutex(State())
    /// Serves the outputs of jobs, which have no single provider.
    private let resultFiles = Mutex<ResultFiles?>(nil)

    /// - Parameter roots: the local scene roots, for paths whose provider is this node.
    package init(localID: NodeID, roots: SceneRoots, peers: any PeerFiles, clock: NodeClock) {
        self.localID = localID
        self.roots = roots
        self.peers = peers
        self.clock = clock
    }

    /// Returns a failure of one of the nodes since `start`, with its original message rather than GDAL's.
    package func recentFailure(with nodes: Set<NodeID>, since start: NodeClock.Instant)
        -> ProviderFailure?
    {
        state.withLock { state in
            nodes.sorted().compactMap { state.failures[$0] }.first { $0.lastReported >= start }
        }
    }

    /// Clears the metadata cache, so that a new job sees the current versions of the files.
    package func forgetStatuses() { state.withLock { $0.cache.removeAll() } }

    package func serve(_ results: ResultFiles) { resultFiles.withLock { $0 = results } }

    // MARK: GDAL's questions

    private func results(on node: String) -> ResultFiles? {
        node == Location.resultNode ? resultFiles.withLock { $0 } : nil
    }

    package func status(node: String, path: String) throws -> PeerFileStatus? {
        if let results = results(on: node) { return try results.status(node: node, path: path) }
        let remote = RemotePath(node: try provider(node), path: path)
        let now = clock.now
        if let cached = state.withLock({ $0.cache[remote] }),
            now - cached.lastRequested
                < (cached.status?.isFolder == false && ReadWatch.current == nil
                    ? Self.taskStatusLifetime : Self.statusLifetime)
        {
            return cached.status
        }
        let status = try ask(.sceneStatus(path: path), remote) { reply in
            if case .status(let status) = reply { PeerFileStatus(status) } else { nil }
        }
        state.withLock { $0.cache[remote] = CachedStatus(status: status, lastRequested: now) }
        return status
    }

    package func read(
        node: String, path: String, version: UInt64, offset: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int {
        if let results = results(on: node) {
            return try results.read(node: node, path: path, version: version, offset: offset, into: target)
        }
        let count = target.count
        let remote = RemotePath(node: try provider(node), path: path)
        guard remote.node != localID else {
            return try roots.read(path, version: version, offset: offset, count: count).copyBytes(to: target)
        }
        return try trackingFailures(remote, version: version) {
            var filled = 0
            try peers.copy(
                .sceneRange(path: path, version: version, offset: offset, count: count), from: [remote.node],
                limit: count
            ) {
                UnsafeMutableRawBufferPointer(rebasing: target[filled...]).copyMemory(from: $0)
                filled += $0.count
            }
            return filled
        }
    }

    /// Returns whether the provider reports a different version of the file.
    private func isReplaced(_ remote: RemotePath, _ version: UInt64) -> Bool {
        let reply = Result { try peers.reply(.sceneStatus(path: remote.path), from: remote.node) }
        guard case .success(.status(let status)) = reply else { return false }
        return status.version != version
    }

    package func list(node: String, path: String) throws -> [String] {
        if let results = results(on: node) { return results.list(node: node, path: path) }
        let remote = RemotePath(node: try provider(node), path: path)
        let names = try ask(.sceneFolder(path: path), remote) { reply in
            if case .folder(let entries, _) = reply { entries.map(\.name) } else { nil }
        }
        guard let names else {
            throw RasterError(
                "node \(node) has no folder \(path) below its scene_roots; check the path", .absent)
        }
        return names
    }

    private func provider(_ text: String) throws -> NodeID {
        guard let id = NodeID(text) else {
            throw RuntimeError(
                "'\(text)' is not a node id; ids have 16 digits. To list them, run arbutus members")
        }
        return id
    }

    /// Sends a metadata request, and unpacks the reply with `pick`. Returns nil if the path is absent.
    private func ask<T>(_ request: BulkRequest, _ remote: RemotePath, pick: (BulkReply) -> T?) throws -> T? {
        let reply = try trackingFailures(remote) {
            guard remote.node == localID else { return try peers.reply(request, from: remote.node) }
            do throws(SceneRefusal) {
                return try LocalItems.answer(request, roots)
            } catch {
                return LocalItems.reply(error)
            }
        }
        switch reply {
        case .absent: return nil
        case .refused(let reason): throw RasterError(reason, .damaged)
        default:
            guard let picked = pick(reply) else {
                throw BulkFailure.refused(remote.node, "its reply does not match the request")
            }
            return picked
        }
    }

    /// Runs a request for the given version of a file, and records any failure of its provider.
    private func trackingFailures<T>(_ remote: RemotePath, version: UInt64? = nil, _ body: () throws -> T)
        throws -> T
    {
        let now = clock.now
        let recentError = state.withLock { state in
            guard let failure = state.failures[remote.node], failure.isTransient,
                now - failure.lastRequested < Self.retryDelay
            else { return String?.none }
            state.failures[remote.node]?.lastReported = now
            return failure.message
        }
        if let recentError { throw RasterError(recentError, .unreachable) }
        let what = "cannot read \(remote.path) of node \(remote.node)"
        do {
            let result = try body()
            state.withLock {
                if $0.failures[remote.node]?.isTransient == true { $0.failures[remote.node] = nil }
            }
            return result
        } catch BulkFailure.unreachable {
            // The message names no file, because it is reused for all requests in the next seconds.
            throw note(
                "cannot read scenes of node \(remote.node): the node cannot be reached; start it again, or "
                    + "wait for it to return", remote, .unreachable)
        } catch BulkFailure.notConnected {
            throw note(
                "cannot read scenes of node \(remote.node): node \(localID) has no connection to it; "
                    + "`arbutus members` says why", remote, .unreachable)
        } catch BulkFailure.absent {
            throw note(
                "\(what): the file is no longer below that node's scene_roots; restore the file, or add its "
                    + "folder to work.scene_roots there", remote, .absent)
        } catch BulkFailure.refused(_, let reason) {
            let isReplaced = version.map { self.isReplaced(remote, $0) } == true
            throw note("\(what): \(reason)", remote, isReplaced ? .changed : .damaged)
        }
    }

    private func note(_ sentence: String, _ remote: RemotePath, _ failure: ReadFailure) -> RasterError {
        state.withLock { state in
            let now = clock.now
            state.failures[remote.node] = ProviderFailure(
                message: sentence, isTransient: failure.isTransient, lastRequested: now, lastReported: now)
            state.cache.removeAll { $0.node == remote.node }
        }
        return RasterError(sentence, failure)
    }
}

extension PeerFileStatus {
    init(_ status: SceneStatus) {
        self.init(
            size: status.size, modified: Int(status.modified), isFolder: status.isFolder,
            version: status.version)
    }
}

extension NodeID {
    /// Reads sixteen hexadecimal digits; nil for anything else.
    public init?(_ text: String) { self.init(hexadecimal: text) }
}
