import Blobs
import Cluster
import Entries
public import Foundation
import Logging
public import NodeRuntime
import Platform
import Synchronization
import Threads
import Transfers
import Transport

/// The replicated store of map entries: the observations, photos and overlays that users add to the map.
///
/// Versions are immutable and stored on all nodes. A new version is pushed at once, and every half minute a
/// node reconciles with a peer. Photos and overlays are stored on two nodes.
public final class ClusterEntries: NodeExtension {
    /// How large files may be.
    public struct Limits: Equatable, Sendable {
        /// The maximum size of one photo or overlay, in bytes.
        public var file = 2_000_000_000
        /// The maximum total size on this node, in bytes.
        public var all = 50_000_000_000

        public init() {}
    }

    struct State {
        var index = EntryIndex()
        /// The journal lines of the current versions, by version name.
        var lines: [String: EntryLine] = [:]
        var known: [UUID: KnownEntry] = [:]
        /// The cached entry ids, newest first; nil after a change.
        private var order: [UUID]?
        /// The cached attachments by digest; nil after a change.
        private var files: [String: Entry.File]?
        /// For each peer, the versions that it may lack since the last comparison.
        var missingVersionsByPeer: [NodeID: Set<String>] = [:]

        /// Adds a version that is already in the journal.
        mutating func take(_ line: EntryLine) {
            guard let replaced = index.add(line.version) else { return }
            for old in replaced { lines[old.name] = nil }
            if index.has(line.version.name) { lines[line.version.name] = line }
            let id = line.version.record.id
            known[id] = KnownEntry(index.visibleVersions(id))
            order = nil
            files = nil
        }

        mutating func sorted() -> [UUID] {
            if let order { return order }
            var all: [(created: Int, id: UUID)] = []
            for (id, entry) in known { all.append((entry.version.record.created, id)) }
            all.sort { one, other in
                guard one.created == other.created else { return one.created > other.created }
                return one.id.uuidString < other.id.uuidString
            }
            let sorted = all.map { $0.id }
            order = sorted
            return sorted
        }

        /// Returns the files that current versions reference, keyed by digest.
        mutating func referencedFiles() -> [String: Entry.File] {
            if let files { return files }
            var named: [String: Entry.File] = [:]
            for line in lines.values {
                for file in line.version.record.entry?.files ?? [] { named[file.digest] = file }
            }
            files = named
            return named
        }

        /// An entry with the number of nodes that have it.
        func entryWithCopyCount(_ id: UUID, _ liveNodes: Set<NodeID>) -> KnownEntry? {
            guard var entry = known[id] else { return nil }
            let names = entry.versionNames
            entry.copies += missingVersionsByPeer.count { node, lacks in
                liveNodes.contains(node) && !names.contains { lacks.contains($0) }
            }
            return entry
        }
    }

    /// Comparisons with other nodes.
    struct Reconciliation {
        /// When this node last compared with any other.
        var last: NodeClock.Instant
        /// The nodes that have not answered since then.
        var unresponsive: Set<NodeID> = []
    }

    let localID: NodeID
    let peers: any PeerFiles
    /// The other members that are alive.
    let members: @Sendable () -> [NodeID]
    let guestsAndDialOnlyNodes: @Sendable () -> Set<NodeID>
    let limits: Limits
    let clock: NodeClock
    let logger: Logger
    let files: EntryFiles
    /// The unprocessed uploads.
    public let uploads: UploadStore
    let state = Mutex(State())
    private let journal: Mutex<EntryJournal>
    /// The threads that send versions to other nodes.
    let replicationQueue = TransferQueue("entry replication", atOnce: 8)
    /// The serial queue for reconciling with peers, fetching replicas and cleaning up.
    let upkeep = WorkQueue("entry upkeep")
    let reconciliation: Mutex<Reconciliation>
    let stopSignal = StopSignal()

    /// How long deletions are remembered, in milliseconds. A node that is away longer restores the entries.
    static let tombstoneRetention = 365 * 86_400_000

    /// Opens the store and loads its journal.
    ///
    /// - Throws: an error if the folder cannot be used.
    package init(_ node: ExtensionContext, limits: Limits) throws {
        let nodeID = node.localID
        let members = node.members
        let folder = node.folder + "/entries"
        self.localID = nodeID
        self.limits = limits
        peers = node.peers
        logger = node.logger
        clock = node.clock
        reconciliation = Mutex(Reconciliation(last: node.clock.now))
        self.members = { members().filter { $0 != nodeID } }
        guestsAndDialOnlyNodes = node.guestsAndDialOnlyNodes
        files = try EntryFiles(folder)
        uploads = try UploadStore(folder + "/uploads", beside: files, limits: limits, clock: node.clock)
        let journal = try EntryJournal(folder + "/entries.log")
        let found = try journal.read()
        self.journal = Mutex(journal)
        if found.damaged > 0 {
            logger.warning(
                "\(found.damaged) versions of entries on the disk are damaged; asking other nodes for them"
            )
        }
        state.withLock { state in for line in found.lines { state.take(line) } }
    }

    // MARK: Reading

    /// Returns the entries that match a filter, newest first.
    public func find(_ filter: EntryFilter, from start: Int = 0, most: Int = .max) -> FoundEntries {
        let liveNodes = Set(members())
        return state.withLock { state in
            let test = filter.makePredicate()
            let order = state.sorted()
            let found = order.filter { id in state.known[id].map(test) ?? false }
            let part = found.dropFirst(start).prefix(most).compactMap {
                state.entryWithCopyCount($0, liveNodes)
            }
            return FoundEntries(count: found.count, entries: part)
        }
    }

    /// Returns an entry's current state; nil if it is unknown or deleted.
    public func entry(_ id: UUID) -> KnownEntry? {
        let liveNodes = Set(members())
        return state.withLock { $0.entryWithCopyCount(id, liveNodes) }
    }

    /// Whether an entry was there and was deleted.
    public func isDeleted(_ id: UUID) -> Bool { state.withLock { $0.index.isDeleted(id) } }

    // MARK: Writing

    /// Stores versions, and waits until a second node has them on disk, if another node is alive.
    ///
    /// - Returns: the number of nodes that have stored them by then, including this one.
    /// - Throws: `EntryRefusal`; `RuntimeError` when the disk fails.
    func write(_ records: [EntryRecord]) throws -> Int {
        let lines = try records.map { try EntryLine($0) }
        try store(lines)
        return replicate(lines)
    }

    /// Stores versions on this node's disk.
    ///
    /// - Parameter sender: the node that sent them, if any.
    func store(_ lines: [EntryLine], from sender: NodeID? = nil) throws {
        try journal.withLock { journal in
            let oldestTombstone = unixMilliseconds - Self.tombstoneRetention
            let new = state.withLock { state in
                lines.filter { line in
                    let record = line.version.record
                    return state.index.wants(line.version)
                        && (record.entry != nil || record.updated > oldestTombstone)
                }
            }
            guard !new.isEmpty else { return }
            try journal.add(new)
            state.withLock { state in
                for line in new { state.take(line) }
                // Iterating over `keys` directly would retain the dictionary, and copy its sets at each
                // change.
                for node in Array(state.missingVersionsByPeer.keys) where node != sender {
                    state.missingVersionsByPeer[node]?.formUnion(new.map(\.version.name))
                }
            }
        }
    }

    /// Rewrites the journal when most of its lines are obsolete.
    func compactJournal() throws {
        try journal.withLock { journal in
            let lines = state.withLock { state in
                for name in state.index.forgetDeleted(before: unixMilliseconds - Self.tombstoneRetention) {
                    state.lines[name] = nil
                }
                return Array(state.lines.values)
            }
            if journal.count > 2 * lines.count + 1000 { try journal.replace(with: lines) }
        }
    }

    /// The present time in milliseconds since 1970.
    var unixMilliseconds: Int { Int(clock.unixTime * 1000) }
}
