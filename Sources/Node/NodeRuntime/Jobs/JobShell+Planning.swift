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
import Synchronization
import Threads

// Plans the jobs that this node coordinates.

extension JobShell {
    /// Makes planning attempt `number`. `waits` carries the retry deadlines from one attempt to the next.
    func plan(
        _ job: JobID, _ run: RunID, _ fingerprint: Digest, number: Int?, isolated: Bool,
        waits: PlanningWaits = PlanningWaits()
    ) {
        // During planning, another request with the same id may replace the job.
        let isWanted = { @Sendable in
            !self.isClosing.isSet && self.state.withLock { $0[job]?.planning == number }
        }
        guard isWanted() else { return }
        let began = ContinuousClock.now
        var providers = SceneProviders()
        let reports = PlanningReports()
        do {
            guard fingerprint == Digest(of: Array(dependencies.fingerprint.utf8)) else {
                throw RuntimeError("this node has a different engine version than the job requires")
            }
            guard let digest = state.withLock({ $0[job]?.request }) else {
                throw RuntimeError("this node does not have the request of job \(job); submit it again")
            }
            // A node that took over the job may not have its request yet.
            let bytes =
                try contents.bytes(digest)
                ?? contents.bytes(digest, of: job, from: dependencies.scenes.members())
            let work = planningWork(on: job, run, reports, isWanted)
            let loaded = try observed(job, run) {
                try MemoryAccount.run(.preparation, isStopped: { !isWanted() }) {
                    let request = try MemoryAccount.holding(
                        JobContent.decodingMemory(bytes: bytes.count), for: "reading the request"
                    ) {
                        try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
                    }
                    let content =
                        try dependencies.delegate?.plan(
                            fingerprint: dependencies.fingerprint, isWanted: isWanted)
                        ?? sheetContent(request, of: job)
                        ?? cutIfNeeded(
                            self.content(of: job, request, work, isolated: isolated, asking: &providers) {
                                !isWanted()
                            }, of: job)
                    if !isolated { TaskHold.wait(in: "planning") }
                    return try contents.keep(content, of: job, compacts: true)
                }
            }
            if isWanted() { postEvent(.planned(job, run, loaded.plan)) }
        } catch let death as ChildDeath where death.isCrash {
            if isWanted() { report(death, while: "planning") { .childDied(job, run, reason: $0) } }
        } catch let shortage as MemoryShortage where shortage.kind == .tooLarge || !hasPlans(besides: job) {
            let bytes = shortage.needed - EngineState.baseMemory
            if isWanted() { postEvent(.planNeedsMemory(job, run, bytes: bytes, reason: "\(shortage)")) }
        } catch {
            guard isWanted() else { return }
            var waits = waits
            guard
                noteDiskFault(error) || error is MemoryShortage || error is ChildDeath
                    || dependencies.scenes.isTransient(error, asking: providers, since: began),
                let reason = waits.wait(after: error, reached: reports.count)
            else { return postEvent(.planFailed(job, run, reason: "\(error)")) }
            postEvent(.planWaits(job, run, reason: reason))
            DispatchQueue.global().asyncAfter(deadline: .now() + 2) { [waits] in
                self.planning.start(job) {
                    self.plan(job, run, fingerprint, number: number, isolated: isolated, waits: waits)
                }
            }
        }
    }

    /// Returns whether a disk is at fault. The job then goes to another node, or waits for this one.
    private func noteDiskFault(_ error: any Error) -> Bool {
        dependencies.disks.noteJournalFailure(error)
            || error is StoreError && dependencies.disks.noteFailure(error, in: .cache)
    }

    /// Returns whether memory will become free when other jobs end.
    private func hasPlans(besides job: JobID) -> Bool { livePlans.keys.contains { $0 != job } }

    /// Plans on all cores, reports progress if that takes long, and stops once the plan is not needed.
    private func planningWork(
        on job: JobID, _ run: RunID, _ reports: PlanningReports, _ isWanted: @escaping @Sendable () -> Bool
    ) -> PlanningWork {
        PlanningWork(threads: dependencies.limits.threads) { [self] progress in
            guard isWanted() else { throw JobCancelled() }
            reports.advanced(to: progress)
            if reports.isDue() { postEvent(.planWaits(job, run, reason: JobReason(progress))) }
        }
    }

    /// Finds a request's scenes and plans it.
    ///
    /// - Parameter providers: receives the providers of the scenes, even if planning fails.
    private func content(
        of job: JobID, _ request: MosaicRequest, _ work: PlanningWork, isolated: Bool,
        asking providers: inout SceneProviders, isStopped: () -> Bool
    ) throws -> JobContent {
        let since = state.withLock { $0[job]?.since }
        let python = try request.function.flatMap { _ in
            try dependencies.functions?.environment(
                for: request, names: dependencies.scenes.cluster()?.names ?? [:])
        }
        let allowCredentialHosts = allowCredentialHosts.withLock { $0 }
        allowCredentialHosts(request.addresses, job)
        try HungReads.wait(
            toRead: (try? SceneProviders.paths(of: request).map(\.file)) ?? [], isStopped: isStopped)
        providers = try dependencies.scenes.fileProviders(of: request, since: since)
        func inChild(_ request: MosaicRequest) throws -> [UInt8] {
            dependencies.logger.warning(
                "planning job \(job) in a separate process, because two nodes died while planning it")
            let order = PlanningOrder(
                request, providers, on: dependencies.localID, fingerprint: dependencies.fingerprint)
            let bytes = try dependencies.isolation.plan(
                order, signer: dependencies.scenes.services, progress: work.progress, isStopped: isStopped)
            try MemoryAccount.reserve(JobContent.decodingMemory(bytes: bytes.count), for: "reading the plan")
            return bytes
        }
        // The search runs in this process and reads the clip or fields file. A child process reads that file
        // first, to show that it causes no crash.
        if isolated, request.hasPendingSearch { _ = try inChild(request) }
        let settled = try resolveSearch(request, of: job, providers, since: since)
        if settled.hasListedScenes {
            providers = try dependencies.scenes.fileProviders(of: settled, since: since)
        }
        if request.hasPendingSearch { allowCredentialHosts(settled.addresses, job) }
        let helpers = PeerPlanning(dependencies.scenes)
        var work = work
        (work.helpers, work.cache) = (helpers, planningService.cache)
        work.willRead = { allowCredentialHosts($0, job) }
        var content =
            try isolated
            ? JobContent(reading: inChild(settled))
            : PlanningOrder(
                settled, providers, on: dependencies.localID, fingerprint: dependencies.fingerprint
            ).content(
                signer: dependencies.scenes.services, work: work)
        if let (environment, warnings) = python {
            content = try content.applyingFunction(of: request, environment: environment, warnings: warnings)
        }
        guard content.plan.tasks.count > 1 else { return content }
        content.inputs = InputLocality(of: content, readers: helpers.readers)
        dependencies.scenes.warnOfUnshared(content.inputLocality, logger: dependencies.logger)
        return content
    }
}
