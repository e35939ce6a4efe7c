import Blobs
import Cluster
import Engine
import Entries
public import Foundation
import Logging
public import NodeRuntime
import Synchronization
import Transport

/// What people added to the map, on the disks of all nodes.
///
/// Versions never change, so that nodes only have to give each other what they lack: at once when one is
/// written, and every half minute by a comparison with another node. Photos and overlays are on two nodes.
public final class ClusterEntries: NodeExtension {
    /// How large files may be.
    public struct Limits: Equatable, Sendable {
        /// Bytes of one photo or overlay.
        public var file = 2_000_000_000
        /// Bytes of all of them on this node.
        public var all = 50_000_000_000

        public init() {}
    }

    struct State {
        var shelf = EntryIndex()
        /// The lines of the current versions.
        var lines: [String: EntryLine] = [:]
        var known: [UUID: KnownEntry] = [:]
        /// Newest first; nil after a change.
        private var order: [UUID]?
        /// Photos, overlays and their pictures by digest; nil after a change.
        private var files: [String: Entry.File]?
        /// What other nodes are not known to have, since they were compared with.
        var lacking: [NodeID: Set<String>] = [:]

        /// Takes a version in that is on the disk.
        mutating func take(_ line: EntryLine) {
            guard let replaced = shelf.add(line.version) else { return }
            for old in replaced { lines[old.name] = nil }
            if shelf.has(line.version.name) { lines[line.version.name] = line }
            let id = line.version.record.id
            known[id] = KnownEntry(shelf.shown(id))
            (order, files) = (nil, nil)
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

        /// All files that current versions name.
        mutating func named() -> [String: Entry.File] {
            if let files { return files }
            var named: [String: Entry.File] = [:]
            for line in lines.values {
                for file in line.version.record.entry?.files ?? [] { named[file.digest] = file }
            }
            files = named
            return named
        }

        /// An entry with the number of nodes that have it.
        func counted(_ id: UUID, _ living: Set<NodeID>) -> KnownEntry? {
            guard var entry = known[id] else { return nil }
            let names = entry.versionNames
            entry.copies += lacking.count { node, lacks in
                living.contains(node) && !names.contains { lacks.contains($0) }
            }
            return entry
        }
    }

    /// Comparisons with other nodes.
    struct Rounds {
        var timer: (any DispatchSourceTimer)?
        /// When this node last compared with any other.
        var last = ContinuousClock.now
        /// Nodes that did not answer since, or are of an older version.
        var refusing: Set<NodeID> = []
    }

    let own: NodeID
    let peers: any PeerFiles
    /// The other members that are alive.
    let members: @Sendable () -> [NodeID]
    let limits: Limits
    let logger: Logger
    let files: EntryFiles
    /// Uploads, as they came.
    public let uploads: UploadStore
    let state = Mutex(State())
    private let journal: Mutex<EntryJournal>
    /// Threads that give versions to other nodes.
    let spreading = TransferQueue(atOnce: 8)
    /// Compares, fetches and cleans, one after the other.
    let upkeep = DispatchQueue(label: "arbutus entries")
    let rounds = Mutex(Rounds())
    let isOver = StopSignal()

    /// Deletions are remembered for so long: a node that was away for longer brings the entries back.
    static let deletionsLast = 365 * 86_400_000

    /// Reads what is on the disk.
    ///
    /// - Throws: a sentence when the folder cannot be used.
    package init(_ node: ExtensionContext, limits: Limits) throws {
        let (own, members, folder) = (node.own, node.members, node.folder + "/entries")
        (self.own, self.limits, peers, logger) = (own, limits, node.peers, node.logger)
        self.members = { members().filter { $0 != own } }
        files = try EntryFiles(folder)
        uploads = try UploadStore(folder + "/uploads", beside: files, limits: limits)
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

    /// Entries that fit, newest first.
    public func find(_ filter: EntryFilter, from start: Int = 0, most: Int = .max) -> FoundEntries {
        let living = Set(members())
        return state.withLock { state in
            let test = filter.test()
            let order = state.sorted()
            let found = order.filter { id in state.known[id].map(test) ?? false }
            let part = found.dropFirst(start).prefix(most).compactMap { state.counted($0, living) }
            return FoundEntries(count: found.count, entries: part)
        }
    }

    /// An entry as it stands; nil when there is none, or it was deleted.
    public func entry(_ id: UUID) -> KnownEntry? {
        let living = Set(members())
        return state.withLock { $0.counted(id, living) }
    }

    /// Whether an entry was there and was deleted.
    public func isDeleted(_ id: UUID) -> Bool { state.withLock { $0.shelf.isDeleted(id) } }

    // MARK: Writing

    /// Keeps versions, and returns when they are on two nodes' disks, where two nodes live.
    ///
    /// - Returns: disks that have them by then.
    /// - Throws: `EntryRefusal`; `RuntimeError` when the disk fails.
    func write(_ records: [EntryRecord]) throws -> Int {
        let lines = try records.map { try EntryLine($0) }
        try keep(lines)
        return spread(lines)
    }

    /// Keeps versions on this node's disk.
    ///
    /// - Parameter giver: the node that has them.
    func keep(_ lines: [EntryLine], from giver: NodeID? = nil) throws {
        try journal.withLock { journal in
            let horizon = Self.now - Self.deletionsLast
            let new = state.withLock { state in
                lines.filter { line in
                    let record = line.version.record
                    return state.shelf.wants(line.version)
                        && (record.entry != nil || record.updated > horizon)
                }
            }
            guard !new.isEmpty else { return }
            try journal.add(new)
            state.withLock { state in
                for line in new { state.take(line) }
                // Not the view of the keys: it holds the table, whose sets would be copied at each change.
                for node in Array(state.lacking.keys) where node != giver {
                    state.lacking[node]?.formUnion(new.map(\.version.name))
                }
            }
        }
    }

    /// Writes the journal anew when most of it is of no more use.
    func tidyJournal() throws {
        try journal.withLock { journal in
            let lines = state.withLock { state in
                for name in state.shelf.forgetDeleted(before: Self.now - Self.deletionsLast) {
                    state.lines[name] = nil
                }
                return Array(state.lines.values)
            }
            if journal.count > 2 * lines.count + 1000 { try journal.replace(with: lines) }
        }
    }

    /// Milliseconds since 1970.
    static var now: Int { Int(Date().timeIntervalSince1970 * 1000) }
}
