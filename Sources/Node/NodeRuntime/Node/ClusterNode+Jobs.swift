public import API
import Blobs
public import Cluster
import Engine
import Foundation
import Logging
public import Mosaic
import Scenes
import Synchronization
import Threads

// What users ask of a node; any node answers for every job.

extension ClusterNode: JobService {
    /// Where the HTTP API is: `host:port`; nil while there is none.
    public var webAddress: String? { endpoints.web.withLock { $0.address } }

    /// The same as a URL for browsers.
    public var webURL: String? { endpoints.web.withLock { $0.url } }

    /// Hands in a job, and returns when its record is on as many disks as it needs.
    public func submit(
        _ request: MosaicRequest, id: JobID? = nil, reading scenes: ReadableScenes = .all
    ) async throws(SubmitError) -> (id: JobID, copies: Int) {
        try await submit(request, id: id, reading: scenes, near: nil)
    }

    /// The same for who knows the town that a job without a title is named after.
    public func submit(
        _ request: MosaicRequest, id: JobID?, reading scenes: ReadableScenes = .all, near town: String?
    ) async throws(SubmitError) -> (id: JobID, copies: Int) {
        do {
            try request.validateNew()
            if scenes == .shared { try await checkShared(request) }
            try await checkWords(request)
            let job = id ?? .new()
            let client = Asker.client ?? (scenes == .shared ? "the data share" : nil)
            return (job, try await handIn(request, as: job, called: request.jobTitle(near: town), client))
        } catch { throw SubmitError(error) }
    }

    /// Refuses an unknown product, and a word in a formula that the scenes on this node's disk have no band
    /// for, at once and not as a failed job. The check is left to planning if it would wait for a disk or for
    /// memory.
    private func checkWords(_ request: MosaicRequest) async throws {
        guard HungReads.now.blocker(of: request.scenes) == nil else { return }
        try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
            let pending = Monitor(Optional(continuation))
            let finish = { @Sendable (result: Result<Void, any Error>) -> Void in
                pending.withLock { $0.take() }?.resume(with: result)
            }
            asking.add { [shell] in
                let result = Waits.observing(job: pending) { _ in
                    finish(.success(()))
                } during: {
                    Result {
                        try MemoryAccount.run(.preparation, isStopped: { true }) {
                            try SceneResolver(request: request, owners: shell.parts.scenes.ownDisk)
                                .checkWords()
                        }
                    }
                }
                finish(result.flatMapError { $0 is MemoryShortage ? .success(()) : .failure($0) })
            }
        }
    }

    /// Makes sure that a request reads only files that nodes share with each other.
    ///
    /// - Throws: `UnsharedScene`; `SceneError` for an address that is none.
    private func checkShared(_ request: MosaicRequest) async throws {
        let files = try SceneOwners.paths(of: request).map(\.file)
        guard !files.isEmpty else { return }
        try await questions.blocking { [shell] in
            for file in files { try shell.parts.scenes.checkShared(file) }
        }
    }

    /// - Returns: on how many disks the job's record is.
    /// - Throws: `JobRefusal`, also when the disk is full: another node may have room.
    private func handIn(_ request: MosaicRequest, as job: JobID, called title: String, _ client: String?)
        async throws -> Int
    {
        let time = JobHistories.now
        let (content, owner) = (try request.jobContent(), Asker.token?.name ?? "")
        // A known job has its content, and another request under its id gets no job.
        let isKnown = await look { node in node.jobs?.book[job] != nil }
        let digest = try isKnown ? Digest(of: content) : await shell.keep(content, of: job)
        let result = await waiters.copies(
            of: Waiters.Submission(job: job, request: digest), within: .seconds(30)
        ) {
            post(.submit(job, title: title, request: digest, owner: owner))
        }
        let copies = try result.get()
        if !isKnown {
            answers.histories.asked(.start, job, run: 1, by: client, at: time)
            logger.info("job \(job) submitted\(Asker.signature)")
        }
        return copies
    }

    /// Every job that the cluster knows, by id.
    public func jobs() async -> [JobView] { await jobs(matching: JobQuery()).jobs }

    /// Some of them, by id, and how many there are without the query's limit. Sheets belong to their mosaic.
    public func jobs(matching query: JobQuery) async -> (jobs: [JobView], matched: Int) {
        // A long book is searched beside the protocol's thread.
        guard let (book, view) = await look({ $0.jobs.map { ($0.book, $0.view) } }) else { return ([], 0) }
        let found = query.select(from: book, now: MonotonicClock().now, clock: Date().timeIntervalSince1970)
        return (found.jobs.map { JobView($0.seen(in: view)) }, found.matched)
    }

    /// The headers of all jobs and sheets that have outputs.
    func headersWithOutputs() async -> [JobHeader] {
        guard let (book, view) = await look({ $0.jobs.map { ($0.book, $0.view) } }) else { return [] }
        return book.headers.filter { $0.files?.outputs != nil }.map { $0.seen(in: view) }
    }

    /// One job; nil when this node has not heard of it, or it was deleted.
    public func job(_ id: JobID) async -> JobView? {
        await known(id).flatMap { $0.header.isDeleted ? nil : $0 }
    }

    private func known(_ id: JobID) async -> JobView? {
        await look { node in
            node.jobs.flatMap { jobs in jobs.book[id].map { JobView($0.seen(in: jobs.view)) } }
        }
    }

    /// The job as soon as it has ended; a deleted one counts as cancelled.
    public func end(of id: JobID) async throws -> JobView {
        // Listening comes first: an end that is not seen now is heard.
        var ends = jobChanges.news { $0.id == id && !$0.isLive }.makeAsyncIterator()
        while true {
            if let job = await known(id), job.state != .running { return job }
            guard await ends.next() != nil else { throw CancellationError() }
        }
    }

    /// The job as soon as it runs: now, or when somebody submits or resumes it.
    ///
    /// - Throws: `CancellationError`.
    public func start(of id: JobID) async throws -> JobView {
        var starts = jobChanges.news { $0.id == id && $0.isLive }.makeAsyncIterator()
        while true {
            if let job = await job(id), job.state == .running { return job }
            guard await starts.next() != nil else { throw CancellationError() }
        }
    }

    /// Cancels or resumes the run of a job that this node knows.
    ///
    /// - Returns: the answer of the coordinator; nil when none came within 35 s.
    public func request(_ kind: UserRequest, _ job: JobView) async -> UserAnswer? {
        let (run, time) = (job.header.state.run, JobHistories.now)
        let answer = await waiters.answer(within: .seconds(35)) {
            post(.request(kind, job.id, run, number: $0))
        }
        if answer == .accepted {
            let wish: JobHistory.Request.Wish = kind == .cancel ? .cancel : .resume
            let asked = kind == .cancel ? run.number : run.number + 1
            answers.histories.asked(wish, job.id, run: asked, by: Asker.client, at: time)
            logger.info("job \(job.id) \(kind == .cancel ? "cancelled" : "resumed")\(Asker.signature)")
        }
        return answer
    }

    /// Deletes a job with all that it left, in the whole cluster. Nodes that are away follow when they are
    /// back.
    ///
    /// - Parameter forced: also while it runs; that cancels it.
    /// - Throws: `RuntimeError` when it runs, or the node does not answer.
    public func delete(_ job: JobView, forced: Bool) async throws -> DeletionReport {
        let size = await facts.sizes(of: [job])[job.id]
        let copy = await copies.standing(of: job)
        let sheets = await sheets.jobs(of: [job.id])[job.id] ?? []
        let answer = await waiters.answer(within: .seconds(10)) { number in
            post(.delete(job.id, forced: forced, number: number))
        }
        switch answer {
        case .accepted?: logger.notice("job \(job.id) deleted\(Asker.signature)")
        case .refused(let reason)?: throw RuntimeError(reason)
        case .superseded?, nil: throw RuntimeError("node \(id) is busy; delete job \(job.id) again")
        }
        for gone in sheets + [job] { await shell.deletionsEnd(of: gone.id) }
        return DeletionReport(
            jobID: "\(job.id)", title: job.title, size: size,
            copy: copy?.state == .waiting ? nil : copy?.report)
    }

    /// What happened to a job after an event.
    public func events(of job: JobView, after id: LiveEventID) async throws -> LiveEvents? {
        try await monitor.events(of: job, after: id)
    }

    /// The outputs of a finished job, wherever they are.
    public func outputs(of job: JobView) async throws -> [JobOutput] { try await files.all(of: job) }

    /// A small output of a finished job, from here or from a holder.
    public func smallOutput(_ name: String, of job: JobView) async throws -> [UInt8]? {
        try await files.small(name, of: job)
    }

    /// The members as this node sees them, itself left out.
    public func members() async -> [Member] { await loop.members() }
}

extension SubmitError {
    /// What a submission failed of.
    fileprivate init(_ error: any Error) {
        self =
            switch error {
            case is RequestError, is SceneError: .wrong("\(error)")
            case let scene as UnsharedScene where !scene.mayCome: .wrong("\(error)")
            case JobRefusal.idTaken, JobRefusal.deleted: .idTaken("\(error)")
            case JobRefusal.unconfirmed: .unconfirmed("\(error)")
            default: .notNow("\(error)")
            }
    }
}
