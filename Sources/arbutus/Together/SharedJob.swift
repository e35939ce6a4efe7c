import Basics
import Blobs
import CDispatch
import Engine
import Files
import Formats
import Foundation
import Functions
import NodeRuntime
import NodeState
import NodeWork
import Plans
import Platform
import Requests
import Scenes
import Synchronization
import Threads

/// One process's side of a `run --together` job, and the delegate of its node. If the process is the
/// coordinator, it plans and writes the outputs like a plain `run`, and publishes the result for the others.
final class SharedJob: SingleJobDelegate {
    /// The job's parameters from the command line.
    struct Options: Sendable {
        let out: String
        /// Files that no output may replace, besides those that the request names.
        let inputs: [String]
        let limits: MachineLimits
        let output: RunOutput
        let store: String
        /// The store serves this job alone, and is emptied when it is done.
        let isTemporaryStore: Bool
        /// Runs the request's function, if it has one.
        let functions: FunctionHost?
        /// Finds the scenes, makes the plan and prints its warnings.
        let plan: @Sendable (PlanningWork) throws -> (MosaicRequest, MosaicPlan, PlanSources)
    }

    /// The state that the main loop shares with the node's callbacks.
    struct State {
        /// The ids of the other nodes that this one has seen.
        var met: Set<String> = []
        /// The runner that writes the outputs, once this process has started it.
        var runner: JobRunner?
        /// The job's result, if this process published it or failed to write it to the shared folder.
        var result: RendezvousFolder.RoundResult?
    }

    let state = Mutex(State())
    /// This flag is set when the process has to exit.
    let stop = StopSignal()
    /// This process's file in the folder.
    private let member = Mutex((name: "", facts: RendezvousFolder.Member(address: "")))
    private let options: Options
    private let folder: RendezvousFolder
    private let planningSeconds = Mutex(0.0)
    private let started = ContinuousClock.now
    /// This lock is held while the result is published, so that it is not mistaken for another process's.
    private let resultLock = NSLock()

    init(_ options: Options, in folder: RendezvousFolder) {
        self.options = options
        self.folder = folder
    }

    /// How the round ended, and whether this process ended it; nil until then.
    var end: (verdict: RendezvousFolder.RoundResult, isLocal: Bool)? {
        resultLock.withLock {
            state.withLock { $0.result }.map { ($0, true) } ?? folder.result.map { ($0, false) }
        }
    }

    /// Leaves the address of this process in the folder.
    ///
    /// - Throws: `RuntimeError` if the folder cannot be written.
    func register(as name: String, at address: String) throws {
        try member.withLock { member in
            member.name = name
            member.facts.address = address
            try folder.write(member.facts, as: name)
        }
    }

    /// Updates this process's file in the shared folder.
    func note(_ change: (inout RendezvousFolder.Member) -> Void) {
        member.withLock { member in
            change(&member.facts)
            // If the folder cannot be written, the next task fails the job anyway.
            try? folder.write(member.facts, as: member.name)
        }
    }

    func plan(fingerprint: String, isWanted: @escaping @Sendable () -> Bool) throws -> JobContent {
        let began = ContinuousClock.now
        let printer = ProgressPrinter(options.output.style)
        defer { printer.finish() }
        do {
            let (request, plan, sources) = try options.plan(
                PlanningWork(threads: options.limits.threads) {
                    guard isWanted() else { throw JobCancelled() }
                    printer.report($0)
                })
            let content = JobContent(
                request: request, plan: plan, fingerprint: fingerprint, signed: sources.locations.signed)
            planningSeconds.withLock { $0 = (.now - began).inSeconds }
            let job = content.job
            // If neither the plan nor the files have changed since the last round, its result still holds.
            if var previous = folder.previousResult, let summary = previous.summary,
                try previous.stamp == stamp(job, summary)
            {
                previous.summary?.tasksReused = summary.tasks
                previous.summary?.seconds = (ContinuousClock.now - started).inSeconds
                previous.summary?.bytesRead = 0
                previous.summary?.bytesDownloaded = nil
                previous.summary?.usage = nil
                previous.summary?.bottleneck = nil
                previous.summary?.bytesWritten = 0
                end(previous)
                throw JobCancelled()
            }
            try withWriterLease { _ in
                try job.check(output: options.out, keeping: options.inputs, within: options.limits)
            }
            return content
        } catch is JobCancelled {
            // Stopping this process must not fail the job.
            while isWanted() { Thread.sleep(forTimeInterval: 0.05) }
            throw JobCancelled()
        } catch {
            fail(error)
            throw error
        }
    }

    func taskEnded(_ number: Int, _ outcome: TaskPool.Outcome) {
        switch outcome {
        case .finished(let entry, let seconds) where seconds > 0:
            note {
                $0.tasks.insert(number)
                $0.bytesRead += entry.counters.bytesRead
                $0.bytesDownloaded = Downloads.bytesReceived
            }
        // All processes share this disk, so no other one has free space either.
        case .diskFull(let reason): fail(RuntimeError(reason))
        // The same error awaits every process, and only this one has its traceback.
        case .functionFailed(let failure): fail(failure)
        case .finished, .unreadable, .failed, .stopped: break
        }
    }

    /// Writes the outputs. Failed tasks are rendered once more here, so that their gaps match a plain `run`.
    func finish(_ job: RenderPlan) {
        do {
            let store = try BlobStore(folder: options.store, limit: options.isTemporaryStore ? .max : nil)
            try withWriterLease { lease in
                let runner = JobRunner(
                    job: job, store: store, limits: options.limits, isUnsplit: true,
                    functions: options.functions?.session)
                var facts = RunFacts()
                facts.planningSeconds = planningSeconds.withLock { $0 }
                facts.started = started + .seconds(facts.planningSeconds)
                state.withLock { $0.runner = runner }
                var summary = try runner.run(into: options.out, keeping: options.inputs, after: facts) {
                    [stop] in
                    stop.isSet || lease.isLost
                }
                addCounters(to: &summary)
                summary.renderSeconds += facts.planningSeconds
                summary.seconds = (ContinuousClock.now - started).inSeconds
                let isDone = summary.state == .done
                let verdict = RendezvousFolder.RoundResult(
                    status: isDone ? ExitStatus.done : ExitStatus.partial, summary: summary,
                    stamp: isDone ? try stamp(job, summary) : nil)
                end(verdict) {
                    guard isDone, options.isTemporaryStore else { return }
                    job.keys.forEach(store.remove)
                    if job.plan.rules.areaValues != nil { store.collect(everything: true) }
                }
            }
        } catch {
            if !(error is JobCancelled) { fail(error) }
        }
    }

    /// Plans and renders in this process alone, for a job in which every task failed on the nodes.
    func finishAlone() {
        do {
            let fingerprint = try EngineFingerprint().text
            finish(try plan(fingerprint: fingerprint) { [stop] in !stop.isSet }.job)
        } catch {
            if !(error is JobCancelled) { fail(error) }
        }
    }

    /// Ends the round with an error's exit code and message.
    func fail(_ error: any Error) {
        let exit = CommandExit(failure: error)
        end(RendezvousFolder.RoundResult(status: exit.status, complaint: exit.errorMessage))
    }

    /// - Parameter cleanUp: runs before this process exits, if it is the first to publish a result.
    private func end(_ verdict: RendezvousFolder.RoundResult, cleanUp: () -> Void = {}) {
        resultLock.withLock {
            // If the folder cannot be written, each process exits with the result that it reached itself.
            guard state.withLock({ $0.result == nil }), (try? folder.end(verdict)) != false else { return }
            cleanUp()
            state.withLock { $0.result = verdict }
        }
    }

    /// Runs `body` with exclusive access to the output folder, and retries if the lease is lost.
    ///
    /// - Throws: `JobCancelled` when the process or the round ends first.
    private func withWriterLease(_ body: (WriterLease) throws -> Void) throws {
        let isOver = { [self] in stop.isSet || end != nil }
        while let lease = try WriterLease(in: folder.path, stop: isOver) {
            defer { lease.release() }
            guard !isOver() else { break }
            do { return try body(lease) } catch { guard lease.isLost else { throw error } }
        }
        throw JobCancelled()
    }

    /// Adds the counters of all processes to a summary that covers only the assembly.
    private func addCounters(to summary: inout JobSummary) {
        let met = state.withLock { $0.met }
        let local = member.withLock { $0.facts }
        let others = folder.names.filter { met.contains(RendezvousFolder.node(in: $0)) }.compactMap(
            folder.member)
        let rendered = others.reduce(local.tasks) { $0.union($1.tasks) }
        summary.tasksReused = max(0, summary.tasksReused - rendered.count)
        summary.bytesRead += others.reduce(local.bytesRead) { $0 + $1.bytesRead }
        summary.count(downloaded: others.compactMap(\.bytesDownloaded).reduce(Downloads.bytesReceived, +))
        guard !others.isEmpty else { return }
        let counts = ([local.tasks.count] + others.map(\.tasks.count)).sorted(by: >)
        let shown =
            counts.prefix(16).map { "\($0)" }.joined(separator: ", ") + (counts.count > 16 ? ", …" : "")
        if case .redrawn = options.output.style { Terminal.write("\r\u{1B}[2K", to: .standardError) }
        Terminal.say("arbutus: \(counts.count) processes worked together; tasks per process: \(shown)")
    }

    /// Returns a hash that changes with the plan and with any output file.
    private func stamp(_ job: RenderPlan, _ summary: JobSummary) throws -> String {
        // The probe of a function measures memory, which differs from run to run, so it is left out. The
        // task keys cover everything else about the function.
        var request = job.request
        request.functionProbe = nil
        // The area statistics follow from the rest, and are not known before the job runs.
        var plan = job.plan
        plan.rules.areaValues = nil
        let job = plan.rules == job.plan.rules ? job : job.with(plan)
        var bytes = try JobContent(request: request, plan: job.plan.withoutFunction, fingerprint: "").bytes()
        bytes += job.identity.bytes
        for name in summary.files {
            var facts = stat()
            _ = stat("\(options.out)/\(name)", &facts)
            bytes += "\(name) \(facts.st_size) \(facts.st_mtim.tv_sec) \(facts.st_mtim.tv_nsec)\n".utf8
        }
        return "\(ContentHash(of: bytes))"
    }
}
