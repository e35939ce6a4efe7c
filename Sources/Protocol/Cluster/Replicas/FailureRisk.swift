/// Works out what the cluster would lose with each node (Replicas.md, Losing a node). Only live nodes count
/// as a fallback, because a suspected node may be dead already.
public struct FailureRisk: Sendable {
    /// What depends on one node.
    public struct Dependants: Equatable, Sendable {
        /// The running jobs that the node coordinates.
        public var coordinated: [JobHeader] = []
        /// The number of running jobs whose record it stores.
        public var recordReplicas = 0
        /// The number of finished results for which it is listed.
        public var resultReplicas = 0
        /// The number of running jobs that cannot end without it.
        public var jobsAtRisk = 0
        /// The number of finished results that no other live node has on a sound disk.
        public var resultsAtRisk = 0
        /// The number of finished results for which it is listed, and which no node can serve.
        public var offlineResults = 0
    }

    /// The live nodes, sorted by id.
    public let alive: [Peer]
    /// The numbers of finished results with no, one and more replicas in sound folders of live nodes.
    public private(set) var resultsByReplicaCount = [0, 0, 0]
    /// The number of finished results that no live node can serve.
    public private(set) var offlineResults = 0
    /// The number of finished results that are stored once, in a folder that several live nodes share.
    public private(set) var resultsInSharedFolder = 0
    /// The number of running jobs that may depend on nodes that their headers do not name.
    public private(set) var unknownJobs = 0
    /// The number of running jobs that the live nodes cannot finish.
    public private(set) var stuckJobs = 0
    private var byNode: [NodeID: Dependants] = [:]

    /// - Parameter results: the number of finished results by the nodes that are listed for them.
    init(running: [JobHeader], results: [[NodeID]: Int], view: PeerView, fault: DeliberateFault? = nil) {
        alive = view.peers.filter { view.isAlive($0.id) }
        for (nodes, count) in results {
            let live = nodes.filter(view.isAlive).compactMap { view[$0] }
            let sound = live.filter { $0.state(of: .mosaics).keepsData || fault.isInjected.badDisksCount }
            add(
                results: count, on: nodes, sound: sound,
                readable: live.filter { $0.state(of: .mosaics) != .missing })
        }
        let ids = Set(running.map(\.id))
        for job in running where job.origin?.kind != .partition {
            // The requirements of a job in sheets include those of its sheets.
            let isCovered = job.origin.map { ids.contains($0.parent) } ?? false
            add(job, withRequirements: !isCovered && !fault.isInjected.requirementsIgnored)
        }
    }

    /// Returns what depends on a node.
    public subscript(node: NodeID) -> Dependants { byNode[node] ?? Dependants() }

    /// The live nodes without which a job or a result is lost.
    public var needed: [NodeID] {
        alive.map(\.id).filter { self[$0].jobsAtRisk + self[$0].resultsAtRisk > 0 }
    }

    /// Whether any one node may fail now.
    public var canLoseNode: Bool {
        alive.count { !$0.isGuest } > 1 && needed.isEmpty && unknownJobs + stuckJobs == 0
    }

    private mutating func add(results count: Int, on nodes: [NodeID], sound: [Peer], readable: [Peer]) {
        let folders = Set(sound.map(\.folderID)).count
        resultsByReplicaCount[min(ReplicaSet.wanted, folders)] += count
        if sound.count > 1, folders == 1 { resultsInSharedFolder += count }
        let isOffline = sound.isEmpty && readable.isEmpty
        if isOffline { offlineResults += count }
        for node in nodes {
            byNode[node, default: Dependants()].resultReplicas += count
            if isOffline { byNode[node]?.offlineResults += count }
        }
        guard sound.count < ReplicaSet.wanted else { return }
        for peer in sound.isEmpty ? readable : sound { byNode[peer.id]?.resultsAtRisk += count }
    }

    private mutating func add(_ job: JobHeader, withRequirements: Bool) {
        let replicas = job.termState.recordReplicas
        byNode[job.term.node, default: Dependants()].coordinated.append(job)
        for node in replicas { byNode[node, default: Dependants()].recordReplicas += 1 }
        // The job needs at least one node of each of these groups.
        var groups = [
            alive.filter {
                ($0.id == job.term.node || replicas.contains($0.id)) && $0.state(of: .journal).keepsData
            }
        ]
        let engine = job.termState.fingerprint
        var able = alive.filter { $0.hasRoom && (engine == nil || $0.fingerprint == engine) }
        if withRequirements, let requirements = job.termState.requirements {
            able = able.filter(requirements.areMet)
            groups += requirements.readers.map { readers in alive.filter { readers.contains($0.id) } }
            if requirements.readers.count == JobRequirements.maxGroups, requirements.readers.last?.count == 1
            {
                unknownJobs += 1
            }
        } else if withRequirements {
            unknownJobs += 1
        }
        // Guests neither coordinate nor assemble while a regular node is alive.
        groups.append(able.filter { !$0.isRenderOnlyGuest })
        if groups.contains(where: \.isEmpty) { stuckJobs += 1 }
        for node in Set(groups.filter { $0.count == 1 }.map(\.[0].id)) {
            byNode[node, default: Dependants()].jobsAtRisk += 1
        }
    }
}

extension Node {
    /// What the cluster would lose with each node, as this node sees it now.
    public var failureRisk: FailureRisk {
        let view = membership.view
        return FailureRisk(
            running: jobs?.runningJobs ?? [], results: jobs?.jobTable.resultsByReplicaNodes(in: view) ?? [:],
            view: view, fault: membership.configuration.fault)
    }
}

extension JobRequirements {
    init(of plan: JobPlan) {
        let readers: [[NodeID]] = plan.inputs.map { Array($0.readers.sorted().prefix(Self.maxReaders)) }
        let groups = Set(readers).sorted {
            $0.count == $1.count ? $0.lexicographicallyPrecedes($1) : $0.count < $1.count
        }
        self.init(
            memory: max(plan.largestMemory, plan.assemblyMemory, plan.sheetNeed.memory), python: plan.python,
            readers: Array(groups.prefix(Self.maxGroups)))
    }
}
