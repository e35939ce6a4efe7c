import Blobs
import Cluster
import Engine
import Foundation
import Logging
import NodeDisk
import NodeState
import Plans
import Platform
import Requests
import Scenes
import Threads

/// Plans the jobs that this node coordinates.
package final class PlanMaker: Sendable {
    private let resources: NodeResources
    private let registry: JobRegistry
    private let contents: JobContents
    private let sheets: SheetPlanner
    private let reporter: WaitReporter
    private let cluster: ClusterCalls
    private let post: @Sendable (JobEvent) -> Void
    private let threads: PlanningThreads
    /// Does parts of the planning for other nodes, and caches what is known of scenes.
    package let service: PlanningService

    init(
        resources: NodeResources, registry: JobRegistry, contents: JobContents, sheets: SheetPlanner,
        reporter: WaitReporter, cluster: ClusterCalls, post: @escaping @Sendable (JobEvent) -> Void
    ) {
        self.resources = resources
        self.registry = registry
        self.contents = contents
        self.sheets = sheets
        self.reporter = reporter
        self.cluster = cluster
        self.post = post
        threads = PlanningThreads(clock: resources.clock)
        service = PlanningService(resources.scenes, limits: resources.limits)
    }

    /// Starts to plan a job, and abandons any earlier attempt.
    func start(_ job: JobID, _ run: RunID, _ fingerprint: Digest, isolated: Bool) {
        let number = registry.beginPlanning(job)
        threads.start(job) { self.plan(job, run, fingerprint, number: number, isolated: isolated) }
    }

    func shutDown() {
        service.shutDown()
        threads.shutDown()
    }

    /// Makes planning attempt `number`. `waits` carries the retry deadlines from one attempt to the next.
    private func plan(
        _ job: JobID, _ run: RunID, _ fingerprint: Digest, number: Int, isolated: Bool,
        waits: PlanningWaits = PlanningWaits()
    ) {
        // During planning, another request with the same id may replace the job.
        let isWanted = { @Sendable in
            !self.registry.isClosing.isSet && self.registry[job]?.planning == number
        }
        guard isWanted() else { return }
        let began = resources.clock.now
        var providers = SceneProviders()
        let reports = PlanningReports(clock: resources.clock)
        do {
            guard fingerprint == Digest(of: Array(resources.fingerprint.utf8)) else {
                throw RuntimeError("this node has a different engine version than the job requires")
            }
            guard let digest = registry[job]?.request else {
                throw RuntimeError("this node does not have the request of job \(job); submit it again")
            }
            // A node that took over the job may not have its request yet.
            let bytes =
                try contents.bytes(digest)
                ?? contents.bytes(digest, of: job, from: resources.scenes.members())
            let work = planningWork(on: job, run, reports, isWanted)
            let loaded = try reporter.observed(job, run) {
                try MemoryAccount.run(.preparation, isStopped: { !isWanted() }) {
                    let request = try MemoryAccount.holding(
                        JobContent.decodingMemory(bytes: bytes.count), for: "reading the request"
                    ) {
                        try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
                    }
                    let content =
                        try resources.delegate?.plan(
                            fingerprint: resources.fingerprint, isWanted: isWanted)
                        ?? sheets.sheetContent(request, of: job)
                        ?? sheets.cutIfNeeded(
                            self.content(of: job, request, work, isolated: isolated, asking: &providers) {
                                !isWanted()
                            }
                        ) { formerRequest(of: job) }
                    if !isolated { TaskHold.wait(in: "planning") }
                    return try contents.keep(content, of: job, compacts: true)
                }
            }
            if isWanted() { post(.planned(job, run, loaded.plan)) }
        } catch let death as ChildDeath where death.isCrash {
            if isWanted() { reporter.report(death, while: "planning") { .childDied(job, run, reason: $0) } }
        } catch let shortage as MemoryShortage where shortage.kind == .tooLarge || !hasPlans(besides: job) {
            let bytes = shortage.needed - EngineState.baseMemory
            if isWanted() { post(.planNeedsMemory(job, run, bytes: bytes, reason: "\(shortage)")) }
        } catch {
            guard isWanted() else { return }
            var waits = waits
            guard
                noteDiskFault(error) || error is MemoryShortage || error is ChildDeath
                    || resources.scenes.isTransient(error, asking: providers, since: began),
                let reason = waits.wait(
                    after: error, reached: reports.count, now: resources.clock.now, date: resources.clock.date
                )
            else { return post(.planFailed(job, run, reason: "\(error)")) }
            post(.planWaits(job, run, reason: reason))
            resources.clock.after(.seconds(2)) { [waits] in
                self.threads.start(job) {
                    self.plan(job, run, fingerprint, number: number, isolated: isolated, waits: waits)
                }
            }
        }
    }

    /// Returns whether a disk is at fault. The job then goes to another node, or waits for this one.
    private func noteDiskFault(_ error: any Error) -> Bool {
        resources.disks.noteJournalFailure(error)
            || error is StoreError && resources.disks.noteFailure(error, in: .cache)
    }

    /// Returns whether memory will become free when other jobs end.
    private func hasPlans(besides job: JobID) -> Bool { registry.livePlans.keys.contains { $0 != job } }

    /// Plans on all cores, reports progress if that takes long, and stops once the plan is not needed.
    private func planningWork(
        on job: JobID, _ run: RunID, _ reports: PlanningReports, _ isWanted: @escaping @Sendable () -> Bool
    ) -> PlanningWork {
        PlanningWork(threads: resources.limits.threads) { [self] progress in
            guard isWanted() else { throw JobCancelled() }
            reports.advanced(to: progress)
            if reports.isDue() { post(.planWaits(job, run, reason: JobReason(progress))) }
        }
    }

    /// Finds a request's scenes and plans it.
    ///
    /// - Parameter providers: receives the providers of the scenes, even if planning fails.
    private func content(
        of job: JobID, _ request: MosaicRequest, _ work: PlanningWork, isolated: Bool,
        asking providers: inout SceneProviders, isStopped: () -> Bool
    ) throws -> JobContent {
        let since = registry[job]?.since
        let python = try request.function.flatMap { _ in
            try resources.functions?.environment(
                for: request, names: resources.scenes.cluster()?.names ?? [:])
        }
        let allowCredentialHosts = cluster.allowCredentialHosts
        allowCredentialHosts(request.addresses, job)
        try HungReads.wait(
            toRead: (try? SceneProviders.paths(of: request).map(\.file)) ?? [], isStopped: isStopped)
        providers = try resources.scenes.fileProviders(of: request, since: since?.protocolTime)
        func inChild(_ request: MosaicRequest) throws -> [UInt8] {
            resources.logger.warning(
                "planning job \(job) in a separate process, because two nodes died while planning it")
            let order = PlanningOrder(
                request, providers, on: resources.localID, fingerprint: resources.fingerprint)
            let bytes = try resources.isolation.plan(
                order, signer: resources.scenes.services, progress: work.progress, isStopped: isStopped)
            try MemoryAccount.reserve(JobContent.decodingMemory(bytes: bytes.count), for: "reading the plan")
            return bytes
        }
        // The search runs in this process and reads the clip or fields file. A child process reads that file
        // first, to show that it causes no crash.
        if isolated, request.hasPendingSearch { _ = try inChild(request) }
        let settled = try JobSearch(resources: resources).resolve(request, of: job, providers, since: since) {
            formerRequest(of: job)
        }
        if settled.hasListedScenes {
            providers = try resources.scenes.fileProviders(of: settled, since: since?.protocolTime)
        }
        if request.hasPendingSearch { allowCredentialHosts(settled.addresses, job) }
        let helpers = PeerPlanning(resources.scenes)
        var work = work
        work.helpers = helpers
        work.cache = service.cache
        work.willRead = { allowCredentialHosts($0, job) }
        var content =
            try isolated
            ? JobContent(reading: inChild(settled))
            : PlanningOrder(
                settled, providers, on: resources.localID, fingerprint: resources.fingerprint
            ).content(
                signer: resources.scenes.services, work: work)
        if let (environment, warnings) = python {
            content = try content.applyingFunction(of: request, environment: environment, warnings: warnings)
        }
        resources.scenes.downloads.adopt(&content, samples: helpers.downloads)
        guard content.plan.tasks.count > 1 else { return content }
        content.inputs = InputLocality(of: content, readers: helpers.readers)
        resources.scenes.warnOfUnshared(content.inputLocality, logger: resources.logger)
        return content
    }

    /// Returns the request with which an earlier run of the job was planned.
    private func formerRequest(of job: JobID) -> MosaicRequest? {
        guard let digest = registry.latestPlan(of: job) else { return nil }
        guard let plan = try? contents.plan(digest, of: job, from: resources.scenes.members()) else {
            return nil
        }
        return plan.content.request
    }
}
