import Blobs
import Cluster
import Engine
import Entries
import Foundation
import Logging
import NodeRuntime
import Synchronization
import Threads
import Wire

// What nodes tell each other of entries.

extension ClusterEntries {
    /// How long a write waits for a second disk.
    private static let timeout = Duration.seconds(10)
    /// Between two comparisons with another node.
    private static let pause = Duration.seconds(30)
    /// How often new members are looked for.
    private static let glance = Duration.seconds(2)

    // MARK: Answers

    /// Answers another node; nil for a question of a later version.
    package func answer(_ question: [UInt8]) throws -> [UInt8]? {
        switch EntryQuestion(question) {
        case .state: return state.withLock { Array("\($0.shelf.sum) \($0.lines.count)".utf8) }
        case .list: return state.withLock { Array($0.lines.keys.joined(separator: "\n").utf8) }
        case .get(let names):
            return state.withLock { state in
                var answer: [UInt8] = []
                for name in names {
                    guard answer.count < EntryQuestion.answerBytes else { break }
                    if let line = state.lines[name] { answer += line.bytes + [UInt8(ascii: "\n")] }
                }
                return answer
            }
        case .keep(let text):
            let lines = EntryLine.all(in: text).lines
            try keep(lines)
            let hasFiles = lines.contains { $0.version.record.entry?.files.isEmpty == false }
            if hasFiles { upkeep.async { self.settle() } }
            return EntryQuestion.kept
        case .files(let digests):
            let here = digests.filter { path($0) != nil }
            return Array(here.map(\.description).joined(separator: "\n").utf8)
        case nil: return nil
        }
    }

    // MARK: Questions

    func ask(_ question: EntryQuestion, _ node: NodeID) throws -> [UInt8] {
        try peers.bytes(
            .question(.entries(question.bytes)), from: node, limit: EntryQuestion.answerBytes + (16 << 20))
    }

    /// Gives versions to all other nodes at once, and waits until one of them has them on its disk.
    ///
    /// - Returns: disks that have them by then.
    func spread(_ lines: [EntryLine]) -> Int {
        let others = members()
        let outcome = FirstSuccess(of: others.count)
        for node in others {
            let isTaken = spreading.add { [self] in
                do { outcome.ended(try give(lines, to: node)) } catch {
                    logger.debug("node \(node) will receive new entries later: \(error)")
                    outcome.ended(false)
                }
            }
            if !isTaken { outcome.ended(false) }
        }
        return 1 + outcome.wait(atMost: Self.timeout)
    }

    /// - Returns: false when the node is of an older version, which keeps no entries.
    private func give(_ lines: [EntryLine], to node: NodeID) throws -> Bool {
        var piece: [UInt8] = []
        var names: [String] = []
        for line in lines {
            if piece.count + line.bytes.count >= EntryQuestion.pieceBytes {
                guard try ask(.keep(piece), node) == EntryQuestion.kept else { return false }
                piece = []
            }
            piece += line.bytes + [UInt8(ascii: "\n")]
            names.append(line.version.name)
        }
        guard try ask(.keep(piece), node) == EntryQuestion.kept else { return false }
        state.withLock { state in
            // Before the first comparison nobody knows what else it lacks.
            state.lacking[node]?.subtract(names)
        }
        return true
    }

    /// Compares all versions with those of another node; then both have the same.
    ///
    /// - Throws: `BulkFailure` when it cannot be reached.
    func compare(with node: NodeID) throws {
        rounds.withLock { _ = $0.refusing.insert(node) }
        let state = String(decoding: try ask(.state, node), as: UTF8.self).split(separator: " ")
        // A node of an older version tells of itself.
        guard state.count == 2, let sum = UInt64(state[0]), let count = Int(state[1]) else { return }
        let isEqual = self.state.withLock { $0.shelf.sum == sum && $0.lines.count == count }
        if !isEqual {
            let theirs = Set(EntryQuestion.lines(try ask(.list, node)))
            var wanted = theirs.subtracting(self.state.withLock { $0.shelf.names })
            while !wanted.isEmpty {
                let piece = Array(wanted.prefix(EntryQuestion.maxNames))
                let lines = EntryLine.all(in: try ask(.get(piece), node)).lines
                // What it has replaced meanwhile comes with the next comparison.
                if lines.isEmpty { wanted.subtract(piece) }
                try keep(lines, from: node)
                wanted.subtract(lines.map(\.version.name))
            }
            let lacked = self.state.withLock { state in
                state.lines.filter { !theirs.contains($0.key) }.map(\.value)
            }
            guard try lacked.isEmpty || give(lacked, to: node) else { return }
        }
        self.state.withLock { $0.lacking[node] = [] }
        rounds.withLock { _ = $0.refusing.remove(node) }
    }

    // MARK: Upkeep

    package func start() {
        rounds.withLock { rounds in
            let timer = DispatchSource.makeTimerSource(queue: upkeep)
            timer.schedule(
                deadline: .now() + Self.glance.inSeconds, repeating: Self.glance.inSeconds,
                leeway: .milliseconds(200))
            timer.setEventHandler { [weak self] in self?.maintain() }
            timer.resume()
            rounds.timer = timer
        }
    }

    package func shutDown() {
        isOver.set()
        rounds.withLock { $0.timer?.cancel() }
        spreading.shutDown()
        upkeep.sync {}
    }

    /// Compares with a node that has just come, or after the pause with any; then fetches files that belong
    /// here, and removes what nobody needs.
    func maintain() {
        guard !isOver.isSet else { return }
        let living = members()
        let (last, refusing) = rounds.withLock { ($0.last, $0.refusing) }
        let new = state.withLock { state in
            // Who comes back may have lost its disk.
            state.lacking = state.lacking.filter { living.contains($0.key) }
            return living.first { state.lacking[$0] == nil && !refusing.contains($0) }
        }
        let isDue = .now - last >= Self.pause
        guard new != nil || isDue else { return }
        do {
            if let node = new ?? living.randomElement() { try compare(with: node) }
        } catch {
            logger.debug("entries will be compared later: \(error)")
        }
        settle()
        guard isDue else { return }
        rounds.withLock { ($0.last, $0.refusing) = (.now, []) }
        do { try tidyJournal() } catch { logger.warning("\(error)") }
        clean()
    }
}
