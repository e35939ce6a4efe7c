import Basics
import Blobs
import Cluster
import Engine
import Foundation
import Logging
import NodeDisk
import NodeScenes
import NodeState
import Plans
import Platform
import Requests
import Scenes
import Threads

/// Plans the jobs that this node coordinates.
package final class PlanMaker: Sendable {
    let resources: NodeResources
    private let registry: JobRegistry
    private let contents: JobContents
    private let sheets: SheetPlanner
    private let reporter: WaitReporter
    let cluster: ClusterCalls
    private let post: @Sendable (JobEvent) -> Void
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
        service = PlanningService(resources)
    }

    /// Starts to plan a job, and abandons any earlier attempt, or continues once its needs are met.
    func start(_ job: JobID, _ run: RunID, _ fingerprint: Digest, isolated: Bool, met: [JobHeader]?) {
        let (stop, suspended) = registry.beginPlanning(job)
        var next = Planning(job: job, run: run, fingerprint: fingerprint, isIsolated: isolated)
        if let met, let suspended, suspended.run == run {
            next = suspended
            next.met = met
            // The timeouts of retries do not include a long wait for another job.
            if resources.clock.now > suspended.waitsExpire ?? resources.clock.now { next.waits = .init() }
        }
        next.stop = stop
        enqueue(next)
    }

    private func enqueue(_ planning: Planning) {
        resources.inquiries.start(for: .init(.plan, stop: planning.stop)) { [post, reporter] in
            post(.planWaits(planning.job, planning.run, reason: reporter.reason(for: $0)))
        } _: { [self] _ in
            plan(planning)
        } done: { _ in
        }
    }

    /// Stores the stage that a job needs, so that it can start. Blocks.
    func prepare(stage origin: ChildOrigin, as id: JobID) {
        guard let stage = registry[origin.parent]?.suspended?.stage, stage.planned.origin == origin else {
            return
        }
        do {
            for bytes in stage.contents { _ = try contents.keep(bytes, of: id) }
            let title = "stage \(origin.number) of job \(origin.parent)"
            post(.childPrepared(id, origin, title: title, request: stage.planned.request))
        } catch {
            if !noteDiskFault(error) { post(.planFailed(origin.parent, origin.run, reason: "\(error)")) }
        }
    }

    /// The state of a job's planning, which one attempt hands to the next.
    struct Planning: Sendable {
        let job: JobID
        let run: RunID
        let fingerprint: Digest
        let isIsolated: Bool
        /// Is set once the plan is no longer needed.
        var stop = StopSignal()
        var waits = PlanningWaits()
        var waitsExpire: NodeClock.Instant?
        /// The jobs that the last attempt needed, or nil if it had no needs.
        var met: [JobHeader]?
        /// The plan, once only area statistics are missing, and the stage that measures the next of them.
        var draft: JobContent?
        var stage: PendingStage?
    }

    /// How an attempt ends, unless it fails.
    private enum Outcome {
        case planned(JobPlan)
        case needs([PlanNeed])
    }

    /// Makes one attempt, and schedules the next after a transient error.
    private func plan(_ state: Planning) {
        var planning = state
        let (job, run) = (state.job, state.run)
        let isWanted = { @Sendable in !self.registry.isClosing.isSet && !state.stop.isSet }
        guard isWanted() else { return }
        let began = resources.clock.now
        var providers = SceneProviders()
        let reports = PlanningReports(clock: resources.clock)
        let attempt = Attempt(
            job: job, run: run, work: planningWork(on: job, run, reports, isWanted),
            isIsolated: state.isIsolated
        ) { !isWanted() }
        do {
            reporter.awaitJournal(of: job)
            let isStopped = { @Sendable in !isWanted() }
            let outcome = try MemoryAccount.run(.preparation, isStopped: isStopped) {
                try self.outcome(&planning, attempt, isWanted, asking: &providers)
            }
            guard isWanted() else { return }
            switch outcome {
            case .planned(let plan): post(.planned(job, run, plan))
            case .needs(let needs):
                planning.waitsExpire = resources.clock.now + .seconds(5)
                registry.suspend(planning)
                post(.planNeeds(job, run, needs))
            }
        } catch let death as ChildDeath where death.isCrash {
            if isWanted() { reporter.report(death, while: "planning") { .childDied(job, run, reason: $0) } }
        } catch let shortage as MemoryShortage where shortage.kind == .tooLarge || !hasPlans(besides: job) {
            let bytes = shortage.needed - EngineState.baseMemory
            if isWanted() { post(.planNeedsMemory(job, run, bytes: bytes, reason: "\(shortage)")) }
        } catch {
            guard isWanted() else { return }
            guard
                noteDiskFault(error) || error is MemoryShortage || error is ChildDeath
                    || resources.scenes.isTransient(error, asking: providers, since: began),
                let reason = planning.waits.wait(
                    after: error, reached: reports.count, now: resources.clock.now, date: resources.clock.date
                )
            else { return post(.planFailed(job, run, reason: "\(error)")) }
            post(.planWaits(job, run, reason: reason))
            resources.clock.after(.seconds(2)) { [planning] in self.enqueue(planning) }
        }
    }

    private func outcome(
        _ planning: inout Planning, _ attempt: Attempt, _ isWanted: @escaping @Sendable () -> Bool,
        asking providers: inout SceneProviders
    ) throws -> Outcome {
        let (job, met) = (planning.job, planning.met.take())
        guard planning.fingerprint == Digest(of: Array(resources.fingerprint.utf8)) else {
            throw RuntimeError("this node has a different engine version than the job requires")
        }
        var content: JobContent
        if let draft = planning.draft {
            content = draft
            for stage in met ?? [] { try content.record(stage: stage, resources, cluster) }
        } else {
            let request = try request(of: job)
            let delegate = request.sheet == nil ? resources.delegate : nil
            let inputs = Set(request.resultInputs.compactMap { JobID($0.job) }).sorted()
            if met == nil, !inputs.isEmpty, request.sheet == nil, delegate == nil {
                return .needs(inputs.map(PlanNeed.result))
            }
            content =
                try delegate?.plan(fingerprint: resources.fingerprint, isWanted: isWanted)
                ?? guarded(request, attempt) { try self.content(of: request, $0, asking: &providers) }
            if resources.delegate == nil, !content.plan.isStage { try checkIsWhole(content, as: job) }
        }
        if let stage = try PendingStage(of: content, job, attempt.run) {
            (planning.draft, planning.stage) = (content, stage)
            return .needs([.stage(stage.planned)])
        }
        if resources.delegate == nil, content.cut == nil {
            content = try sheets.cutIfNeeded(content) { formerContent(of: job)?.request }
        }
        if resources.delegate == nil, let earlier = cluster.earlierVersion(job) {
            content.cachedResults = cachedResults(of: content.job, after: earlier)
        }
        if !planning.isIsolated { TaskHold.wait(in: "planning") }
        return .planned(try contents.keep(content, of: job, compacts: true).plan)
    }

    /// Plans in a child process if the inputs have crashed other work, and records a crash of this.
    private func guarded(_ request: MosaicRequest, _ attempt: Attempt, _ plan: (Attempt) throws -> JobContent)
        throws -> JobContent
    {
        let (crashes, inputs) = (resources.crashes, CrashGuard.hash(of: request))
        var attempt = attempt
        attempt.isIsolated = attempt.isIsolated || crashes.refresh() && crashes.suspects(inputs)
        return try resources.reading(inputs) {
            do { return try plan(attempt) } catch let death as ChildDeath {
                crashes.note(death)
                throw death
            }
        }
    }

    /// Finds the task results that an update can take from an earlier version.
    private func cachedResults(of update: RenderPlan, after earlier: JobHeader) -> [Int: JobContent
        .CachedResult]
    {
        let keys = update.keys.map(\.description)
        let otherKeys =
            (content(of: earlier)?.plan.layers).flatMap(update.keys(withRangesOf:))?.map(\.description) ?? []
        let found = PeerPlanning(resources.scenes).cachedResults(
            of: keys + otherKeys, local: service.cachedDigests(of: keys + otherKeys))
        var results = found.filter { $0.key < keys.count }
        for (task, key) in otherKeys.enumerated() where results[task] == nil {
            results[task] = found[keys.count + task]
            results[task]?.earlierKey = key
        }
        return results
    }

    /// Returns nil if no live node has the job's plan.
    func content(of job: JobHeader) -> JobContent? {
        let nodes = JobView(job).planProviders.filter(resources.scenes.members().contains)
        return job.termState.plan.flatMap {
            try? contents.planToShow($0, of: job.id, from: nodes).content
        }
    }

    private func request(of job: JobID) throws -> MosaicRequest {
        guard let digest = registry[job]?.request else {
            throw RuntimeError("this node does not have the request of job \(job); submit it again")
        }
        // A node that took over the job may not have its request yet.
        let bytes =
            try contents.bytes(digest) ?? contents.bytes(digest, of: job, from: resources.scenes.members())
        return try MemoryAccount.holding(
            JobContent.decodingMemory(bytes: bytes.count), for: "reading the request"
        ) {
            try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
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

    /// The circumstances of one attempt to plan a job.
    private struct Attempt {
        let job: JobID
        let run: RunID
        var work: PlanningWork
        /// Whether a child process does the work that may crash.
        var isIsolated: Bool
        let isStopped: () -> Bool
    }

    /// Finds a request's scenes and plans it.
    ///
    /// - Parameter providers: receives the providers of the scenes, even if planning fails.
    private func content(
        of request: MosaicRequest, _ attempt: Attempt, asking providers: inout SceneProviders
    ) throws -> JobContent {
        let job = attempt.job
        if let part = request.sheet {
            let named = try sheets.mosaic(of: request, part, job: job)
            return try named.plan.isStage ? named : sheet(part, of: named, attempt, asking: &providers)
        }
        if request.hasPendingSearch, let former = formerContent(of: job), former.cut?.search != nil,
            former.fingerprint == resources.fingerprint
        {
            return try former.withNewOverview(named: "\(attempt.run)")
        }
        var replicaNodes: [String: [NodeID]] = [:]
        for input in request.resultInputs { replicaNodes.merge(try cluster.replicaNodes(input)) { $1 } }
        let python = try request.function.flatMap { _ in
            try resources.functions?.environment(
                for: request, names: resources.scenes.cluster()?.names ?? [:])
        }
        func applyFunction(_ content: JobContent) throws -> JobContent {
            try python.map { try content.applyingFunction(of: request, environment: $0, warnings: $1) }
                ?? content
        }
        providers = try findProviders(of: request, attempt)
        // The search runs in this process and reads the clip or fields file. A child process reads that file
        // first, to show that it causes no crash.
        if attempt.isIsolated, request.hasPendingSearch {
            var order = order(request, providers)
            order.trial = .area
            _ = try planInChild(order, attempt)
        }
        var attempt = attempt
        attempt.work.cache = service.cache
        let since = registry[job]?.since
        let settled: MosaicRequest
        do {
            settled = try JobSearch(resources: resources).resolve(request, of: job, providers, since: since) {
                formerContent(of: job)?.request
            }
        } catch let excess as TooManyScenes {
            let survey = try SheetSurvey(
                request, excess, providers: providers, now: resources.clock.unixTime,
                find: resources.scenes.services.find)
            attempt.work.helpers = PeerPlanning(resources.scenes)
            return try plan(order(survey.request, providers, survey.scope), attempt)
                .inSheets(
                    after: survey, job: "\(job)", room: cluster.maxFreeBytes, applyFunction: applyFunction
                )
                .withNewOverview(named: "\(attempt.run)")
        }
        if settled.hasListedScenes {
            providers = try resources.scenes.fileProviders(of: settled, since: since?.protocolTime)
        }
        let helpers = PeerPlanning(resources.scenes)
        attempt.work.helpers = helpers
        var content = try applyFunction(plan(order(settled, providers), attempt))
        resources.scenes.downloads.adopt(&content, samples: helpers.downloads)
        if content.plan.tasks.count > 1 {
            content.addProviders(
                replicaNodes.filter { $0.key.hasSuffix(".tif") }.compactMapValues(\.first?.short))
            content.inputs = InputLocality(of: content) { files in
                zip(files, helpers.readers(of: files)).map {
                    $1.union(replicaNodes[$0.address, default: []].map(\.short))
                }
            }
            resources.scenes.warnOfUnshared(content.inputLocality, logger: resources.logger)
        }
        return content
    }

    /// Plans a sheet. No other node helps with that, because each has a sheet of its own.
    private func sheet(
        _ part: SheetPart, of mosaic: JobContent, _ attempt: Attempt, asking providers: inout SceneProviders
    ) throws -> JobContent {
        guard let (request, scope) = mosaic.order(forSheet: part) else {
            return try mosaic.part(part, fingerprint: resources.fingerprint)
        }
        providers = try findProviders(of: request, attempt)
        let searched = try sheets.search(
            request, in: mosaic, job: attempt.job, former: formerContent(of: attempt.job)?.request)
        var content = try plan(order(searched.request, providers, scope), attempt)
        content.warn(searched.notes.map { JobWarning(.search, $0) })
        if content.plan.tasks.count > 1 { resources.scenes.downloads.adopt(&content, samples: [:]) }
        return content
    }

    private func findProviders(of request: MosaicRequest, _ attempt: Attempt) throws -> SceneProviders {
        cluster.allowCredentialHosts(request.addresses, attempt.job)
        try HungReads.wait(
            toRead: (try? SceneProviders.paths(of: request).map(\.file)) ?? [], isStopped: attempt.isStopped)
        return try resources.scenes.fileProviders(
            of: request, since: registry[attempt.job]?.since.protocolTime)
    }

    private func order(_ request: MosaicRequest, _ providers: SceneProviders, _ scope: PlanScope = .job)
        -> PlanningOrder
    {
        var order = PlanningOrder(
            request, providers, on: resources.localID, fingerprint: resources.fingerprint)
        order.scope = scope
        return order
    }

    /// Plans a request whose search has run.
    private func plan(_ order: PlanningOrder, _ attempt: Attempt) throws -> JobContent {
        if order.request.search != nil { cluster.allowCredentialHosts(order.request.addresses, attempt.job) }
        guard !attempt.isIsolated else { return try JobContent(reading: planInChild(order, attempt)) }
        var work = attempt.work
        work.willRead = { [cluster, job = attempt.job] in cluster.allowCredentialHosts($0, job) }
        return try order.content(signer: resources.scenes.services, work: work)
    }

    private func planInChild(_ order: PlanningOrder, _ attempt: Attempt) throws -> [UInt8] {
        resources.logger.warning(
            "planning job \(attempt.job) in a separate process, because its inputs may crash a node"
        )
        let bytes = try resources.isolation.plan(
            order, signer: resources.scenes.services, progress: attempt.work.progress,
            isStopped: attempt.isStopped)
        try MemoryAccount.reserve(JobContent.decodingMemory(bytes: bytes.count), for: "reading the plan")
        return bytes
    }

    /// Returns the plan of an earlier run of the job, if a node still has it.
    private func formerContent(of job: JobID) -> JobContent? {
        registry.latestPlan(of: job).flatMap {
            try? contents.plan($0, of: job, from: resources.scenes.members()).content
        }
    }
}
