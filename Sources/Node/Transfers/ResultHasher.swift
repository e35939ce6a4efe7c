package import Blobs
package import Cluster
package import Engine
import Foundation
import Threads
import Wire

/// Hashes the blocks of an output file on idle nodes, so that the nodes that receive the file need not
/// (ChildJobs.md, Hashing on other nodes).
package final class ResultHasher: Sendable {
    /// Asks a node to continue a hash over ranges of results, which may be on other nodes.
    private struct HashStep: Codable, Hashable {
        let state: ContentHasher.State
        let runs: [Run]
    }

    /// Consecutive blocks of a file that one node has.
    private struct Run: Codable, Hashable {
        struct Part: Codable, Hashable {
            let task: Int
            let key: String
            let range: Range<Int>
        }

        let node: UInt64
        /// Whether the node assembles the file, so that it should send the blocks instead of hashing them.
        let isBusy: Bool
        var parts: [Part] = []
    }

    /// The limit keeps a question within one frame.
    private static let maxParts = 4096
    /// With shorter runs on average, passing the hash on would take longer than computing it.
    private static let minRunBytes = 2 << 20
    private static let maxBytesAhead = 48 << 20

    private let localID: NodeID
    private let store: BlobStore
    private let peers: any PeerFiles
    /// Both nodes that assemble a file ask for the same steps, which are computed once.
    private let answers = SharedCache<HashStep, BlockingFuture<ContentHasher.State?>>(limit: 4 * maxParts)

    package init(localID: NodeID, store: BlobStore, peers: any PeerFiles) {
        self.localID = localID
        self.store = store
        self.peers = peers
    }

    /// Prepares to hash ranges of the results of a partition. Returns nil if this node would be faster alone.
    ///
    /// - Parameter keys: the keys of all results of the job.
    package func hash(of ranges: [RemoteResults.Span], keys: [ContentHash], for order: PartitionOrder)
        -> RemoteResults.Hash?
    {
        // The coordinator gives each partition to two of the nodes with the most results.
        let ranked = order.sources.keys.sorted {
            (order.sources[$1]?.count ?? 0, $0) < (order.sources[$0]?.count ?? 0, $1)
        }
        let homes = [localID, order.replica].compactMap(\.self)
        let relay = ranked.dropFirst(2 * order.count).first { !homes.contains($0) }
        // No node has the placeholders of the tasks that were given up.
        guard order.missing.isEmpty, let relay,
            let steps = Self.steps(ranges, keys, order.sources, homes: homes),
            ranges.reduce(0, { $0 + $1.range.count }) >= steps.joined().count * Self.minRunBytes
        else { return nil }
        return { [self] start, isStopped in
            steps.reduce(start) { (state: ContentHasher.State?, runs) in
                state.flatMap { ask(relay, HashStep(state: $0, runs: runs), isStopped) }
            }
        }
    }

    /// Divides ranges into the runs of each step. Returns nil if no node has one of them.
    private static func steps(
        _ ranges: [RemoteResults.Span], _ keys: [ContentHash], _ sources: [NodeID: TaskSet], homes: [NodeID]
    ) -> [[Run]]? {
        let sources = sources.sorted { $0.key < $1.key }
        var steps: [[Run]] = []
        for start in stride(from: 0, to: ranges.count, by: maxParts) {
            var runs: [Run] = []
            for (task, range) in ranges[start...].prefix(maxParts) {
                guard let node = sources.first(where: { $1.contains(TaskID(task)) })?.key else { return nil }
                if runs.last?.node != node.short {
                    runs.append(Run(node: node.short, isBusy: homes.contains(node)))
                }
                runs[runs.count - 1].parts.append(Run.Part(task: task, key: "\(keys[task])", range: range))
            }
            steps.append(runs)
        }
        return steps
    }

    /// Returns nil if the node fails, lacks a result, or is of a release that does not know the question.
    private func ask(_ node: NodeID, _ step: HashStep, _ isStopped: () -> Bool) -> ContentHasher.State? {
        // A relay waits for other nodes, which only a patient call may do.
        let isRelay = step.runs.contains { $0.node != node.short }
        return try? peers.call(
            PeerCall(.hashStep(PeerJSON.encode(step)), limit: 1 << 16, isPatient: isRelay), on: node
        ) { _ in !isStopped() }
    }

    /// Answers `PeerQuestion.hashStep`. Returns nil if a result is missing or cannot be read.
    package func answer(_ question: [UInt8]) throws -> [UInt8]? {
        let step = try PeerJSON.decode(HashStep.self, from: question)
        let own = BlockingFuture<ContentHasher.State?>()
        let first = answers.withLock { answers in
            if answers[step] == nil {
                answers.insert(own, for: step, cost: step.runs.reduce(4) { $0 + $1.parts.count })
            }
            return answers[step] ?? own
        }
        if first === own {
            let state = compute(step)
            // A later question may find the result again.
            if state == nil { answers[step] = nil }
            own.resolve(.success(state))
        }
        return try first.wait().map(PeerJSON.encode)
    }

    private func compute(_ step: HashStep) -> ContentHasher.State? {
        var keys: [Int: ContentHash] = [:]
        var providers: [NodeID: TaskSet] = [:]
        for run in step.runs {
            for part in run.parts {
                guard (0..<1 << 30).contains(part.task), (0..<1 << 40).contains(part.range.lowerBound),
                    (1...Self.maxBytesAhead).contains(part.range.count),
                    let key = ContentHash(hexadecimal: part.key)
                else { return nil }
                keys[part.task] = key
                providers[NodeID(short: run.node), default: TaskSet()].insert(TaskID(part.task))
            }
        }
        let sources = ResultSources(providers, besides: localID, peers: peers)
        defer { sources.close() }
        let fetched = RemoteParts(
            step.runs.filter(\.isBusy).flatMap(\.parts).map { ($0.task, $0.range) },
            from: RemoteResults(memory: Self.maxBytesAhead) { [keys] read in
                keys[read.task].map { sources.start(read, key: $0) }
            })
        fetched.readAhead()
        return step.runs.reduce(step.state) { (state: ContentHasher.State?, run) in
            guard let state, Inquiry.current?.stop.isSet != true else { return nil }
            guard run.isBusy || run.node == localID.short else {
                return ask(NodeID(short: run.node), HashStep(state: state, runs: [run])) { false }
            }
            guard let hasher = ContentHasher(continuing: state) else { return nil }
            let isComplete = run.parts.allSatisfy { part in
                guard run.isBusy else { return add(part.range, of: keys[part.task], to: hasher) }
                return (try? fetched.next((part.task, part.range)).withUnsafeBytes(hasher.update)) != nil
            }
            return isComplete ? hasher.state : nil
        }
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
