import Basics
package import Cluster
package import Engine
package import Files
package import Formats
import Foundation
import Logging
package import NodeScenes
import NodeState
import Plans
import Products
package import Requests
package import Scenes
package import Threads
package import Transfers
package import Transport
import Vectors
import Wire

/// Finds the nodes that provide a job's scene files. This node reads a file from its own disk if it has an
/// identical one, and otherwise over an encrypted link (LinksAndKeys.md, Bulk links).
package struct SceneLocator: Sendable {
    package let localID: NodeID
    let roots: SceneRoots
    /// Whether this node looks for a path on its own disk.
    let sees: @Sendable (String) -> Bool
    let peers: any PeerFiles
    /// The members that are alive.
    package let members: @Sendable () -> [NodeID]
    /// Returns the offline members that may come back, or nil if they are unknown.
    let missing: @Sendable () -> OfflineProviders?
    /// Reads files from other nodes.
    package let files: PeerScenes
    /// The handle under which `files` is registered with GDAL.
    package let source: UInt64
    /// Looks for scenes in catalogues, and signs their files.
    package let services: ClusterServices
    package let clock: NodeClock
    /// The scenes that the nodes list.
    var lists: @Sendable () -> NodesScenes
    /// Returns a summary of the members, or nil if the protocol does not respond, as during shutdown.
    package let cluster: @Sendable () -> ClusterOutline?
    /// Records the downloads of the jobs that this node has planned.
    let downloads: DownloadDirectory

    package init(
        localID: NodeID, roots: SceneRoots, sees: @escaping @Sendable (String) -> Bool, peers: any PeerFiles,
        members: @escaping @Sendable () -> [NodeID], missing: @escaping @Sendable () -> OfflineProviders?,
        files: PeerScenes, source: UInt64, services: ClusterServices, clock: NodeClock,
        lists: @escaping @Sendable () -> NodesScenes = { NodesScenes() },
        cluster: @escaping @Sendable () -> ClusterOutline? = { nil }
    ) {
        self.localID = localID
        self.roots = roots
        self.sees = sees
        self.peers = peers
        self.members = members
        self.missing = missing
        self.files = files
        self.source = source
        self.services = services
        self.clock = clock
        self.lists = lists
        self.cluster = cluster
        downloads = DownloadDirectory(on: localID, clock: clock, cluster: cluster)
    }

    /// Restricts which local paths jobs may read.
    package var allowedPaths: SceneFence { SceneFence(roots.roots) }

    /// The file providers for a request whose paths are all local.
    package var localProviders: SceneProviders {
        var providers = SceneProviders()
        providers.fence = allowedPaths
        providers.fieldLimit = .nodeLimit
        return providers
    }

    // MARK: Planning

    /// The request with the scenes of its search. May wait for the network.
    ///
    /// - Throws: an error when its clip or fields cannot be read, or nothing is found.
    package func resolveSearch(_ request: MosaicRequest) throws -> SearchedRequest {
        guard request.hasPendingSearch else { return SearchedRequest(request) }
        return try request.searched(by: services.find, in: searchedArea(of: request))
    }

    /// Resolves the search as `resolveSearch` does. If it finds too many scenes for one plan, the request
    /// gets those of a survey's sample.
    package func resolveOrSurvey(_ request: MosaicRequest) throws -> (SearchedRequest, SheetSurvey?) {
        do { return (try resolveSearch(request), nil) } catch let excess as TooManyScenes {
            let survey = try SheetSurvey(
                request, excess, providers: fileProviders(of: request), now: clock.unixTime,
                find: services.find)
            return (SearchedRequest(survey.request), survey)
        }
    }

    /// - Throws: `RequestError` when the request's clip or fields cannot be read.
    private func searchedArea(of request: MosaicRequest) throws -> SearchedArea {
        var shapes = MosaicRequest()
        shapes.clip = request.clip
        shapes.fields = request.fields
        do { return try request.searchedArea(try fileProviders(of: shapes)) } catch {
            throw RequestError("\(error)")
        }
    }

    /// Finds a provider for each file of a request that is not local. May wait for the network.
    ///
    /// - Parameter since: when this node heard of the request's job.
    /// - Throws: an error when no node has a file, or an address is invalid.
    package func fileProviders(of request: MosaicRequest, since: Instant? = nil) throws -> SceneProviders {
        var providers = localProviders
        try request.crs.map(allowedPaths.check(system:))
        let listed = Dictionary(
            (request.found ?? []).compactMap { scene in scene.address.map { ($0, scene.nodes ?? []) } }
        ) { first, _ in first }
        var candidates: [NodeID]?
        // Offline nodes are noted before the queries, because they may return in the meantime.
        var offline: OfflineProviders?
        let paths = try SceneProviders.paths(of: request)
        let shared = SharedPaths(peers)
        shared.upcoming = paths.map(\.file)[...]
        func locate(_ file: String, for address: String) throws {
            var info = stat()
            // A path that another node lists may be a different file on this node.
            let listingNodes = listed[address] ?? []
            let mayBeLocal = listingNodes.isEmpty || listingNodes.contains("\(localID)")
            if mayBeLocal, sees(file), allowedPaths.allows(file),
                Waits.reading(file, { stat(file, &info) }) == 0
            {
                return
            }
            if candidates == nil { offline = missing() }
            let asked = candidates ?? members().sorted()
            let first = listingNodes.compactMap { NodeID($0) }.filter(asked.contains)
            let provider = try provider(
                of: file, among: first + asked.filter { !first.contains($0) }, offline, shared,
                listedBy: listingNodes.compactMap { NodeID($0) }, since: since)
            providers.nodes[address] = PeerDisk(node: "\(provider)", source: source)
            // A job's scenes are usually on one disk, so this provider is asked first for the next file.
            candidates = [provider] + asked.filter { $0 != provider }
        }
        for (address, file) in paths {
            defer { shared.upcoming = shared.upcoming.dropFirst() }
            do { try locate(file, for: address) } catch let absent as SceneAbsent {
                // The layer FOLDER/OUTPUT is on the node that has the result. Else the first error holds.
                let item = SourceAddress.join(SourceAddress.folder(of: file), "mosaic.json")
                guard request.rasterPaths.contains(address), SourceAddress.mayNameOutput(file),
                    (try? locate(item, for: address)) != nil
                else { throw absent }
            }
        }
        return providers
    }

    /// Returns the first member that has the file.
    ///
    /// - Parameter providers: the nodes that listed it. If one is offline, the job waits only for that node.
    private func provider(
        of file: String, among members: [NodeID], _ offline: OfflineProviders?, _ shared: SharedPaths,
        listedBy providers: [NodeID] = [],
        since: Instant? = nil
    ) throws -> NodeID {
        if !members.isEmpty, let flaw = WireBulk.flaw(ofPath: file) {
            throw RuntimeError(
                "cannot read \(file.prefix(1000)): it is not on node \(localID), and other nodes cannot be "
                    + "asked for it because \(flaw); give the file's real path")
        }
        var unreachable: [NodeID] = []
        for member in members {
            do {
                if try shared.has(file, member) { return member }
            } catch is BulkFailure {
                unreachable.append(member)
            }
        }
        let sharing = offline.flatMap { before in
            missing().map { [before, $0].map { $0.sharing(file, listedBy: providers, since: since) } }
        }
        let absent = sharing.map { Set($0.flatMap(\.awaited) + unreachable).sorted() }
        let awaited = absent?.filter(providers.contains) ?? []
        throw SceneAbsent(
            file: file, localID: localID, isOutside: !allowedPaths.allows(file), others: members.count,
            mayBecomeAvailable: absent?.isEmpty != true,
            awaited: awaited.isEmpty ? absent ?? unreachable : awaited,
            dead: sharing?.last?.all ?? [])
    }

    /// Makes sure that nodes share a file: it is below `scene_roots` of this node or of another one.
    ///
    /// - Throws: `UnsharedScene`, which does not tell whether there is such a file.
    package func checkShared(_ file: String) throws(UnsharedScene) {
        if Waits.reading(file, { try? roots.status(file) }) != nil { return }
        let offline = missing()
        do { _ = try provider(of: file, among: members().sorted(), offline, SharedPaths(peers)) } catch {
            throw UnsharedScene(
                path: file, mayBecomeAvailable: (error as? SceneAbsent)?.mayBecomeAvailable ?? false)
        }
    }

    /// Returns whether a planning error is transient, as when a node, server or disk with the scenes or the
    /// request is unreachable.
    func isTransient(
        _ error: any Error, asking providers: SceneProviders, since began: NodeClock.Instant
    ) -> Bool {
        switch error {
        case let absent as SceneAbsent: absent.mayBecomeAvailable
        case is ContentAbsent, is TransientSearchError, is ScenesUnlisted: true
        case let error as RasterError where error.failure?.isTransient == true: true
        default:
            services.lackedCredentials(since: began)
                || files.recentFailure(
                    with: Set(providers.nodes.values.compactMap { NodeID($0.node) }), since: began
                )?.isTransient ?? false
        }
    }

    /// Verifies that a search covers all nodes that are online, or were when the job arrived.
    /// Planning waits for nodes that are still scanning, and warns about the offline nodes that it skips.
    ///
    /// - Returns: the offline nodes that the search skips, because they were offline before the job arrived
    ///   or because other nodes have the same folders.
    /// - Throws: `ScenesUnlisted`.
    func checkLists(since: Instant?) throws -> [NodeID] {
        let known = lists()
        guard let missing = missing() else {
            throw ScenesUnlisted(
                description: "node \(localID) is busy", nodes: [], listed: known.scenes.count)
        }
        let offline = missing.absentees.filter { $0.engine?.sceneRoots?.isEmpty != true }
        let listed = known.scenes.map { ($0.address ?? "", $0.nodes ?? []) }
        let awaited = offline.filter { node in
            let isRecent = since.flatMap { since in node.silentSince.map { $0 >= since } } == true
            return (node.isSuspect || isRecent) && !missing.isMirrored(node, listed: listed)
        }
        let notes = known.notes + awaited.map { "node \($0.id) has scenes, but is offline; start it" }
        let nodes = known.pending.compactMap { NodeID($0) } + awaited.map(\.id)
        guard nodes.isEmpty else {
            throw ScenesUnlisted(
                description: notes.joined(separator: "; "), nodes: nodes, listed: known.scenes.count)
        }
        return offline.map(\.id).sorted()
    }

    /// Says whose scenes a search of the nodes would miss now, for callers that cannot wait for them.
    package func gapsInLists() -> [String] {
        do {
            return try checkLists(since: nil).map { "node \($0) is offline" }
        } catch { return ["\(error)"] }
    }

    /// Returns a path of a request that is on this node's disk, but that other members cannot read from it.
    package func unsharedPath(of request: MosaicRequest) throws -> String? {
        guard !members().isEmpty else { return nil }
        return try SceneProviders.paths(of: request).map(\.file).first { file in
            HungReads.now.blocker(of: [file]) == nil && sees(file) && allowedPaths.allows(file)
                && Waits.reading(file) { access(file, F_OK) == 0 && (try? roots.status(file)) == nil }
        }
    }

    /// Logs a warning if other nodes can read some local scenes neither from this node nor from their disks.
    func warnOfUnshared(_ inputs: InputLocality, logger: Logger) {
        let others = members().count
        let ours = inputs.groups.filter { $0.provider == localID.short && $0.readers.count < others }
        let paths = ours.flatMap(\.samples).compactMap { Location(fileOf: $0.address).localFile }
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
        Location(fileOf: file.address).localFile.map { path in
            sees(path) && allowedPaths.allows(path) && Waits.reading(path) { file.isAvailableLocally }
        } ?? false
    }

    /// Returns whether all the files are local, or false if the disk is slow to respond.
    func findsQuickly(_ files: [SourceFile]) -> Bool {
        guard HungReads.now.blocker(of: files.map(\.address)) == nil else { return false }
        let answer = Monitor<Bool?>(nil)
        Thread.detachNewThread {
            let found = files.allSatisfy(readsLocally)
            answer.change { $0 = found }
        }
        return clock.wait(on: answer, atMost: .milliseconds(500)) { $0 } ?? false
    }

    /// Opens the files of a plan as this node reaches them.
    ///
    /// - Parameter sharesDownloads: whether to fetch from other nodes what they have downloaded for the job.
    /// - Throws: `SceneError` when the plan's request has an invalid path or URL.
    package func opener(of known: JobContents.LoadedPlan, sharesDownloads: Bool = false) throws
        -> any SourceOpener
    {
        guard known.content.plan.hasScenes || known.content.plan.readsSheets else {
            throw RuntimeError("the scenes of this result were not read")
        }
        files.forgetStatuses()
        let exchange = (sharesDownloads ? known.content.downloadSharing : nil).map {
            DownloadExchange($0, localDirectory: downloads, peers: peers, members: members, clock: clock)
        }
        return NodeSources(
            locator: self, content: known.content,
            found: try FoundFiles(of: known.content.request, signedBy: services),
            others: known.renderPlan.sources, exchange: exchange)
    }
}

/// Opens a plan's files: locally if this node has an identical file, otherwise from the provider, or from a
/// server with a fresh signature if one is required.
private struct NodeSources: SourceOpener {
    let locator: SceneLocator
    let content: JobContent
    let found: FoundFiles
    /// Opens the remaining files in the way that planning did.
    let others: any SourceOpener
    let exchange: DownloadExchange?

    func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        guard let provider = content.provider(of: file.address).map(NodeID.init(short:)),
            provider != locator.localID,
            Location(fileOf: file.address).localFile != nil, !locator.readsLocally(file)
        else {
            guard locator.allowedPaths.allows(file.address) else {
                throw SceneAbsent(
                    file: file.address, localID: locator.localID, isOutside: true, others: 0,
                    mayBecomeAvailable: false,
                    awaited: [])
            }
            if let exchange { SharedDownloads.share(ServerFile.container(file.address), with: exchange) }
            return try locator.allowedPaths.admit(
                try found.access(to: file, insteadOf: former) ?? others.access(to: file, insteadOf: former))
        }
        return try locator.allowedPaths.admit(
            SourceAccess(file.address, by: .peer(PeerDisk(node: "\(provider)", source: locator.source))))
    }
}

/// An error which says that no live node shares a file requested by a user who is not an operator.
public struct UnsharedScene: Error, Equatable, Sendable, CustomStringConvertible {
    public let path: String
    /// Whether an unresponsive node may have the file.
    public let mayBecomeAvailable: Bool

    public var description: String {
        "\(path) is not below the scene_roots of any reachable node; check the path, or ask the operator "
            + "to add its folder to work.scene_roots"
    }
}

/// No live node has a scene's file.
struct SceneAbsent: Error, CustomStringConvertible {
    let file: String
    /// The node that looked for the file.
    let localID: NodeID
    /// Whether the path is outside that node's scene roots, so that its existence is not disclosed.
    let isOutside: Bool
    /// How many others were asked.
    let others: Int
    /// Whether a node that does not answer may have it.
    let mayBecomeAvailable: Bool
    /// The unresponsive nodes that may have the file.
    let awaited: [NodeID]
    /// Nodes that are away and share a folder above the file, whether they are waited for or not.
    var dead: [NodeID] = []

    /// The awaited nodes, if any, for messages: `node 1f…` or `one of the nodes 1f…, 2e…`.
    var awaitedName: String? {
        guard awaited.count > 1 else { return awaited.first.map { "node \($0)" } }
        let rest = awaited.count > 4 ? " and \(awaited.count - 4) more" : ""
        return "one of the nodes " + awaited.prefix(4).map(\.description).joined(separator: ", ") + rest
    }

    var description: String {
        if let name = awaitedName {
            return
                "cannot read \(file): no reachable node has it; start \(name), or check the path and "
                + "work.scene_roots"
        }
        let rest =
            others == 0
            ? "and no other node is reachable"
            : "and none of the \(others) other nodes has it below its scene_roots"
        let absence = isOutside ? "it is outside the scene_roots of" : "it is not on"
        return
            "cannot read \(file): \(absence) node \(localID), \(rest); check the path, or add its folder to "
            + "work.scene_roots of the node that has it"
            + (dead.first.map {
                ". Node \($0) is offline; if it has the file, start that node and resume the job"
            }
                ?? "")
    }
}
