import Basics
import Catalogues
package import Cluster
package import Engine
import Foundation
import Requests
import Scenes
import Synchronization
package import Threads
package import Transfers
import Wire

/// Merges the lists of the scenes on all nodes' disks. Peers' lists are cached, and refreshed on demand.
package final class ClusterScenes: Sendable {
    /// A peer's list, or why there is none.
    private struct CachedList {
        var list: SceneList?
        var note: String?
        /// Whether the peer did not respond, and may send its list later.
        var isSilent = false
        var fetched: NodeClock.Instant
    }

    private struct State {
        var cachedLists: [NodeID: CachedList] = [:]
        /// The merged list, with the versions of the lists that it was built from.
        var known: (versions: [NodeID: UInt64], scenes: [FoundScene])?
    }

    /// Lists are cached this long, so that the pages of one search result are consistent.
    private static let cacheLifetime = Duration.seconds(2)
    /// The size limit of a list in bytes, which allows about 300,000 scenes.
    private static let listLimit = 128 << 20

    private let localID: NodeID
    package let disk: DiskScenes
    private let peers: any PeerFiles
    private let clock: NodeClock
    /// The other members that are alive, or nil if this node is too busy to list them.
    private let members: @Sendable () -> [NodeID]?
    private let state = Mutex(State())

    package init(
        localID: NodeID, disk: DiskScenes, peers: any PeerFiles, clock: NodeClock,
        members: @escaping @Sendable () -> [NodeID]?
    ) {
        self.localID = localID
        self.disk = disk
        self.peers = peers
        self.clock = clock
        self.members = members
    }

    /// Returns this node's list for a peer, omitting the scenes if the peer already has this version.
    package func localList(after number: UInt64?) -> SceneList {
        var list = disk.current
        if list.number == number {
            list.scenes = nil
            list.problems = nil
        }
        return list
    }

    /// Returns the scenes of all reachable nodes. It may wait for the network.
    package func all() -> NodesScenes {
        guard let others = members()?.filter({ $0 != localID }).sorted() else {
            var own = NodesScenes()
            own.isWhole = false
            own.pending = ["\(localID)"]
            own.notes = ["node \(localID) is too busy to list the scenes of the cluster; try again"]
            return own
        }
        refresh(others)
        let cachedLists = state.withLock { state in
            state.cachedLists = state.cachedLists.filter { others.contains($0.key) }
            return state.cachedLists
        }
        var lists: [(node: NodeID, list: SceneList)] = [(localID, disk.current)]
        for node in others { if let list = cachedLists[node]?.list { lists.append((node, list)) } }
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
        all.notes += others.compactMap { cachedLists[$0]?.note }
        all.pending += others.filter { cachedLists[$0]?.isSilent == true }.map { "\($0)" }
        all.scenes = merged(lists)
        return all
    }

    // MARK: Other nodes

    private func refresh(_ others: [NodeID]) {
        let now = clock.now
        let cachedLists = state.withLock { $0.cachedLists }
        let due = others.filter { cachedLists[$0].map { now - $0.fetched > Self.cacheLifetime } ?? true }
        guard !due.isEmpty else { return }
        let answers = peers.callAll(due) {
            PeerCall<SceneList>(.scenes(after: cachedLists[$0]?.list?.number), limit: Self.listLimit)
        }
        for (node, answer) in answers {
            var copy = CachedList(fetched: clock.now)
            switch answer {
            case .success(var list):
                let before = cachedLists[node]?.list
                if list.scenes == nil { (list.scenes, list.problems) = (before?.scenes, before?.problems) }
                copy.list = list
            case .failure(let error):
                (copy.note, copy.isSilent) = ("the scenes of node \(node) are missing: \(error)", true)
            }
            state.withLock { [copy] in $0.cachedLists[node] = copy }
        }
    }

    // MARK: Merging

    private func merged(_ lists: [(node: NodeID, list: SceneList)]) -> [FoundScene] {
        let versions = Dictionary(uniqueKeysWithValues: lists.map { ($0.node, $0.list.number) })
        if let known = state.withLock({ $0.known }), known.versions == versions { return known.scenes }
        var scenes: [FoundScene] = []
        var indicesByID: [String: [Int]] = [:]
        for (node, list) in lists {
            for var scene in list.scenes ?? [] {
                if let duplicate = indicesByID[scene.id]?.first(where: { scenes[$0].isCopy(of: scene) }) {
                    if scenes[duplicate].nodes?.contains("\(node)") == false {
                        scenes[duplicate].nodes?.append("\(node)")
                    }
                    continue
                }
                scene.nodes = ["\(node)"]
                indicesByID[scene.id, default: []].append(scenes.count)
                scenes.append(scene)
            }
        }
        scenes.sort {
            ($1.acquired ?? 0, $0.id, $0.address ?? "") < ($0.acquired ?? 0, $1.id, $1.address ?? "")
        }
        state.withLock { $0.known = (versions, scenes) }
        return scenes
    }
}

extension ClusterScenes {
    /// Returns a search function that uses the nodes' disks if a request asks for that, and otherwise
    /// `services`, which is nil if this node cannot search catalogues.
    package func searching(_ services: SceneSearching?) -> SceneSearching {
        { [self] request, area, bands in
            guard request.search?.searchesNodes == true else {
                guard let services else {
                    throw CredentialsMissing(
                        "this node cannot search catalogues; submit the job to another node")
                }
                return try services(request, area, bands)
            }
            let known = all()
            do {
                let outcome = try ListedSearch(known.scenes).find(request, in: area, bands: bands)
                return SearchedRequest(outcome.request, notes: outcome.notes + known.notes)
            } catch let error as RequestError where !known.isWhole {
                throw TransientSearchError("\(error); \(known.notes.joined(separator: "; "))")
            }
        }
    }
}

extension FoundScene {
    /// Returns whether two scenes are identical apart from their location. A modified copy is not.
    fileprivate func isCopy(of other: FoundScene) -> Bool {
        var one = self
        var two = other
        one.address = nil
        one.nodes = nil
        two.address = nil
        two.nodes = nil
        return one == two
    }
}
