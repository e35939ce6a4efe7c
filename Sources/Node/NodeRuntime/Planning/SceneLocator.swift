import Cluster
import Engine
import Foundation
import Logging
import Mosaic
import Raster
import Scenes
import Threads
import Transport
import Vectors
import Wire

/// Finds out on whose disk a job's scene files lie, and how this node reads them: from its own disk where it
/// has the same file, over the sealed link where it has not (LinksAndKeys.md, Bulk links).
struct SceneLocator: Sendable {
    let own: NodeID
    let roots: SceneRoots
    /// Whether this node looks for a path on its own disk.
    let sees: @Sendable (String) -> Bool
    let peers: any PeerFiles
    /// The members that are alive.
    let members: @Sendable () -> [NodeID]
    /// Members that are away and may come back; nil when that cannot be told.
    let missing: @Sendable () -> SceneAbsentees?
    /// Where files of other nodes are read.
    let files: PeerScenes
    /// The number under which GDAL knows `files`.
    let source: UInt64
    /// Looks for scenes in catalogues, and signs their files.
    let services: ClusterServices
    /// The scenes that the nodes list.
    var lists: @Sendable () -> NodesScenes = { NodesScenes() }
    /// Returns nil when the node does not answer, as at its end.
    var cluster: @Sendable () -> ClusterOutline? = { nil }

    /// What jobs may read on this node's own disk.
    var fence: SceneFence { SceneFence(roots.roots) }

    /// For a request whose paths are all this node's.
    var ownDisk: SceneOwners {
        var owners = SceneOwners()
        (owners.fence, owners.fieldLimit) = (fence, .ofNodes)
        return owners
    }

    // MARK: Planning

    /// The request with the scenes of its search. May wait for the network.
    ///
    /// - Throws: a sentence when its clip or fields cannot be read, or nothing is found.
    func settled(_ request: MosaicRequest) throws -> SettledRequest {
        guard request.wantsSearch else { return SettledRequest(request) }
        return try request.settled(by: services.find, in: searchedArea(of: request))
    }

    /// - Throws: `RequestError` when the request's clip or fields cannot be read.
    private func searchedArea(of request: MosaicRequest) throws -> SearchedArea {
        var shapes = MosaicRequest()
        (shapes.clip, shapes.fields) = (request.clip, request.fields)
        do { return try request.searchedArea(try owners(of: shapes)) } catch {
            throw RequestError("\(error)")
        }
    }

    /// The nodes that have what a request names and this node has not. May wait for the network.
    ///
    /// - Parameter since: when this node heard of the request's job.
    /// - Throws: a sentence when no node has a file, or an address is none.
    func owners(of request: MosaicRequest, since: Instant? = nil) throws -> SceneOwners {
        var owners = ownDisk
        try request.crs.map(fence.check(system:))
        let listed = Dictionary(
            (request.found ?? []).compactMap { scene in scene.address.map { ($0, scene.nodes ?? []) } }
        ) { first, _ in first }
        var candidates: [NodeID]?
        // Asked before the others are: who is away may be back when they have answered.
        var away: SceneAbsentees?
        let (paths, shared) = (try SceneOwners.paths(of: request), SharedPaths(peers))
        shared.upcoming = paths.map(\.file)[...]
        for (address, file) in paths {
            defer { shared.upcoming = shared.upcoming.dropFirst() }
            var facts = stat()
            // What another node lists may be another file here.
            let holders = listed[address] ?? []
            let isOwn = holders.isEmpty || holders.contains("\(own)")
            if isOwn, sees(file), fence.allows(file), Waits.reading(file, { stat(file, &facts) }) == 0 {
                continue
            }
            if candidates == nil { away = missing() }
            let asked = candidates ?? members().sorted()
            let first = holders.compactMap { NodeID($0) }.filter(asked.contains)
            let owner = try owner(
                of: file, among: first + asked.filter { !first.contains($0) }, away, shared,
                listedBy: holders.compactMap { NodeID($0) }, since: since)
            owners.nodes[address] = PeerDisk(node: "\(owner)", source: source)
            // Scenes of one job mostly lie on one disk: its node is asked first for the next.
            candidates = [owner] + asked.filter { $0 != owner }
        }
        return owners
    }

    /// - Parameter holders: nodes that listed the file. Where one of them is away, no other is waited for.
    private func owner(
        of file: String, among members: [NodeID], _ away: SceneAbsentees?, _ shared: SharedPaths,
        listedBy holders: [NodeID] = [],
        since: Instant? = nil
    ) throws -> NodeID {
        if !members.isEmpty, let flaw = WireBulk.flaw(ofPath: file) {
            throw RuntimeError(
                "cannot read \(file.prefix(1000)): it is not on node \(own), and other nodes cannot be "
                    + "asked for it because \(flaw); give the file's real path")
        }
        var silent: [NodeID] = []
        for member in members {
            do {
                if try shared.has(file, member) { return member }
            } catch is BulkFailure {
                silent.append(member)
            }
        }
        let sharing = away.flatMap { before in
            missing().map { [before, $0].map { $0.sharing(file, listedBy: holders, since: since) } }
        }
        let absent = sharing.map { Set($0.flatMap(\.awaited) + silent).sorted() }
        let awaited = absent?.filter(holders.contains) ?? []
        throw SceneAbsent(
            file: file, own: own, isOutside: !fence.allows(file), others: members.count,
            mayCome: absent?.isEmpty != true, awaited: awaited.isEmpty ? absent ?? silent : awaited,
            dead: sharing?.last?.all ?? [])
    }

    /// Makes sure that nodes share a file: it lies below `scene_roots` of this node or of another one.
    ///
    /// - Throws: `UnsharedScene`, which does not tell whether there is such a file.
    func checkShared(_ file: String) throws(UnsharedScene) {
        if Waits.reading(file, { try? roots.status(file) }) != nil { return }
        let away = missing()
        do { _ = try owner(of: file, among: members().sorted(), away, SharedPaths(peers)) } catch {
            throw UnsharedScene(path: file, mayCome: (error as? SceneAbsent)?.mayCome ?? false)
        }
    }

    /// Whether planning can succeed later: a node, server or disk with scenes, or the request, is away.
    func mayPass(_ error: any Error, asking owners: SceneOwners, since began: ContinuousClock.Instant) -> Bool
    {
        switch error {
        case let absent as SceneAbsent: absent.mayCome
        case is ContentAbsent, is SearchDelay, is ScenesUnlisted: true
        case let error as RasterError where error.failure?.passes == true: true
        default:
            services.lackedCredentials(since: began)
                || files.trouble(
                    with: Set(owners.nodes.values.compactMap { NodeID($0.node) }), since: began
                )?.passes ?? false
        }
    }

    /// Makes sure that a search of the nodes sees the scenes of all that are there, or were when the job
    /// came.
    ///
    /// - Returns: nodes with scenes that have been away for longer, or whose folders others have too.
    /// - Throws: `ScenesUnlisted`.
    func checkLists(since: Instant?) throws -> [NodeID] {
        let known = lists()
        guard let missing = missing() else {
            throw ScenesUnlisted(description: "node \(own) is busy", nodes: [], listed: known.scenes.count)
        }
        let away = missing.absentees.filter { $0.engine?.sceneRoots?.isEmpty != true }
        let listed = known.scenes.map { ($0.address ?? "", $0.nodes ?? []) }
        let awaited = away.filter { node in
            let isRecent = since.flatMap { since in node.silentSince.map { $0 >= since } } == true
            return (node.isSuspect || isRecent) && !missing.isMirrored(node, listed: listed)
        }
        let notes = known.notes + awaited.map { "node \($0.id) has scenes, and is away; start it" }
        let nodes = known.pending.compactMap { NodeID($0) } + awaited.map(\.id)
        guard nodes.isEmpty else {
            throw ScenesUnlisted(
                description: notes.joined(separator: "; "), nodes: nodes, listed: known.scenes.count)
        }
        return away.map(\.id).sorted()
    }

    /// Says in the log if other nodes can read some of our scenes neither from us nor from their own disks.
    func warnOfUnshared(_ inputs: InputPlaces, logger: Logger) {
        let others = members().count
        let ours = inputs.places.filter { $0.provider == own.short && $0.readers.count < others }
        let paths = ours.flatMap(\.samples).compactMap { PeerAddress.file($0.address) }
        guard let first = paths.first(where: { (try? roots.status($0)) == nil }) else { return }
        logger.warning(
            """
            scene files such as \(first) are outside this node's scene_roots, so only nodes with the same \
            files can help with the job; add the folder to work.scene_roots
            """)
    }

    // MARK: Rendering

    /// Returns whether this node has a planned file on its own disk.
    func readsLocally(_ file: SourceFile) -> Bool {
        PeerAddress.file(file.address).map { path in
            sees(path) && fence.allows(path) && Waits.reading(path) { file.isHere }
        } ?? false
    }

    /// Returns whether it has all of some files, and false if its disk takes long to tell.
    func findsQuickly(_ files: [SourceFile]) -> Bool {
        guard HungReads.now.blocker(of: files.map(\.address)) == nil else { return false }
        let answer = Monitor<Bool?>(nil)
        Thread.detachNewThread {
            let found = files.allSatisfy(readsLocally)
            answer.change { $0 = found }
        }
        return answer.wait(atMost: .milliseconds(500)) { $0 } ?? false
    }

    /// Opens the files of a plan as this node reaches them.
    ///
    /// - Throws: `SceneError` when the plan's request has an address that is none.
    func opener(of known: JobContents.Known) throws -> any SourceOpener {
        guard known.content.plan.hasScenes else {
            throw RuntimeError("the scenes of this result were not read")
        }
        files.forgetStatuses()
        return NodeSources(
            finder: self, content: known.content,
            found: try FoundFiles(of: known.content.request, signedBy: services),
            others: known.engine.sources)
    }
}

/// A plan's files as one node reads them: from its own disk where it has the same file, else from the
/// owner's; from servers with a signature of now where they want one.
private struct NodeSources: SourceOpener {
    let finder: SceneLocator
    let content: JobContent
    let found: FoundFiles
    /// As planning found the others.
    let others: any SourceOpener

    func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        guard let owner = content.owner(of: file.address).map(NodeID.init(short:)), owner != finder.own,
            PeerAddress.file(file.address) != nil, !finder.readsLocally(file)
        else {
            guard finder.fence.allows(file.address) else {
                throw SceneAbsent(
                    file: file.address, own: finder.own, isOutside: true, others: 0, mayCome: false,
                    awaited: [])
            }
            return try finder.fence.admit(
                try found.access(to: file, insteadOf: former) ?? others.access(to: file, insteadOf: former))
        }
        return try finder.fence.admit(
            SourceAccess(file.address, by: .peer(PeerDisk(node: "\(owner)", source: finder.source))))
    }
}

/// No live node shares a file that somebody wants read who does not operate the nodes.
public struct UnsharedScene: Error, Equatable, Sendable, CustomStringConvertible {
    public let path: String
    /// A node that does not answer may have it.
    public let mayCome: Bool

    public var description: String {
        "\(path) is not below scene_roots of any node that answers; check the path, or ask the "
            + "operator to add its folder to work.scene_roots"
    }
}

/// No live node has a scene's file.
struct SceneAbsent: Error, CustomStringConvertible {
    let file: String
    /// Who looked for it.
    let own: NodeID
    /// It lies outside the roots of that node, which therefore does not tell whether there is such a file.
    let isOutside: Bool
    /// How many others were asked.
    let others: Int
    /// Whether a node that does not answer may have it.
    let mayCome: Bool
    /// These nodes.
    let awaited: [NodeID]
    /// Nodes that are away and share a folder above the file, whether they are waited for or not.
    var dead: [NodeID] = []

    /// For people: `node 1f…`, or `one of the nodes 1f…, 2e…`; nil when it is not known who is away.
    var awaitedName: String? {
        guard awaited.count > 1 else { return awaited.first.map { "node \($0)" } }
        let rest = awaited.count > 4 ? " and \(awaited.count - 4) more" : ""
        return "one of the nodes " + awaited.prefix(4).map(\.description).joined(separator: ", ") + rest
    }

    var description: String {
        if let name = awaitedName {
            return "cannot read \(file): no node that answers has it; start \(name), or check the path "
                + "and work.scene_roots"
        }
        let rest =
            others == 0
            ? "and no other node is reachable"
            : "and none of the \(others) other nodes has it below its scene_roots"
        let place = isOutside ? "it is outside the scene_roots of" : "it is not on"
        return "cannot read \(file): \(place) node \(own), \(rest); check the path, or add its folder to "
            + "work.scene_roots of the node that has it"
            + (dead.first.map { ". If that is node \($0), which is away, start it and resume the job" } ?? "")
    }
}
