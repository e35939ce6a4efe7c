import API
import Basics
import Blobs
import Cluster
import Engine
import Foundation
import Functions
import Journals
import Logging
import NodeDisk
import NodeState
import NodeWork
import Products
import Requests
import Scenes
import Synchronization
import Threads
import Transfers

/// Checks a user's request, and hands it to the protocol as a new job.
struct JobSubmitter: Sendable {
    let resources: NodeResources
    let loop: NodeLoop
    let waiters: Waiters
    let records: JobRecordWriter
    let histories: JobHistories
    let peerQueries: PeerQuestions
    let results: JobResults
    let plans: JobPlans

    /// Submits a job, and uses `town` in the default title if the request has no title.
    func submit(
        _ request: MosaicRequest, id: JobID?, reading scenes: ReadableScenes, near town: String?
    ) async throws(SubmitError) -> (id: JobID, copies: Int) {
        let job = id ?? .new()
        let dated: MosaicRequest
        do { dated = try await resolvingDates(of: request, at: resources.clock.unixTime, as: job) } catch {
            throw SubmitError(error)
        }
        let copies = try await submit(
            dated, id: job, owner: CurrentClient.token?.name ?? "", reading: scenes, near: town)
        return (job, copies)
    }

    /// Replaces relative dates. A repeated submission gets those of its job, so that it is the same request.
    func resolvingDates(of request: MosaicRequest, at now: Double, as id: JobID) async throws -> MosaicRequest
    {
        guard request.hasRelativeDates else { return request }
        guard let job = await results.directory.job(id) else { return try request.resolvingDates(at: now) }
        let known = try await plans.request(of: job)
        return try request.resolvingDates(at: (known.search?.datetime ?? known.datetime)?.end ?? now)
    }

    /// Submits a request with fixed dates, and returns the number of replicas of the job's record.
    func submit(
        _ request: MosaicRequest, id job: JobID, owner: String, title: String? = nil,
        reading scenes: ReadableScenes = .all, near town: String? = nil
    ) async throws(SubmitError) -> Int {
        do {
            try request.validateNew()
            try request.checkChunkOptions()
            if request.function != nil, resources.delegate == nil {
                guard scenes == .all else { throw RequestError("the data share cannot run a `function`") }
                _ = try FunctionFiles.program(of: request, readsPaths: false)
                guard request.functionProbe != nil else { throw RequestError(MosaicRequest.lacksProbe) }
            }
            if scenes == .shared { try await checkShared(request) }
            try await checkProductAndBandNames(request)
            var request = request
            // The results that a command's embedded node reads are those of another cluster.
            let inputs = resources.delegate == nil ? try await results.completeIDs(in: &request) : []
            let client = CurrentClient.client ?? (scenes == .shared ? "the data share" : nil)
            let headers: [JobHeader] = await loop.readState { node in node.jobs?.jobTable.headers ?? [] }
            let title = title ?? request.jobTitle(near: town, avoiding: headers.map(\.title))
            return try await register(request, as: job, of: owner, called: title, reading: inputs, client)
        } catch { throw SubmitError(error) }
    }

    /// Rejects an unknown product, or a band name in a formula that the local scenes lack, before a job is
    /// created. The check is left to planning if it would have to wait for a disk or for memory.
    private func checkProductAndBandNames(_ request: MosaicRequest) async throws {
        do {
            try await resources.inquire(about: request, for: CurrentClient.owner(.submission)) {
                [resources] _ in
                try MemoryAccount.run(.preparation, isStopped: { true }) {
                    try SceneResolver(request: request, providers: resources.scenes.localProviders)
                        .checkIdentifiers { try resources.tryInChild(.identifiers, of: request) }
                }
            }
        } catch {
            let isFinal = error is RequestError || error is SceneError || error is InputCrash
            if isFinal || error as? InquiryFailure == .cancelled { throw error }
        }
    }

    /// Makes sure that a request reads only files that nodes share with each other.
    ///
    /// - Throws: `UnsharedScene`; `SceneError` for an invalid path or URL.
    private func checkShared(_ request: MosaicRequest) async throws {
        let files = try SceneProviders.paths(of: request).map(\.file)
        guard !files.isEmpty else { return }
        try await peerQueries.blocking { [resources] in
            for file in files { try resources.scenes.checkShared(file) }
        }
    }

    /// - Returns: the number of replicas of the job's record.
    /// - Throws: `JobRefusal`, also when the disk is full: another node may have free space.
    private func register(
        _ request: MosaicRequest, as job: JobID, of owner: String, called title: String,
        reading inputs: [JobID],
        _ client: String?
    )
        async throws -> Int
    {
        let time = resources.clock.timestamp
        let start = resources.clock.now
        let content = try request.jobContent()
        // A known job's request is already stored, and a different request with its id is refused.
        let isKnown = await loop.readState { node in node.jobs?.jobTable[job] != nil }
        let digest = try isKnown ? Digest(of: content) : await records.keep(content, of: job)
        let result = await waiters.copies(
            of: Waiters.Submission(job: job, request: digest), within: .seconds(30)
        ) {
            loop.post(.job(.submit(job, title: title, request: digest, owner: owner, inputs: inputs)))
        }
        if case .failure(.unconfirmed) = result,
            let failure = resources.journal.failure(since: start)
        {
            // A client would repeat an unconfirmed submission for ever, and never learn of the disk.
            throw JobRefusal.other("\(failure). Job \(job) may still start once this node can write again")
        }
        let copies = try result.get()
        if !isKnown {
            histories.recordRequest(.start, job, run: 1, by: client, at: time)
            resources.logger.info("job \(job) submitted\(CurrentClient.logSuffix)")
        }
        return copies
    }
}

extension SubmitError {
    /// Classifies the error of a submission.
    fileprivate init(_ error: any Error) {
        self =
            switch error {
            case is RequestError, is SceneError, is InputCrash: .wrong("\(error)")
            case let scene as UnsharedScene where !scene.mayBecomeAvailable: .wrong("\(error)")
            case JobRefusal.idTaken, JobRefusal.deleted: .idTaken("\(error)")
            case JobRefusal.unconfirmed: .unconfirmed("\(error)")
            default: .notNow("\(error)")
            }
    }
}
