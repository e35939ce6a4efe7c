import Basics
import Blobs
import Cluster
import Entries
import Foundation
import Logging
import Platform
import Synchronization
import Threads
import Transfers
import Wire

// Replicates map entries between nodes: pushes new versions, and periodically reconciles with a peer.

extension ClusterEntries {
    /// How long a write waits until a second node has stored it.
    private static let timeout = Duration.seconds(10)
    /// The interval between two comparisons with another node.
    private static let comparisonInterval = Duration.seconds(30)
    /// How often new members are looked for.
    private static let memberCheckInterval = Duration.seconds(2)
    /// A node without entries asks only this many new members. Any member that has entries will offer them.
    private static let maxComparisonsWithoutEntries = 4

    // MARK: Handling requests

    /// Handles a peer's request. Returns nil for a request that only a later release knows.
    package func answer(_ request: [UInt8]) throws -> [UInt8]? {
        switch EntryPeerRequest(request) {
        case .state: return state.withLock { Array("\($0.index.checksum) \($0.lines.count)".utf8) }
        case .list: return state.withLock { Array($0.lines.keys.joined(separator: "\n").utf8) }
        case .get(let names):
            return state.withLock { state in
                var answer: [UInt8] = []
                for name in names {
                    guard answer.count < EntryPeerRequest.answerBytes else { break }
                    if let line = state.lines[name] { answer += line.bytes + [UInt8(ascii: "\n")] }
                }
                return answer
            }
        case .keep(let text):
            let lines = EntryLine.all(in: text).lines
            try store(lines)
            let hasFiles = lines.contains { $0.version.record.entry?.files.isEmpty == false }
            if hasFiles { upkeep.async { self.fetchMissingReplicas() } }
            return EntryPeerRequest.kept
        case .files(let digests):
            let here = digests.filter { path($0) != nil }
            return Array(here.map(\.description).joined(separator: "\n").utf8)
        case nil: return nil
        }
    }

    // MARK: Sending requests

    /// Returns those of the files that a node has.
    func files(_ digests: [ContentHash], on node: NodeID) throws -> [ContentHash] {
        try ask(.files(digests), node) {
            EntryPeerRequest.lines($0).compactMap { ContentHash(hexadecimal: $0) }
        }
    }

    private func ask<Answer: Sendable>(
        _ request: EntryPeerRequest, _ node: NodeID, decode: @escaping @Sendable ([UInt8]) -> Answer
    ) throws -> Answer {
        let limit = EntryPeerRequest.answerBytes + (16 << 20)
        return try peers.call(
            PeerCall(.question(.entries(request.bytes)), limit: limit, decode: decode), on: node)
    }

    /// Sends versions to all other nodes in parallel, and waits until one has stored them on disk.
    ///
    /// - Returns: the number of nodes that have stored them by then, including this one.
    func replicate(_ lines: [EntryLine]) -> Int {
        let others = members()
        let outcome = FirstSuccess(of: others.count)
        for node in others {
            let isQueued = replicationQueue.add { [self] in
                do {
                    try send(lines, to: node)
                    outcome.ended(true)
                } catch {
                    logger.debug("node \(node) will receive new entries later: \(error)")
                    outcome.ended(false)
                }
            }
            if !isQueued { outcome.ended(false) }
        }
        return 1 + outcome.count(within: Self.timeout, on: clock)
    }

    private func send(_ lines: [EntryLine], to node: NodeID) throws {
        var piece: [UInt8] = []
        var names: [String] = []
        for line in lines {
            if piece.count + line.bytes.count >= EntryPeerRequest.pieceBytes {
                try ask(.keep(piece), node) { _ in }
                piece = []
            }
            piece += line.bytes + [UInt8(ascii: "\n")]
            names.append(line.version.name)
        }
        try ask(.keep(piece), node) { _ in }
        state.withLock { state in
            // Before the first comparison, it is unknown which other versions the node lacks.
            state.missingVersionsByPeer[node]?.subtract(names)
        }
    }

    /// Compares all versions with those of another node; then both have the same.
    ///
    /// - Throws: `BulkFailure` when it cannot be reached.
    func compare(with node: NodeID) throws {
        // The node counts as unresponsive until the comparison has succeeded.
        reconciliation.withLock { _ = $0.unresponsive.insert(node) }
        let reply = try ask(.state, node) { String(decoding: $0, as: UTF8.self).split(separator: " ") }
        guard reply.count == 2, let sum = UInt64(reply[0]), let count = Int(reply[1]) else { return }
        let isEqual = state.withLock { $0.index.checksum == sum && $0.lines.count == count }
        if !isEqual {
            let peerNames = try ask(.list, node) { Set(EntryPeerRequest.lines($0)) }
            var wanted = peerNames.subtracting(state.withLock { $0.index.names })
            while !wanted.isEmpty {
                let piece = Array(wanted.prefix(EntryPeerRequest.maxNames))
                let lines = try ask(.get(piece), node) { EntryLine.all(in: $0).lines }
                // Versions that the peer has replaced meanwhile are handled by the next comparison.
                if lines.isEmpty { wanted.subtract(piece) }
                try store(lines, from: node)
                wanted.subtract(lines.map(\.version.name))
            }
            let missingAtPeer = state.withLock { state in
                state.lines.filter { !peerNames.contains($0.key) }.map(\.value)
            }
            if !missingAtPeer.isEmpty { try send(missingAtPeer, to: node) }
        }
        state.withLock { $0.missingVersionsByPeer[node] = [] }
        reconciliation.withLock { _ = $0.unresponsive.remove(node) }
    }

    // MARK: Upkeep

    package func start() {
        clock.after(Self.memberCheckInterval, on: upkeep) { [weak self] in
            guard let self, !stopSignal.isSet else { return }
            maintain()
            start()
        }
    }

    package func shutDown() {
        stopSignal.set()
        replicationQueue.shutDown()
        upkeep.sync {}
    }

    /// Reconciles with a newly joined node, or periodically with a random one. It then fetches missing
    /// replicas and, periodically, removes obsolete data.
    func maintain() {
        guard !stopSignal.isSet else { return }
        let (last, unresponsive) = reconciliation.withLock { ($0.last, $0.unresponsive) }
        let isDue = clock.now - last >= Self.comparisonInterval
        let hasAskedEnough = state.withLock {
            $0.lines.isEmpty && $0.missingVersionsByPeer.count >= Self.maxComparisonsWithoutEntries
        }
        guard isDue || !hasAskedEnough else { return }
        let liveNodes = members()
        let newMember = state.withLock { state -> NodeID? in
            // A node that returns may have lost its disk.
            state.missingVersionsByPeer = state.missingVersionsByPeer.filter { liveNodes.contains($0.key) }
            // The choice is random, or all nodes would ask the same one.
            return liveNodes.filter { state.missingVersionsByPeer[$0] == nil && !unresponsive.contains($0) }
                .randomElement()
        }
        guard newMember != nil || isDue else { return }
        do {
            if let node = newMember ?? liveNodes.randomElement() { try compare(with: node) }
        } catch {
            logger.debug("entries will be compared later: \(error)")
        }
        fetchMissingReplicas()
        guard isDue else { return }
        reconciliation.withLock {
            $0.last = clock.now
            $0.unresponsive = []
        }
        do { try compactJournal() } catch { logger.warning("\(error)") }
        clean()
    }
}
