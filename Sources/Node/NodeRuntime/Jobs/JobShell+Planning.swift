import Cluster
import Engine
import Foundation
import Logging
import Mosaic
import Scenes
import Synchronization
import Threads

// Plans the jobs that this node coordinates.

extension JobShell {
    /// - Parameters:
    ///   - number: of the attempt.
    ///   - waits: of all attempts together.
    func plan(
        _ job: JobID, _ run: RunID, _ fingerprint: Digest, number: Int?, isolated: Bool,
        waits: PlanningWaits = PlanningWaits()
    ) {
        // While it plans, the job may become another's, with another request.
        let isWanted = { @Sendable in
            !self.isClosing.isSet && self.state.withLock { $0[job]?.planning == number }
        }
        guard isWanted() else { return }
        let began = ContinuousClock.now
        var asked = SceneOwners()
        let reports = PlanningReports()
        do {
            guard fingerprint == Digest(of: Array(parts.fingerprint.utf8)) else {
                throw RuntimeError("this node has a different engine from the one that the job is pinned to")
            }
            guard let digest = state.withLock({ $0[job]?.request }) else {
                throw RuntimeError("this node does not have the request of job \(job); submit it again")
            }
            // Who took the job over may not have its request yet.
            let bytes =
                try contents.bytes(digest)
                ?? contents.bytes(digest, of: job, from: parts.scenes.members())
            let work = work(on: job, run, reports, isWanted)
            let known = try observed(job, run) {
                try MemoryAccount.run(.preparation, isStopped: { !isWanted() }) {
                    let request = try MemoryAccount.holding(
                        JobContent.decodingMemory(bytes: bytes.count), for: "reading the request"
                    ) {
                        try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
                    }
                    let content =
                        try parts.owner?.plan(fingerprint: parts.fingerprint, isWanted: isWanted)
                        ?? sheetContent(request, of: job)
                        ?? cutIfNeeded(
                            self.content(of: job, request, work, isolated: isolated, asking: &asked) {
                                !isWanted()
                            }, of: job)
                    if !isolated { TaskHold.wait(in: "planning") }
                    // The processes of `run` that work together are all of one release.
                    let isCompactAllowed =
                        parts.owner != nil || parts.scenes.cluster()?.readsCompactPlans == true
                    return try contents.keep(content, of: job, isCompactAllowed: isCompactAllowed)
                }
            }
            if isWanted() { answer(.planned(job, run, known.plan)) }
        } catch let death as ChildDeath where death.isCrash {
            if isWanted() { report(death, while: "planning") { .childDied(job, run, reason: $0) } }
        } catch let shortage as MemoryShortage where shortage.kind == .tooLarge || !hasPlans(besides: job) {
            guard isWanted() else { return }
            answer(
                .planNeedsMemory(
                    job, run, bytes: shortage.needed - EngineState.baseMemory, reason: "\(shortage)"))
        } catch {
            guard isWanted() else { return }
            var waits = waits
            guard
                error is MemoryShortage || error is ChildDeath
                    || parts.scenes.mayPass(error, asking: asked, since: began),
                let reason = waits.wait(after: error, reached: reports.count)
            else { return answer(.planFailed(job, run, reason: "\(error)")) }
            answer(.planWaits(job, run, reason: reason))
            DispatchQueue.global().asyncAfter(deadline: .now() + 2) { [waits] in
                self.planning.start(job) {
                    self.plan(job, run, fingerprint, number: number, isolated: isolated, waits: waits)
                }
            }
        }
    }

    /// Returns whether memory will become free when other jobs end.
    private func hasPlans(besides job: JobID) -> Bool { livePlans.keys.contains { $0 != job } }

    /// Plans on all cores, says how far it is when that takes long, and ends when nobody wants the plan.
    private func work(
        on job: JobID, _ run: RunID, _ reports: PlanningReports, _ isWanted: @escaping @Sendable () -> Bool
    ) -> PlanningWork {
        PlanningWork(threads: parts.limits.threads) { [self] progress in
            guard isWanted() else { throw JobCancelled() }
            reports.advanced(to: progress)
            if reports.isDue() { answer(.planWaits(job, run, reason: JobReason(progress))) }
        }
    }

    /// Finds a request's scenes and plans it.
    ///
    /// - Parameter asked: gets the nodes on whose disks the scenes lie, also when it fails.
    private func content(
        of job: JobID, _ request: MosaicRequest, _ work: PlanningWork, isolated: Bool,
        asking asked: inout SceneOwners, isStopped: () -> Bool
    ) throws -> JobContent {
        let since = state.withLock { $0[job]?.since }
        let nameHosts = nameHosts.withLock { $0 }
        nameHosts(request.addresses, job)
        try HungReads.wait(
            toRead: (try? SceneOwners.paths(of: request).map(\.file)) ?? [], isStopped: isStopped)
        asked = try parts.scenes.owners(of: request, since: since)
        func inChild(_ request: MosaicRequest) throws -> [UInt8] {
            parts.logger.warning(
                "planning job \(job) in a separate process, because two nodes died while planning it")
            let order = PlanningOrder(request, asked, on: parts.own, fingerprint: parts.fingerprint)
            let bytes = try parts.isolation.plan(
                order, signer: parts.scenes.services, progress: work.progress, isStopped: isStopped)
            try MemoryAccount.reserve(JobContent.decodingMemory(bytes: bytes.count), for: "reading the plan")
            return bytes
        }
        // The node itself searches, and reads the clip or the fields for that. A child shows first that this
        // is safe.
        if isolated, request.wantsSearch { _ = try inChild(request) }
        let settled = try settled(request, of: job, asked, since: since)
        if settled.hasListedScenes { asked = try parts.scenes.owners(of: settled, since: since) }
        if request.wantsSearch { nameHosts(settled.addresses, job) }
        let helpers = PeerPlanning(parts.scenes)
        var work = work
        (work.helpers, work.cache) = (helpers, planningService.cache)
        work.willRead = { nameHosts($0, job) }
        var content =
            try isolated
            ? JobContent(reading: inChild(settled))
            : PlanningOrder(settled, asked, on: parts.own, fingerprint: parts.fingerprint).content(
                signer: parts.scenes.services, work: work)
        guard content.plan.tasks.count > 1 else { return content }
        content.inputs = InputPlaces(of: content, readers: helpers.readers)
        parts.scenes.warnOfUnshared(content.inputPlaces, logger: parts.logger)
        return content
    }

}
