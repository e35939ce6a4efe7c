/// The files of one job that this node stores, and the nodes that store them. Comparing it with the
/// membership gives what this node has to do about its replicas (Replicas.md, Keeping two replicas).
struct ReplicaSet: Equatable, Sendable {
    /// The number of replicas that there should be, each in a folder of its own.
    static let wanted = 2

    enum Kind: Equatable, Sendable {
        /// Outputs of this size that the coordinator has assembled. The job ends once they have a replica.
        case unpublished(bytes: Int)
        /// The outputs of an ended run, with its request and plan.
        case outputs
        /// The request and plan of a run that ended without outputs.
        case contents
        /// The outputs of a sheet or partition that another one has replaced.
        case superseded
    }

    enum Verdict: Equatable, Sendable {
        /// All is well, or another node acts.
        case keep
        /// This node has to ask another one to store a replica.
        case copy
        /// This node deletes its replica once two of these nodes have confirmed theirs.
        case trim(confirmers: [NodeID])
        /// The files stay where they are, and are no longer copied.
        case forget
    }

    let job: JobID
    /// The digest that identifies the files (`RunFiles.name`).
    let name: Digest
    let kind: Kind
    /// The nodes that are known to store the files, sorted. This node may not be listed.
    let nodes: [NodeID]
    /// The nodes to ask first for a new replica.
    var preferred: [NodeID] = []

    /// Whether a running job waits for the replica.
    var isUrgent: Bool { bytes != nil }

    /// The size of the files, if it is known.
    var bytes: Int? { if case .unpublished(let bytes) = kind { bytes } else { nil } }

    func verdict(_ view: PeerView) -> Verdict {
        // A draining node hands superseded files over too, because its view of what replaces them may be old.
        let isCopied = kind != .superseded || view.localPeer.isDraining
        let lasting = countedReplicas(view)
        guard Set(lasting.map(folder)).count >= Self.wanted, !lacksOpenNode(lasting, view) else {
            guard isCopied else { return .forget }
            return copyRequester(view) == view.me ? .copy : .keep
        }
        let local = view.localPeer
        guard kind == .outputs || kind == .superseded, !local.isDraining, local.state(of: .mosaics).keepsData
        else { return .keep }
        // The others do not count on a replica that is not listed, or is on a guest, so it gives way to all.
        let isCountedOn = lasting.contains { $0.folderID == local.folderID }
        let able = lasting.filter {
            view.isAlive($0.id) && view.isConnected($0.id) && (!isCountedOn || rank($0) < rank(local))
        }
        // One of the two replicas that stay has to be on an open node.
        let confirmers =
            able.filter { !view.isBehindFirewall($0) } + able.filter(view.isBehindFirewall).prefix(1)
        return Set(confirmers.map(folder)).count >= Self.wanted
            ? .trim(confirmers: confirmers.map(\.id)) : .keep
    }

    /// Returns the nodes that could store a further replica, the best first.
    func candidates(_ view: PeerView) -> [NodeID] {
        let lasting = countedReplicas(view)
        let usedFolders = Set(lasting.map(folder))
        let neighbours = view.neighbours
        let needsOpenNode = !lasting.isEmpty && lasting.allSatisfy(view.isBehindFirewall)
        func order(_ peer: Peer) -> (Int, Int, Int, Int, Int, Int) {
            (
                usedFolders.contains(folder(peer)) ? 1 : 0, peer.freeBytes < bytes ?? 0 ? 1 : 0,
                needsOpenNode && view.isBehindFirewall(peer) ? 1 : 0, view.isSlow(peer.id) ? 1 : 0,
                preferred.firstIndex(of: peer.id) ?? .max,
                peer.freeBytes < Self.lowSpace
                    ? .max : view.linkRates.rank(of: peer.id, neighbours: neighbours)
            )
        }
        // A second node of a shared folder adds no replica, but can serve the files while the first is away.
        return view.ranked(for: job).filter {
            $0.canCoordinateAndStore && !nodes.contains($0.id)
                && (lasting.count < Self.wanted || !usedFolders.contains(folder($0)))
                && (usedFolders.count < Self.wanted || !needsOpenNode || isOpen($0, view))
        }.map { (id: $0.id, order: order($0)) }.sorted { $0.order < $1.order }.map(\.id)
    }

    /// Returns the nodes whose replicas count. A draining node needs their promises, and thus a connection.
    private func countedReplicas(_ view: PeerView) -> [Peer] {
        view.lastingReplicas(among: nodes).filter { !view.localPeer.isDraining || view.isConnected($0.id) }
    }

    /// Returns whether all replicas are behind firewalls, although an open node could store one.
    private func lacksOpenNode(_ lasting: [Peer], _ view: PeerView) -> Bool {
        lasting.allSatisfy(view.isBehindFirewall)
            && view.others.contains { $0.canCoordinateAndStore && isOpen($0, view) }
    }

    /// Returns whether a node would keep a third replica for being open. Release 0.7.0 knows only dial-only
    /// nodes, and would otherwise trim it again and again.
    private func isOpen(_ peer: Peer, _ view: PeerView) -> Bool {
        !view.isBehindFirewall(peer) && (peer.protocolNumber >= 8 || view.localPeer.isDialOnly)
    }

    /// A node with fewer free bytes is asked after the others.
    private static let lowSpace = 1 << 30

    /// Returns the one node that asks for a new replica, or nil if no node can supply the files. A node whose
    /// replica is about to go comes first. All releases must choose alike.
    private func copyRequester(_ view: PeerView) -> NodeID? {
        if isUrgent { return view.me }
        let present = nodes.filter(view.isAliveOrSuspect).compactMap { view[$0] }
        guard kind == .contents || present.contains(where: { $0.state(of: .mosaics) != .missing }) else {
            return nil
        }
        return
            (present.first(where: \.isDraining) ?? present.first { !$0.hasLastingReplicas } ?? present.first)?
            .id
    }

    /// Requests and plans are in the journal, which nodes never share.
    private func folder(_ peer: Peer) -> UInt64 { kind == .contents ? peer.id.short : peer.folderID }

    /// Orders the folders that store the files. The order does not depend on any node's view of the members.
    private func rank(_ peer: Peer) -> UInt64 {
        scrambled(job.high ^ scrambled(job.low ^ scrambled(peer.folderID)))
    }
}

extension Peer {
    /// Whether replicas on the node count: it is expected to stay, and its folder of mosaics is sound.
    var hasLastingReplicas: Bool { !isTransient && state(of: .mosaics).keepsData }
}

extension PeerView {
    /// Returns the nodes whose replicas count.
    func lastingReplicas(among nodes: [NodeID]) -> [Peer] {
        nodes.filter(isAliveOrSuspect).compactMap { self[$0] }.filter(\.hasLastingReplicas)
    }

    /// Returns whether a node is alive or suspect, and its folder of mosaics is sound.
    func hasSoundReplicas(_ id: NodeID) -> Bool {
        isAliveOrSuspect(id) && self[id]?.state(of: .mosaics).keepsData == true
    }

    /// Returns the nodes from which files can be read. Failing and hung disks are a last resort.
    public func readableReplicas(among nodes: [NodeID]) -> [NodeID] {
        let sound = nodes.filter(hasSoundReplicas)
        return sound.isEmpty
            ? nodes.filter { isAliveOrSuspect($0) && self[$0]?.state(of: .mosaics) != .missing } : sound
    }
}
