import Cluster
import Engine
import Foundation
import Mosaic
import Scenes
import Synchronization
import Wire

/// The scenes on the disks of all nodes: this node's own, and copies of the others' lists, which are asked
/// for again when somebody wants them.
final class ClusterScenes: Sendable {
    /// A peer's list, or why there is none.
    private struct Copy {
        var list: SceneList?
        var note: String?
        /// It may give its list later.
        var isSilent = false
        var asked: ContinuousClock.Instant
    }

    private struct State {
        var copies: [NodeID: Copy] = [:]
        /// What was made of the lists with these numbers.
        var known: (numbers: [NodeID: UInt64], scenes: [FoundScene])?
    }

    /// The pages of one answer come of one list.
    private static let memory = Duration.seconds(2)
    /// Bytes of a list at most: some 300,000 scenes.
    private static let listLimit = 128 << 20

    private let own: NodeID
    let disk: DiskScenes
    private let peers: any PeerFiles
    /// The other members that are alive.
    private let members: @Sendable () -> [NodeID]
    private let state = Mutex(State())

    init(
        own: NodeID, disk: DiskScenes, peers: any PeerFiles, members: @escaping @Sendable () -> [NodeID]
    ) {
        (self.own, self.disk, self.peers, self.members) = (own, disk, peers, members)
    }

    /// This node's list for another one, without the scenes if that has them.
    func own(after number: UInt64?) -> SceneList {
        var list = disk.current
        if list.number == number { (list.scenes, list.problems) = (nil, nil) }
        return list
    }

    /// What all nodes that answer have. May wait for the network.
    func all(now: ContinuousClock.Instant = .now) -> NodesScenes {
        let others = members().filter { $0 != own }.sorted()
        refresh(others, now: now)
        let copies = state.withLock { state in
            state.copies = state.copies.filter { others.contains($0.key) }
            return state.copies
        }
        var lists: [(node: NodeID, list: SceneList)] = [(own, disk.current)]
        for node in others { if let list = copies[node]?.list { lists.append((node, list)) } }
        var all = NodesScenes()
        for (node, list) in lists {
            all.names["\(node)"] = list.name
            all.problems += (list.problems ?? []).map {
                SceneProblem(node: "\(node)", path: $0.path, reason: $0.reason)
            }
            if !list.isWhole {
                all.isWhole = false
                all.pending.append("\(node)")
                all.notes.append(
                    "node \(list.name ?? "\(node)") is still reading its folders; more scenes may follow")
            }
        }
        all.notes += others.compactMap { copies[$0]?.note }
        all.pending += others.filter { copies[$0]?.isSilent == true }.map { "\($0)" }
        all.scenes = merged(lists)
        return all
    }

    // MARK: Other nodes

    private func refresh(_ others: [NodeID], now: ContinuousClock.Instant) {
        let copies = state.withLock { $0.copies }
        let due = others.filter { copies[$0].map { now - $0.asked > Self.memory } ?? true }
        guard !due.isEmpty else { return }
        DispatchQueue.concurrentPerform(iterations: due.count) { place in
            let copy = ask(due[place], before: copies[due[place]]?.list)
            state.withLock { $0.copies[due[place]] = copy }
        }
    }

    private func ask(_ node: NodeID, before: SceneList?) -> Copy {
        do {
            let question = BulkRequest.question(.scenes(after: before?.number))
            let bytes = try peers.bytes(question, from: node, limit: Self.listLimit)
            guard
                var list = try? JSONDecoder().decode(SceneList.self, from: Data(bytes))
            else {
                return Copy(
                    note: "node \(node) is too old to list its scenes; upgrade it",
                    asked: .now)
            }
            if list.scenes == nil { (list.scenes, list.problems) = (before?.scenes, before?.problems) }
            return Copy(list: list, asked: .now)
        } catch {
            return Copy(note: "the scenes of node \(node) are missing: \(error)", isSilent: true, asked: .now)
        }
    }

    // MARK: One list of all

    private func merged(_ lists: [(node: NodeID, list: SceneList)]) -> [FoundScene] {
        let numbers = Dictionary(uniqueKeysWithValues: lists.map { ($0.node, $0.list.number) })
        if let known = state.withLock({ $0.known }), known.numbers == numbers { return known.scenes }
        var scenes: [FoundScene] = []
        var places: [String: [Int]] = [:]
        for (node, list) in lists {
            for var scene in list.scenes ?? [] {
                if let twin = places[scene.id]?.first(where: { scenes[$0].isCopy(of: scene) }) {
                    if scenes[twin].nodes?.contains("\(node)") == false {
                        scenes[twin].nodes?.append("\(node)")
                    }
                    continue
                }
                scene.nodes = ["\(node)"]
                places[scene.id, default: []].append(scenes.count)
                scenes.append(scene)
            }
        }
        scenes.sort {
            ($1.acquired ?? 0, $0.id, $0.address ?? "") < ($0.acquired ?? 0, $1.id, $1.address ?? "")
        }
        state.withLock { $0.known = (numbers, scenes) }
        return scenes
    }
}

extension ClusterScenes {
    /// Finds scenes for jobs: on the nodes when a request says so, else as `services` does; nil: this node
    /// searches no catalogues.
    func searching(_ services: SceneSearching?) -> SceneSearching {
        { [self] request, area, bands in
            guard request.search?.asksNodes == true else {
                guard let services else {
                    throw CredentialsMissing(
                        "this node cannot search catalogues; submit the job to another one")
                }
                return try services(request, area, bands)
            }
            let known = all()
            do {
                let outcome = try ListedSearch(known.scenes).find(request, in: area, bands: bands)
                return SettledRequest(outcome.request, notes: outcome.notes + known.notes)
            } catch let error as RequestError where !known.isWhole {
                throw SearchDelay("\(error); \(known.notes.joined(separator: "; "))")
            }
        }
    }
}

extension FoundScene {
    /// Whether both are one product on two disks: one that was changed on one of them is another.
    fileprivate func isCopy(of other: FoundScene) -> Bool {
        var (one, two) = (self, other)
        (one.address, one.nodes, two.address, two.nodes) = (nil, nil, nil, nil)
        return one == two
    }
}
