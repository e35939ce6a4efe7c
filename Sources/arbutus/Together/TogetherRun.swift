import ArgumentParser
import Basics
import Blobs
import Cluster
import Engine
import Foundation
import Functions
import Logging
import NodeRuntime
import NodeState
import Platform
import Requests
import Scenes
import Synchronization
import Threads

/// The main loop of one `run --together` process. It starts a temporary node without a web server, finds its
/// peers through the shared folder, and works until the job ends (Jobs.md, Processes that work together).
struct TogetherRun {
    /// The seconds between two polls of the node's state and the job's result.
    private static let pollSeconds = 0.1
    /// The interval at which the shared folder is scanned for new peers.
    private static let scanInterval = Duration.seconds(3)
    /// The time that newly dialled peers get to announce the job before this process submits it.
    private static let submitDelay = Duration.milliseconds(500)

    private let request: MosaicRequest
    private let id: JobID
    private let folder: RendezvousFolder
    private let job: SharedJob
    private let node: ClusterNode
    private let printer: ProgressPrinter
    private var peers: PeerDiscovery
    private var nextHeartbeat = ContinuousClock.now + .seconds(2)
    private var memberNames: [String] = []
    private var nextScan = ContinuousClock.now
    /// The time since which this process has appeared to be the earliest, which has to submit the job.
    private var isFirstSince: ContinuousClock.Instant?
    private var isEndingRound = false
    private var warnedTopics: Set<String> = []

    /// Returns a hash that identifies a command by its request and output folder, with paths both as typed
    /// and made absolute.
    static func name(of request: MosaicRequest, into out: String) throws -> String {
        var absolute = request
        absolute.makePathsAbsolute(from: FileManager.default.currentDirectoryPath)
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let bytes = try encoder.encode([request, absolute]) + Data(URL(filePath: out).standardized.path.utf8)
        return "\(ContentHash(of: Array(bytes)))"
    }

    /// Works until the round ends.
    ///
    /// - Parameter host: where the others reach this process.
    /// - Throws: the job's exit code; `JobCancelled` after a signal; an error if the node cannot start.
    static func run(
        _ request: MosaicRequest, _ options: SharedJob.Options, in folder: RendezvousFolder,
        at host: String,
        signer: (any FileSigner)?, clusterConnections: [String: Int]
    ) throws {
        let job = SharedJob(options, in: folder)
        let printer = ProgressPrinter(options.output.style)
        let signals = StopSignals(job.stop) { printer.finish() }
        let data = try TemporaryData()
        defer { withExtendedLifetime(signals) { data.remove() } }
        let level = ProcessInfo.processInfo.environment["ARBUTUS_LOG_LEVEL"].flatMap {
            Logger.Level(rawValue: $0)
        }
        let logger = Logger(label: ProcessInfo.processInfo.hostName) {
            LogfmtHandler(node: $0, level: level ?? .error) { Terminal.say($0) }
        }
        var setup = NodeSetup(
            data: data.path, listen: Address("\(host):0"), seeds: [], secret: try folder.key(),
            limits: options.limits, outputs: data.path + "/mosaics", logger: logger)
        setup.isTemporary = true
        setup.delegate = job
        setup.signer = signer
        setup.clusterConnections = clusterConnections
        // The store is shared and unlimited, so that a stopped process leaves all results for the next.
        setup.blobs = options.store
        setup.storeLimit = .max
        // Each process tells the others its packages, and only those that agree share a function's tasks.
        setup.python = options.functions?.pool.setup
        try setup.python?.readEnvironment()
        setup.functionOutput = FunctionHost.show
        let node = try ClusterNode(setup)
        let end = Result {
            var run = try TogetherRun(request, job, node, in: folder, at: host, printer)
            return try run.work()
        }
        job.stop.set()
        printer.finish()
        let ended = BlockingFuture<Void>()
        Task {
            await node.shutDown(.left)
            ended.resolve(.success(()))
        }
        // A worker that waits for a server is left behind.
        _ = try ended.wait(atMost: .seconds(5))
        let (verdict, isLocal) = try end.get()
        if isLocal, let summary = verdict.summary { try options.output.finish(summary) }
        if !verdict.complaint.isEmpty { Terminal.say(verdict.complaint) }
        if verdict.status != ExitStatus.done { throw ExitCode(verdict.status) }
    }

    private init(
        _ request: MosaicRequest, _ job: SharedJob, _ node: ClusterNode, in folder: RendezvousFolder,
        at host: String,
        _ printer: ProgressPrinter
    ) throws {
        self.request = request
        self.job = job
        self.node = node
        self.folder = folder
        self.printer = printer
        // The nodes of a round have no other job.
        id = JobID(high: 1, low: 0)
        let port: Int
        do { port = try BlockingFuture.run { try await node.start() } } catch {
            throw RuntimeError("\(error)".replacing("(cluster.listen)", with: "with --listen"))
        }
        peers = PeerDiscovery(localName: RendezvousFolder.name(of: "\(node.id)"))
        try job.register(as: peers.localName, at: "\(host):\(port)")
    }

    private mutating func work() throws -> (RendezvousFolder.RoundResult, Bool) {
        while true {
            if let end = job.end { return end }
            guard !job.stop.isSet else { throw JobCancelled() }
            if .now >= nextScan { dialPeers() }
            let state = try BlockingFuture.run { [node, id] in await node.singleJob.state(of: id) }
            let local = job.state.withLock {
                $0.met.formUnion(state.met.map { "\($0)" })
                return $0
            }
            if state.present.isEmpty, .now >= nextHeartbeat {
                nextHeartbeat = .now + .seconds(2)
                job.note { $0.pulse += 1 }
            }
            if let progress = local.runner?.progress ?? state.progress,
                local.runner == nil || progress.phase == .assembling
            {
                printer.report(progress)
            }
            if let view = state.job { follow(view, state) } else { submitIfFirst(state) }
            Thread.sleep(forTimeInterval: Self.pollSeconds)
        }
    }

    /// Connects to processes that have published their address in the shared folder.
    private mutating func dialPeers() {
        nextScan = .now + Self.scanInterval
        memberNames = folder.names
        var seeds: [Address] = []
        for name in peers.peersToDial(among: memberNames, met: job.state.withLock { $0.met }) {
            guard let other = folder.member(name) else { continue }
            seeds.append(Address(other.address))
            guard peers.observe(other, as: name) else { continue }
            warn(
                "this process cannot reach its peer at \(other.address), so both may render the same tasks; "
                    + "allow TCP between the machines, or choose an address with --listen",
                once: "unreachable")
        }
        node.singleJob.dial(seeds)
    }

    private func isFirst(_ state: SingleJobState) -> Bool {
        peers.isFirst(among: memberNames, present: Set(state.present.map { "\($0)" }))
    }

    /// Submits the job if this process started first. If two submit it at once, the protocol keeps one.
    private mutating func submitIfFirst(_ state: SingleJobState) {
        guard state.hasHeardSeeds || isFirstSince != nil, isFirst(state) else {
            isFirstSince = nil
            return
        }
        // A process that is alone in the folder has no peers to wait for.
        let since = isFirstSince ?? .now - (memberNames.count <= 1 ? Self.submitDelay : .zero)
        isFirstSince = since
        guard .now - since >= Self.submitDelay else { return }
        // Submit again later if the job has not appeared by then.
        isFirstSince = .now + .seconds(5)
        Task { [node, request, id, job] in
            do throws(SubmitError) { _ = try await node.submit(request, id: id) } catch {
                if case .wrong(let reason) = error { job.fail(RequestError(reason)) }
            }
        }
    }

    /// Reports what the job waits for, and ends the round if the job has failed.
    private mutating func follow(_ view: JobView, _ state: SingleJobState) {
        if state.hasOtherEngine {
            warn(
                "this process renders nothing, because the other processes run a different engine version; "
                    + "compare the output of arbutus version on their machines",
                once: "engine")
        }
        // The coordinator reports, or the earliest process if the coordinator is gone.
        let reportsForJob =
            view.coordinator == node.id || !state.present.contains(view.coordinator) && isFirst(state)
        guard reportsForJob else { return }
        if view.state == .running {
            guard [.waitingForInput, .waitingForRoom, .waitingForEngine].contains(view.phase) else { return }
            return warn(view.reason.isEmpty ? "the job is \(view.phase)" : view.reason, once: "\(view.phase)")
        }
        guard !isEndingRound, job.end == nil else { return }
        isEndingRound = true
        guard state.failedWithoutResults, request.onError != .fail else {
            return job.fail(RuntimeError(view.reason))
        }
        let thread = Thread { [job] in job.finishAlone() }
        thread.stackSize = 8 << 20
        thread.start()
    }

    private mutating func warn(_ warning: String, once topic: String) {
        guard warnedTopics.insert(topic).inserted else { return }
        printer.clear()
        Terminal.say("arbutus: warning: " + Terminal.userMessage(warning))
    }
}
