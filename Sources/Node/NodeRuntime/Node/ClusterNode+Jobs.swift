public import API
import Basics
import Blobs
public import Cluster
import Foundation
import Functions
import Journals
import Logging
import NodeDisk
public import NodeState
import Products
public import Requests
import Scenes
import Synchronization
import Threads

/// Implements the job operations for users, such as submit, list and cancel. Any node serves every job.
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
        do {
            try request.validateNew()
            if request.function != nil, shell.dependencies.delegate == nil {
                guard scenes == .all else { throw RequestError("the data share cannot run a `function`") }
                _ = try FunctionFiles.program(of: request, readsPaths: false)
                guard request.functionProbe != nil else { throw RequestError(MosaicRequest.lacksProbe) }
            }
            if scenes == .shared { try await checkShared(request) }
            try await checkProductAndBandNames(request)
            let job = id ?? .new()
            let client = CurrentClient.client ?? (scenes == .shared ? "the data share" : nil)
            return (job, try await register(request, as: job, called: request.jobTitle(near: town), client))
        } catch { throw SubmitError(error) }
    }

    /// Rejects an unknown product, or a band name in a formula that the local scenes lack, before a job is
    /// created. The check is left to planning if it would have to wait for a disk or for memory.
    private func checkProductAndBandNames(_ request: MosaicRequest) async throws {
        guard HungReads.now.blocker(of: request.scenes) == nil else { return }
        try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
            let pending = Monitor(Optional(continuation))
            let finish = { @Sendable (result: Result<Void, any Error>) -> Void in
                pending.withLock { $0.take() }?.resume(with: result)
            }
            queryThreads.add { [shell] in
                let result = Waits.observing(job: pending) { _ in
                    finish(.success(()))
                } during: {
                    Result {
                        try MemoryAccount.run(.preparation, isStopped: { true }) {
                            try SceneResolver(
                                request: request, providers: shell.dependencies.scenes.localProviders
                            )
                            .checkIdentifiers()
                        }
                    }
                }
                finish(result.flatMapError { $0 is MemoryShortage ? .success(()) : .failure($0) })
            }
        }
    }

    /// Makes sure that a request reads only files that nodes share with each other.
    ///
    /// - Throws: `UnsharedScene`; `SceneError` for an invalid path or URL.
    private func checkShared(_ request: MosaicRequest) async throws {
        let files = try SceneProviders.paths(of: request).map(\.file)
        guard !files.isEmpty else { return }
        try await peerQueries.blocking { [shell] in
            for file in files { try shell.dependencies.scenes.checkShared(file) }
        }
    }

    /// - Returns: the number of replicas of the job's record.
    /// - Throws: `JobRefusal`, also when the disk is full: another node may have free space.
    private func register(_ request: MosaicRequest, as job: JobID, called title: String, _ client: String?)
        async throws -> Int
    {
        let (time, start) = (JobHistories.now, ContinuousClock.now)
        let (content, owner) = (try request.jobContent(), CurrentClient.token?.name ?? "")
        // A known job's request is already stored, and a different request with its id is refused.
        let isKnown = await readState { node in node.jobs?.jobTable[job] != nil }
        let digest = try isKnown ? Digest(of: content) : await shell.keep(content, of: job)
        let result = await waiters.copies(
            of: Waiters.Submission(job: job, request: digest), within: .seconds(30)
        ) {
            post(.submit(job, title: title, request: digest, owner: owner))
        }
        if case .failure(.unconfirmed) = result,
            let failure = shell.dependencies.journal.failure(since: start)
        {
            // A client would repeat an unconfirmed submission for ever, and never learn of the disk.
            throw JobRefusal.other("\(failure). Job \(job) may still start once this node can write again")
        }
        let copies = try result.get()
        if !isKnown {
            queryHandler.histories.recordRequest(.start, job, run: 1, by: client, at: time)
            logger.info("job \(job) submitted\(CurrentClient.logSuffix)")
        }
        return copies
    }

    /// Every job that the cluster knows, by id.
    public func jobs() async -> [JobView] { await jobs(matching: JobQuery()).jobs }

    /// Returns the matching jobs by id, and their count before the limit. Sheets are not listed separately.
    public func jobs(matching query: JobQuery) async -> (jobs: [JobView], matched: Int) {
        // The job table may be large, so it is searched outside the protocol's thread.
        guard let (jobTable, view) = await readState({ $0.jobs.map { ($0.jobTable, $0.view) } }) else {
            return ([], 0)
        }
        let found = query.select(
            from: jobTable, now: MonotonicClock().now, clock: Date().timeIntervalSince1970)
        return (found.jobs.map { JobView($0.seen(in: view)) }, found.matched)
    }

    /// The headers of all jobs and sheets that have outputs.
    func headersWithOutputs() async -> [JobHeader] {
        guard let (jobTable, view) = await readState({ $0.jobs.map { ($0.jobTable, $0.view) } }) else {
            return []
        }
        return jobTable.headers.filter { $0.files?.outputs != nil }.map { $0.seen(in: view) }
    }

    /// One job, or nil if this node has not heard of it, or it was deleted.
    public func job(_ id: JobID) async -> JobView? {
        await jobIncludingDeleted(id).flatMap { $0.header.isDeleted ? nil : $0 }
    }

    private func jobIncludingDeleted(_ id: JobID) async -> JobView? {
        await readState { node in
            node.jobs.flatMap { jobs in jobs.jobTable[id].map { JobView($0.seen(in: jobs.view)) } }
        }
    }

    /// Waits until a job ends, and returns it. A deleted job counts as cancelled.
    public func end(of id: JobID) async throws -> JobView {
        // Subscribe before checking, so that the end cannot be missed.
        var ends = jobChanges.subscribe { $0.id == id && !$0.isLive }.makeAsyncIterator()
        while true {
            if let job = await jobIncludingDeleted(id), job.state != .running { return job }
            guard await ends.next() != nil else { throw CancellationError() }
        }
    }

    /// Waits until a job is running, which may require someone to submit or resume it.
    ///
    /// - Throws: `CancellationError`.
    public func start(of id: JobID) async throws -> JobView {
        var starts = jobChanges.subscribe { $0.id == id && $0.isLive }.makeAsyncIterator()
        while true {
            if let job = await job(id), job.state == .running { return job }
            guard await starts.next() != nil else { throw CancellationError() }
        }
    }

    /// Cancels or resumes the run of a job that this node knows.
    ///
    /// - Returns: the answer of the coordinator, or nil if none came within 35 s.
    public func request(_ kind: UserRequest, _ job: JobView) async -> UserAnswer? {
        let (run, time) = (job.header.state.run, JobHistories.now)
        let answer = await waiters.answer(within: .seconds(35)) {
            post(.request(kind, job.id, run, number: $0))
        }
        if answer == .accepted {
            let action: JobHistory.Request.RequestedAction = kind == .cancel ? .cancel : .resume
            let affectedRun = kind == .cancel ? run.number : run.number + 1
            queryHandler.histories.recordRequest(
                action, job.id, run: affectedRun, by: CurrentClient.client, at: time)
            logger.info(
                "job \(job.id) \(kind == .cancel ? "cancelled" : "resumed")\(CurrentClient.logSuffix)")
        }
        return answer
    }

    /// Deletes a job and all its data in the whole cluster. Offline nodes delete theirs when they return.
    ///
    /// - Parameter forced: whether to cancel and delete a running job.
    /// - Throws: `RuntimeError` when it runs, or the node does not answer.
    public func delete(_ job: JobView, forced: Bool) async throws -> DeletionReport {
        let size = await facts.sizes(of: [job])[job.id]
        let copy = await copies.status(of: job)
        let sheets = await sheets.jobs(of: [job.id])[job.id] ?? []
        let answer = await waiters.answer(within: .seconds(10)) { number in
            post(.delete(job.id, forced: forced, number: number))
        }
        switch answer {
        case .accepted?: logger.notice("job \(job.id) deleted\(CurrentClient.logSuffix)")
        case .refused(let reason)?: throw RuntimeError(reason)
        case .superseded?, nil: throw RuntimeError("node \(id) is busy; try again to delete job \(job.id)")
        }
        for gone in sheets + [job] { await shell.waitForDeletions(of: gone.id) }
        return DeletionReport(
            jobID: "\(job.id)", title: job.title, size: size,
            copy: copy?.state == .waiting ? nil : copy?.report)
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

extension SubmitError {
    /// Classifies the error of a submission.
    fileprivate init(_ error: any Error) {
        self =
            switch error {
            case is RequestError, is SceneError: .wrong("\(error)")
            case let scene as UnsharedScene where !scene.mayBecomeAvailable: .wrong("\(error)")
            case JobRefusal.idTaken, JobRefusal.deleted: .idTaken("\(error)")
            case JobRefusal.unconfirmed: .unconfirmed("\(error)")
            default: .notNow("\(error)")
            }
    }
}
