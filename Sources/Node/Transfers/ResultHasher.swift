package import Blobs
package import Cluster
package import Engine
import Foundation
import Threads
import Wire

/// Hashes the blocks of an output file on idle nodes, so that the nodes that receive the file need not
/// (ChildJobs.md, Hashing on other nodes).
package final class ResultHasher: Sendable {
    private typealias State = ContentHasher.State

    /// Shorter stretches cost more messages, and longer ones more memory and a later start.
    package static let stretchBytes = 16 << 20
    /// This many nodes are idle enough to hash without pause. Each further one would only need more links.
    private static let maxHashers = 6
    private static let maxPartBytes = 48 << 20

    private let localID: NodeID
    private let store: BlobStore
    private let peers: any PeerFiles
    /// Both nodes that assemble a file ask for the same shares, which are computed once.
    private let answers = SharedCache<HashQuestion.Share, BlockingFuture<State?>>(
        limit: 4 * HashSection.maxParts)
    private let passedStates = Monitor(BoundedCache<HashQuestion.Position, State>(limit: 256))

    package init(localID: NodeID, store: BlobStore, peers: any PeerFiles) {
        self.localID = localID
        self.store = store
        self.peers = peers
    }

    // MARK: On a home node

    /// Lets idle nodes begin to fetch ranges of the results of a partition, and returns the function that
    /// hashes them there. Returns nil if this node would be faster alone.
    ///
    /// - Parameter keys: the keys of all results of the job.
    package func hash(
        of ranges: [RemoteResults.Span], keys: [ContentHash], for order: PartitionOrder,
        stretchBytes: Int = stretchBytes
    ) -> RemoteResults.Hash? {
        let nodes = Self.hashers(for: order, at: localID)
        // No node has the placeholders of the tasks that were given up.
        guard order.missing.isEmpty, !nodes.isEmpty else { return nil }
        // The home nodes may have fetched results early, but they are too busy to pass them on.
        let isHome = { $0 == self.localID || $0 == order.replica ? 1 : 0 }
        let sources = order.sources.sorted { (isHome($0.key), $0.key) < (isHome($1.key), $1.key) }
        let parts = ranges.compactMap { task, range in
            sources.first { $1.contains(TaskID(task)) }.map {
                HashQuestion.Part(node: $0.key.short, task: task, key: "\(keys[task])", range: range)
            }
        }
        // If this node has most blocks already, the others would still be fetching when its file is written.
        let local = order.sources[localID] ?? TaskSet()
        let localBytes = parts.reduce(0) { local.contains(TaskID($1.task)) ? $0 + $1.range.count : $0 }
        let remoteBytes = parts.reduce(-localBytes) { $0 + $1.range.count }
        guard parts.count == ranges.count, remoteBytes >= max(stretchBytes, localBytes) else { return nil }
        @Sendable func section(from first: Int) throws -> HashSection {
            try HashSection(
                Array(parts[first...].prefix(HashSection.maxParts)), of: order.plan,
                stretchBytes: stretchBytes, on: nodes, peers: peers)
        }
        guard let prepared = try? section(from: 0) else { return nil }
        return { start, isStopped in
            try? stride(from: 0, to: parts.count, by: HashSection.maxParts).reduce(start) { state, first in
                try state.flatMap {
                    try (first == 0 ? prepared : section(from: first)).hash(after: $0, isStopped)
                }
            }
        }
    }

    /// Returns the nodes that take turns at hashing, in their order. Both home nodes get the same list.
    static func hashers(for order: PartitionOrder, at home: NodeID) -> [NodeID] {
        let ranked = order.sources.map { (node: $0, count: $1.count) }.sorted {
            ($1.count, $0.node) < ($0.count, $1.node)
        }
        // A node with few results may be slow, and would hold up the others in each of its turns.
        let able = ranked.filter { 2 * $0.count >= ranked[ranked.count / 2].count }.map(\.node)
        let isHome = { $0 == home || $0 == order.replica }
        // The coordinator gives each partition to two of the nodes with the most results.
        let idle = able.dropFirst(2 * order.count).filter { !isHome($0) }
        let busy = able.prefix(2 * order.count).filter { !isHome($0) }
        guard idle.count == 1, !busy.isEmpty else { return Array(idle.prefix(maxHashers)) }
        // One node would need longer to fetch and hash a whole file than the home nodes need to write it.
        return busy.suffix(2).flatMap { idle + [$0] }
    }

    // MARK: On an idle node

    /// Answers `PeerQuestion.hashStep`. Returns nil if a result is missing or cannot be read.
    package func answer(_ question: [UInt8]) throws -> [UInt8]? {
        switch try PeerJSON.decode(HashQuestion.self, from: question) {
        case .hash(let share):
            return try answer(share).map(PeerJSON.encode)
        case .resume(let position, let state):
            passedStates.change { $0[position] = state }
            return try PeerJSON.encode(state)
        }
    }

    private func answer(_ share: HashQuestion.Share) throws -> State? {
        let own = BlockingFuture<State?>()
        let first = answers.withLock { answers in
            if answers[share] == nil {
                answers.insert(own, for: share, cost: share.stretches.reduce(4) { $0 + $1.parts.count })
            }
            return answers[share] ?? own
        }
        if first === own {
            let state = try? compute(share)
            // A later question may find the result again.
            if state == nil { answers[share] = nil }
            own.resolve(.success(state))
        }
        return try first.wait()
    }

    private func compute(_ share: HashQuestion.Share) throws -> State? {
        var keys: [Int: ContentHash] = [:]
        var providers: [NodeID: TaskSet] = [:]
        guard share.stretches.allSatisfy({ (0..<1 << 50).contains($0.offset) }) else { return nil }
        for part in share.stretches.flatMap(\.parts) {
            guard (0..<1 << 30).contains(part.task), (0..<1 << 40).contains(part.range.lowerBound),
                (1...Self.maxPartBytes).contains(part.range.count),
                let key = ContentHash(hexadecimal: part.key)
            else { return nil }
            keys[part.task] = key
            providers[NodeID(short: part.node), default: TaskSet()].insert(TaskID(part.task))
        }
        let sources = ResultSources(providers, besides: localID, peers: peers)
        defer { sources.close() }
        let results = RemoteResults(memory: 2 * Self.stretchBytes) { [keys] read in
            keys[read.task].map { sources.start(read, key: $0) }
        }
        var state: State?
        for stretch in share.stretches {
            // The blocks arrive while the other nodes hash, and so do not slow down this node's turn.
            let fetched = RemoteParts(
                stretch.parts.filter { $0.node != localID.short }.map { ($0.task, $0.range) }, from: results)
            fetched.readAhead()
            let position = HashQuestion.Position(section: share.section, offset: stretch.offset)
            state = passedStates.waitUnlessStopped { $0[position] }
            guard let hasher = state.flatMap(ContentHasher.init(continuing:)) else { return nil }
            for part in stretch.parts {
                if part.node != localID.short {
                    try fetched.next((part.task, part.range)).withUnsafeBytes(hasher.update)
                } else if !add(part.range, of: keys[part.task], to: hasher) {
                    return nil
                }
            }
            state = hasher.state
            guard let state, let successor = stretch.successor else { continue }
            let end = HashQuestion.Position(
                section: share.section, offset: stretch.parts.reduce(stretch.offset) { $0 + $1.range.count })
            if successor == localID.short {
                passedStates.change { $0[end] = state }
            } else {
                _ = try peers.call(HashQuestion.resume(end, state).call, on: NodeID(short: successor))
            }
        }
        return state
    }

    /// Adds a range of a result on this node to a hash. Returns false if it cannot be read.
    private func add(_ range: Range<Int>, of key: ContentHash?, to hasher: ContentHasher) -> Bool {
        guard let entry = key.flatMap({ store.find($0) }), let file = try? store.open(entry) else {
            return false
        }
        defer { close(file) }
        return hasher.update(fromFile: file, offset: range.lowerBound, limit: range.count) { _ in }
            == range.count
    }
}
