import ArgumentParser
import Blobs
import Cluster
import Engine
import Foundation
import Logging
import Mosaic
import NodeRuntime
import Scenes
import Synchronization
import Threads

/// One process of `run --together`: a node without pages, from the meeting in the folder to the end of the
/// round (Jobs.md, Processes that work together).
struct TogetherRun {
    /// Between two looks at the node and at the round's end.
    private static let step = 0.1
    /// Between two looks for processes that this one has not met.
    private static let lookAround = Duration.seconds(3)
    /// After the seeds were dialled: the time in which they tell of the job.
    private static let hearing = Duration.milliseconds(500)

    private let request: MosaicRequest
    private let id: JobID
    private let folder: MeetingFolder
    private let job: SharedJob
    private let node: ClusterNode
    private let printer: ProgressPrinter
    private var others: Acquaintances
    private var nextPulse = ContinuousClock.now + .seconds(2)
    private var names: [String] = []
    private var nextLook = ContinuousClock.now
    /// Since when it seems that this process has to submit the job.
    private var isFirstSince: ContinuousClock.Instant?
    private var isConcluding = false
    private var said: Set<String> = []

    /// Names a command: its request and its output folder, as they were typed and as what they mean here.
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
    /// - Throws: the job's exit code; `JobCancelled` after a signal; a sentence when the node cannot start.
    static func run(
        _ request: MosaicRequest, _ order: SharedJob.Order, in folder: MeetingFolder, at host: String,
        signer: (any FileSigner)?
    ) throws {
        let job = SharedJob(order, in: folder)
        let printer = ProgressPrinter(order.output.style)
        let signals = StopSignals(job.stop) { printer.finish() }
        let data = try TemporaryData()
        defer { withExtendedLifetime(signals) { data.remove() } }
        let level = ProcessInfo.processInfo.environment["ARBUTUS_LOG_LEVEL"].flatMap {
            Logger.Level(rawValue: $0)
        }
        let logger = Logger(label: ProcessInfo.processInfo.hostName) {
            LogLines(node: $0, level: level ?? .error) { Terminal.say($0) }
        }
        var setup = ClusterNode.Setup(
            data: data.path, listen: Address("\(host):0"), seeds: [], secret: try folder.key(),
            limits: order.limits, outputs: data.path + "/mosaics", logger: logger)
        (setup.isTemporary, setup.owner, setup.signer) = (true, job, signer)
        // A process that stops must leave all tasks for the next.
        (setup.blobs, setup.storeLimit) = (order.store, .max)
        let node = try ClusterNode(setup)
        let end = Result {
            var run = try TogetherRun(request, job, node, in: folder, at: host, printer)
            return try run.work()
        }
        job.stop.set()
        printer.finish()
        let ended = Awaited<Void>()
        Task {
            await node.shutDown(.left)
            ended.give(.success(()))
        }
        // A worker that waits for a server is left behind.
        _ = try ended.wait(atMost: .seconds(5))
        let (verdict, isOwn) = try end.get()
        if isOwn, let summary = verdict.summary { try order.output.finish(summary) }
        if !verdict.complaint.isEmpty { Terminal.say(verdict.complaint) }
        if verdict.status != ExitStatus.done { throw ExitCode(verdict.status) }
    }

    private init(
        _ request: MosaicRequest, _ job: SharedJob, _ node: ClusterNode, in folder: MeetingFolder,
        at host: String,
        _ printer: ProgressPrinter
    ) throws {
        (self.request, self.job, self.node, self.folder, self.printer) = (request, job, node, folder, printer)
        // The nodes of a round have no other job.
        id = JobID(high: 1, low: 0)
        let port: Int
        do { port = try Awaited.run { try await node.start() } } catch {
            throw RuntimeError("\(error)".replacing("(cluster.listen)", with: "with --listen"))
        }
        others = Acquaintances(own: MeetingFolder.name(of: "\(node.id)"))
        try job.introduce(as: others.own, at: "\(host):\(port)")
    }

    private mutating func work() throws -> (MeetingFolder.Verdict, Bool) {
        while true {
            if let end = job.end { return end }
            guard !job.stop.isSet else { throw JobCancelled() }
            if .now >= nextLook { meet() }
            let state = try Awaited.run { [node, id] in await node.state(of: id) }
            let own = job.state.withLock {
                $0.met.formUnion(state.met.map { "\($0)" })
                return $0
            }
            if state.present.isEmpty, .now >= nextPulse {
                nextPulse = .now + .seconds(2)
                job.note { $0.pulse += 1 }
            }
            if let progress = own.runner?.progress ?? state.progress,
                own.runner == nil || progress.phase == .assembling
            {
                printer.report(progress)
            }
            if let view = state.job { follow(view, state) } else { submitIfFirst(state) }
            Thread.sleep(forTimeInterval: Self.step)
        }
    }

    /// Dials processes that have left their address.
    private mutating func meet() {
        nextLook = .now + Self.lookAround
        names = folder.names
        var seeds: [Address] = []
        for name in others.strangers(among: names, met: job.state.withLock { $0.met }) {
            guard let other = folder.member(name) else { continue }
            seeds.append(Address(other.address))
            guard others.saw(other, as: name) else { continue }
            say(
                "this process cannot reach the one at \(other.address), so both may render the same tasks; "
                    + "allow TCP between the machines, or choose an address with --listen",
                once: "unreachable")
        }
        node.dial(seeds)
    }

    private func isFirst(_ state: OwnedJobState) -> Bool {
        others.isFirst(among: names, present: Set(state.present.map { "\($0)" }))
    }

    /// Two that submit at once submit the same job, and the protocol keeps one.
    private mutating func submitIfFirst(_ state: OwnedJobState) {
        guard state.hasHeardSeeds || isFirstSince != nil, isFirst(state) else {
            isFirstSince = nil
            return
        }
        let since = isFirstSince ?? .now - (names.count <= 1 ? Self.hearing : .zero)
        isFirstSince = since
        guard .now - since >= Self.hearing else { return }
        // Once more after that, if nothing comes of it.
        isFirstSince = .now + .seconds(5)
        Task { [node, request, id, job] in
            do throws(SubmitError) { _ = try await node.submit(request, id: id) } catch {
                if case .wrong(let reason) = error { job.fail(RequestError(reason)) }
            }
        }
    }

    /// Says what the job waits for, and ends the round of one that failed.
    private mutating func follow(_ view: JobView, _ state: OwnedJobState) {
        if state.hasOtherEngine {
            say(
                "this process renders nothing, because others run another engine; compare the output of "
                    + "arbutus version on their machines", once: "engine")
        }
        let leads = view.coordinator == node.id || !state.present.contains(view.coordinator) && isFirst(state)
        guard leads else { return }
        if view.state == .running {
            guard [.waitingForInput, .waitingForRoom, .waitingForEngine].contains(view.phase) else { return }
            return say(view.reason.isEmpty ? "the job is \(view.phase)" : view.reason, once: "\(view.phase)")
        }
        guard !isConcluding, job.end == nil else { return }
        isConcluding = true
        guard state.isFruitless, request.onError != .fail else { return job.fail(RuntimeError(view.reason)) }
        let thread = Thread { [job] in job.finishAlone() }
        thread.stackSize = 8 << 20
        thread.start()
    }

    private mutating func say(_ warning: String, once topic: String) {
        guard said.insert(topic).inserted else { return }
        printer.clear()
        Terminal.say("arbutus: warning: " + Terminal.sentence(warning))
    }
}
