import Blobs
import Engine
import Foundation
import Mosaic
import NodeRuntime
import Raster
import Scenes
import Synchronization

/// The job of `run --together` as one of its processes has it. Where that process coordinates, it plans and
/// writes the outputs as `run` does alone, and ends the round.
final class SharedJob: JobOwner {
    /// What the command was told.
    struct Order: Sendable {
        let out: String
        /// Files that no output may replace, besides those that the request names.
        let inputs: [String]
        let limits: MachineLimits
        let output: RunOutput
        let store: String
        /// The store serves this job alone, and is emptied when it is done.
        let isOwnStore: Bool
        /// Finds the scenes, plans, and says the plan's warnings.
        let plan: @Sendable (PlanningWork) throws -> (MosaicRequest, MosaicPlan, PlanSources)
    }

    /// What the process knows.
    struct State {
        /// The other nodes that this one met.
        var met: Set<String> = []
        /// Writes the outputs.
        var runner: JobRunner?
        /// The round's end, if this process made it or could not tell the others.
        var verdict: MeetingFolder.Verdict?
    }

    let state = Mutex(State())
    /// The process ends.
    let stop = StopSignal()
    /// This process's file in the folder.
    private let member = Mutex((name: "", facts: MeetingFolder.Member(address: "")))
    private let order: Order
    private let folder: MeetingFolder
    private let planningSeconds = Mutex(0.0)
    private let started = ContinuousClock.now
    /// Held while the round is ended, so that nobody here reads our own end as another's.
    private let ending = NSLock()

    init(_ order: Order, in folder: MeetingFolder) { (self.order, self.folder) = (order, folder) }

    /// How the round ended, and whether this process ended it; nil until then.
    var end: (verdict: MeetingFolder.Verdict, isOwn: Bool)? {
        ending.withLock {
            state.withLock { $0.verdict }.map { ($0, true) } ?? folder.verdict.map { ($0, false) }
        }
    }

    /// Leaves the address of this process in the folder.
    ///
    /// - Throws: `RuntimeError` when the folder takes nothing.
    func introduce(as name: String, at address: String) throws {
        try member.withLock { member in
            (member.name, member.facts.address) = (name, address)
            try folder.write(member.facts, as: name)
        }
    }

    /// Changes what the folder says of this process.
    func note(_ change: (inout MeetingFolder.Member) -> Void) {
        member.withLock { member in
            change(&member.facts)
            // A folder that takes nothing ends the job with the next task.
            try? folder.write(member.facts, as: member.name)
        }
    }

    func plan(fingerprint: String, isWanted: @escaping @Sendable () -> Bool) throws -> JobContent {
        let began = ContinuousClock.now
        let printer = ProgressPrinter(order.output.style)
        defer { printer.finish() }
        do {
            let (request, plan, sources) = try order.plan(
                PlanningWork(threads: order.limits.threads) {
                    guard isWanted() else { throw JobCancelled() }
                    printer.report($0)
                })
            let content = JobContent(
                request: request, plan: plan, fingerprint: fingerprint, signed: sources.places.signed)
            planningSeconds.withLock { $0 = (.now - began).inSeconds }
            let job = content.job
            if var former = folder.formerVerdict, let summary = former.summary,
                try former.stamp == stamp(job, summary)
            {
                former.summary?.tasksReused = summary.tasks
                former.summary?.seconds = (ContinuousClock.now - started).inSeconds
                former.summary?.bytesRead = 0
                former.summary?.usage = nil
                former.summary?.bottleneck = nil
                former.summary?.bytesWritten = 0
                end(former)
                throw JobCancelled()
            }
            try claiming { _ in try job.check(output: order.out, keeping: order.inputs, within: order.limits)
            }
            return content
        } catch is JobCancelled {
            // That this process stops is no failure of the job.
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
            }
        // All processes have this one disk: none would make room.
        case .noRoom(let reason): fail(RuntimeError(reason))
        case .finished, .unreadable, .failed, .stopped: break
        }
    }

    /// Tasks that the nodes gave up are rendered here once more, so that their gaps are those of `run`.
    func finish(_ job: RenderPlan) {
        do {
            let store = try BlobStore(folder: order.store, limit: order.isOwnStore ? .max : nil)
            try claiming { claim in
                let runner = JobRunner(job: job, store: store, limits: order.limits, isWhole: true)
                var facts = RunFacts()
                facts.planningSeconds = planningSeconds.withLock { $0 }
                facts.started = started + .seconds(facts.planningSeconds)
                state.withLock { $0.runner = runner }
                var summary = try runner.run(into: order.out, keeping: order.inputs, after: facts) { [stop] in
                    stop.isSet || claim.isLost
                }
                count(&summary)
                summary.renderSeconds += facts.planningSeconds
                summary.seconds = (ContinuousClock.now - started).inSeconds
                let isDone = summary.state == .done
                let verdict = MeetingFolder.Verdict(
                    status: isDone ? ExitStatus.done : ExitStatus.partial, summary: summary,
                    stamp: isDone ? try stamp(job, summary) : nil)
                end(verdict) { if isDone, order.isOwnStore { job.keys.forEach(store.remove) } }
            }
        } catch {
            if !(error is JobCancelled) { fail(error) }
        }
    }

    /// Plans and renders in this process alone: for a job of which the nodes could not make a single task.
    func finishAlone() {
        do {
            let fingerprint = try EngineFingerprint().text
            finish(try plan(fingerprint: fingerprint) { [stop] in !stop.isSet }.job)
        } catch {
            if !(error is JobCancelled) { fail(error) }
        }
    }

    /// Ends the round with the exit code and the sentence of an error.
    func fail(_ error: any Error) {
        let ending = Ending(error)
        end(MeetingFolder.Verdict(status: ending.status, complaint: ending.complaint))
    }

    /// - Parameter tidy: done before this process ends, if the verdict is the first.
    private func end(_ verdict: MeetingFolder.Verdict, tidy: () -> Void = {}) {
        ending.withLock {
            // With a folder that takes nothing, each process finds its own end.
            guard state.withLock({ $0.verdict == nil }), (try? folder.end(verdict)) != false else { return }
            tidy()
            state.withLock { $0.verdict = verdict }
        }
    }

    /// Does something in the output folder while no other process does; again if one took its turn.
    ///
    /// - Throws: `JobCancelled` when the process or the round ends first.
    private func claiming(_ body: (WriterClaim) throws -> Void) throws {
        let isOver = { [self] in stop.isSet || end != nil }
        while let claim = try WriterClaim(in: folder.path, stop: isOver) {
            defer { claim.release() }
            guard !isOver() else { break }
            do { return try body(claim) } catch { guard claim.isLost else { throw error } }
        }
        throw JobCancelled()
    }

    /// Puts the work of all processes into a summary that tells of the assembly alone.
    private func count(_ summary: inout JobSummary) {
        let (met, own) = (state.withLock { $0.met }, member.withLock { $0.facts })
        let others = folder.names.filter { met.contains(MeetingFolder.node(in: $0)) }.compactMap(
            folder.member)
        let rendered = others.reduce(own.tasks) { $0.union($1.tasks) }
        summary.tasksReused = max(0, summary.tasksReused - rendered.count)
        summary.bytesRead += others.reduce(own.bytesRead) { $0 + $1.bytesRead }
        guard !others.isEmpty else { return }
        let counts = ([own.tasks.count] + others.map(\.tasks.count)).sorted(by: >)
        let shown =
            counts.prefix(16).map { "\($0)" }.joined(separator: ", ") + (counts.count > 16 ? ", …" : "")
        if case .redrawn = order.output.style { Terminal.write("\r\u{1B}[2K", to: .standardError) }
        Terminal.say("arbutus: \(counts.count) processes worked together; tasks of each: \(shown)")
    }

    /// Changes with the plan, and with any of the output files.
    private func stamp(_ job: RenderPlan, _ summary: JobSummary) throws -> String {
        var bytes = try JobContent(request: job.request, plan: job.plan, fingerprint: "").bytes()
        bytes += job.identity.bytes
        for name in summary.files {
            var facts = stat()
            _ = stat("\(order.out)/\(name)", &facts)
            bytes += "\(name) \(facts.st_size) \(facts.st_mtim.tv_sec) \(facts.st_mtim.tv_nsec)\n".utf8
        }
        return "\(ContentHash(of: bytes))"
    }
}
