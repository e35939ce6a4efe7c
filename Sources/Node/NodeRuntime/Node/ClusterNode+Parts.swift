public import API
public import Cluster
import NodeDisk
public import NodeState
import NodeWork
public import Requests
import Synchronization
public import Threads

/// Exposes the node's operations to the web server and the commands, grouped into one type per topic.
extension ClusterNode {
    /// The source of all time in the node and its web server.
    public var clock: NodeClock { setup.clock }

    /// Sends queries to this node and its peers.
    public var peerQueries: PeerQuestions {
        PeerQuestions(
            id: id, peers: resources.peers, queryHandler: queryHandler, threads: threads.questions,
            clock: clock)
    }

    /// Lists and changes the cluster's keys and tokens.
    public var keys: ClusterKeys {
        ClusterKeys(
            loop: loop, waiters: waiters, requests: keyRequests, confirmations: confirmations,
            logger: setup.logger)
    }

    /// Confirms that changes are on the disks of the nodes.
    public var confirmations: ChangeConfirmations {
        ChangeConfirmations(loop: loop, resources: resources, peerQueries: peerQueries)
    }

    /// The copies of outputs in object storage.
    public var copies: StorageCopies {
        StorageCopies(id: id, uploader: queryHandler.copies, peerQueries: peerQueries, clock: clock)
    }

    /// Renders tasks again, and compares them.
    public var verifier: TaskVerifier { TaskVerifier(node: self) }

    /// Checks and repairs the replicas of outputs.
    public var checker: ReplicaChecker { ReplicaChecker(node: self) }

    /// Lists scenes and estimates a job before it is submitted.
    public var previews: JobPreviews { JobPreviews(node: self) }

    /// Reads map tiles, pixel values and time series from mosaics.
    public var pixels: PixelQueries { PixelQueries(node: self) }

    /// Lists the members of the cluster.
    public var cluster: ClusterMembers {
        ClusterMembers(
            loop: loop, links: network.links, queryHandler: queryHandler, peerQueries: peerQueries,
            log: nodeLog)
    }

    /// Drains nodes and removes them from the cluster.
    public var drains: NodeDrains {
        NodeDrains(id: id, loop: loop, peers: resources.peers, confirmations: confirmations)
    }

    /// Collects the node's metrics.
    public var meter: NodeMeter { NodeMeter(node: self) }

    /// Progress and history of jobs.
    public var monitor: JobMonitor {
        JobMonitor(id: id, loop: loop, queryHandler: queryHandler, peerQueries: peerQueries)
    }

    /// Reads the task grids and field polygons of jobs from their plans.
    public var plans: JobPlans {
        JobPlans(id: id, contents: shell.contents, caches: caches, peerQueries: peerQueries)
    }

    /// The sheets of mosaics.
    public var sheets: JobSheets { JobSheets(id: id, loop: loop, plans: plans) }

    /// The files of finished jobs.
    public var files: JobOutputs {
        JobOutputs(
            id: id, loop: loop, resources: resources, caches: caches, scrubber: scrubber,
            peerQueries: peerQueries)
    }

    /// Finished jobs as the inputs of others.
    public var results: JobResults { JobResults(directory: directory, outputs: files, sheets: sheets) }

    /// The names of results, and their schedules.
    public var names: ResultNames {
        ResultNames(runner: schedules, submitter: submitter, confirmations: confirmations)
    }

    /// Times and sizes of jobs.
    public var facts: JobFacts {
        JobFacts(
            loop: loop, outputSizes: caches.sizes, startTimes: startTimes, monitor: monitor, sheets: sheets,
            peerQueries: peerQueries)
    }

    /// The operations of a node that a command embeds.
    public var singleJob: SingleJobNode {
        SingleJobNode(loop: loop, contents: shell.contents, tally: tally, clock: clock)
    }

    /// The node's extension, if it has one.
    package var nodeExtension: (any NodeExtension)? { queryHandler.nodeExtension }

    var resources: NodeResources { shell.resources }

    /// The free space on the disk of the outputs.
    var freeBytes: Int { setup.free(setup.outputs) }

    var inventory: DiskInventory { DiskInventory(outputs: resources.outputs, shell: shell, loop: loop) }

    var credentialHosts: CredentialHostList {
        CredentialHostList(loop: loop, confirmations: confirmations, logger: setup.logger)
    }

    var instructions: InstructionHandler {
        InstructionHandler(
            drains: drains, scrubber: scrubber, computedTasks: computedTasks, recomputations: recomputations,
            logger: setup.logger)
    }

    var submitter: JobSubmitter {
        JobSubmitter(
            resources: resources, loop: loop, waiters: waiters, records: shell.records,
            histories: shell.histories, peerQueries: peerQueries, results: results, plans: plans)
    }

    private var commands: JobCommands {
        JobCommands(
            resources: resources, loop: loop, waiters: waiters, histories: shell.histories,
            eraser: shell.eraser, facts: facts, copies: copies, sheets: sheets)
    }
}

extension ClusterNode {
    /// Whether the node has tried to contact every seed node and is not being drained.
    public var isReady: Bool { lifecycle.isReady }

    /// Waits until the node's process should exit, and returns the reason.
    public func departure() async -> Departure { await waiters.departure() }

    /// Tells other nodes whether this node answers requests of the data share.
    ///
    /// - Parameter state: the state of the share's database, if the node is not serving it.
    public func serveShare(_ isServing: Bool, _ state: ShareState? = nil) {
        endpoints.share.withLock { $0 = isServing }
        endpoints.shareState.withLock { $0 = state }
    }

    /// Tells the others where this node's web API listens.
    public func serveWeb(at host: String, port: Int, isEncrypted: Bool = false) {
        endpoints.web.withLock {
            $0.listener = (host, port)
            $0.isEncrypted = isEncrypted
        }
    }

    /// When the TLS certificate of the HTTP API expires, in seconds since 1970.
    public var certificateExpiry: Int? {
        get { endpoints.certificateExpiry.withLock { $0 } }
        set { endpoints.certificateExpiry.withLock { $0 = newValue } }
    }

    /// Whether one of the node's disks does not answer.
    public var hasHungDisk: Bool {
        DiskFolder.allCases.contains { resources.disks.disks[$0] == .hung }
    }
}

/// Any node serves every job.
extension ClusterNode: JobService {
    /// The `host:port` of the HTTP API, or nil if it is not available.
    public var webAddress: String? { endpoints.web.withLock { $0.address } }

    /// The URL of the HTTP API for browsers.
    public var webURL: String? { endpoints.web.withLock { $0.url } }

    /// Submits a job, and returns once its record is stored on enough nodes.
    public func submit(
        _ request: MosaicRequest, id: JobID? = nil, reading scenes: ReadableScenes = .all
    ) async throws(SubmitError) -> (id: JobID, copies: Int) {
        try await submit(request, id: id, reading: scenes, near: nil)
    }

    /// Submits a job, and uses `town` in the default title if the request has no title.
    public func submit(
        _ request: MosaicRequest, id: JobID?, reading scenes: ReadableScenes = .all, near town: String?
    ) async throws(SubmitError) -> (id: JobID, copies: Int) {
        try await submitter.submit(request, id: id, reading: scenes, near: town)
    }

    /// Every job that the cluster knows, by id.
    public func jobs() async -> [JobView] { await jobs(matching: JobQuery()).jobs }

    /// Returns the matching jobs by id, and their count before the limit. Sheets are not listed separately.
    public func jobs(matching query: JobQuery) async -> (jobs: [JobView], matched: Int) {
        await directory.jobs(matching: query)
    }

    /// One job, or nil if this node has not heard of it, or it was deleted.
    public func job(_ id: JobID) async -> JobView? { await directory.job(id) }

    /// Waits until a job ends, and returns it. A deleted job counts as cancelled.
    public func end(of id: JobID) async throws -> JobView { try await directory.end(of: id) }

    /// Waits until a job is running, which may require someone to submit or resume it.
    ///
    /// - Throws: `CancellationError`.
    public func start(of id: JobID) async throws -> JobView { try await directory.start(of: id) }

    /// Cancels or resumes the run of a job that this node knows.
    ///
    /// - Returns: the answer of the coordinator, or nil if none came within 35 s.
    public func request(_ kind: UserRequest, _ job: JobView) async -> UserAnswer? {
        await commands.request(kind, job)
    }

    /// Deletes a job and all its data in the whole cluster. Offline nodes delete theirs when they return.
    ///
    /// - Parameter forced: whether to cancel and delete a running job.
    /// - Throws: `RuntimeError` when it runs, or the node does not answer.
    public func delete(_ job: JobView, forced: Bool) async throws -> DeletionReport {
        try await commands.delete(job, forced: forced)
    }

    /// Returns the events of a job that follow the event `id`.
    public func events(of job: JobView, after id: LiveEventID) async throws -> LiveEvents? {
        try await monitor.events(of: job, after: id)
    }

    /// Lists the outputs of a finished job, whichever nodes store them.
    public func outputs(of job: JobView) async throws -> [JobOutput] { try await files.all(of: job) }

    /// A small output of a finished job, from here or from a replica node.
    public func smallOutput(_ name: String, of job: JobView) async throws -> [UInt8]? {
        try await files.small(name, of: job)
    }

    /// Returns all members that this node knows, except itself.
    public func members() async -> [Member] { await loop.members() }
}
