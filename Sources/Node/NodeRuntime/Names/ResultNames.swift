public import API
import Basics
public import Cluster
import Engine
import Foundation
import Logging
public import NodeState
import NodeWork
public import Requests
import Threads

/// Lists and changes the names of results and their schedules, for users. The caller checks their rights.
public struct ResultNames: Sendable {
    let runner: ScheduleRunner
    let submitter: JobSubmitter
    let confirmations: ChangeConfirmations

    private var loop: NodeLoop { submitter.loop }

    /// Returns the state of a name, or nil if there is no such name.
    public func status(_ name: String) async -> NameStatus? {
        await loop.readState { $0.status(ofName: name) }
    }

    /// Returns the reports of all names in alphabetical order, or of only one.
    public func reports(only name: String? = nil) async -> [NameReport] {
        let (now, time) = (loop.clock.protocolTime, await time())
        return await loop.readState { node in
            let names = name.map { [$0] } ?? node.names.names
            let states = node.states(of: names, at: time)
            return names.compactMap { states[$0] }.map { state in
                let job = state.status.record.current?.job
                var report = NameReport(
                    state, age: job.flatMap { node.jobs?.jobTable.age(ofEnded: $0, now: now) })
                if [.checking, .failed].contains(report.state) {
                    report.wait = node.wait(ofCheck: state.name)
                }
                return report
            }
        }
    }

    /// Says which of the names that a request reads are not up to date.
    public func warnings(aboutInputsOf request: MosaicRequest) async -> [String] {
        var warnings: [String] = []
        for name in Set(request.resultInputs.map(\.job)).sorted() where ResultName.isValid(name) {
            guard let input = await reports(only: name).first, input.jobID != nil else { continue }
            if let trouble = input.error ?? input.warning {
                warnings.append("the input \(name) may be out of date: \(trouble)")
            } else if input.state == .updating {
                warnings.append("the input \(name) is being updated, and this job reads its former version")
            }
        }
        return warnings
    }

    /// Returns the request of a schedule as the user wrote it.
    public func request(of schedule: Schedule) async throws -> MosaicRequest {
        try await submitter.peerQueries.blocking { [runner] in try runner.store.request(of: schedule) }
    }

    /// What a user learns about a job that was submitted under a name.
    public struct Submission: Sendable {
        public let job: JobID
        /// The number of nodes that have stored the job's record.
        public let copies: Int
        public let warnings: [String]
        public let unconfirmed: [UnconfirmedNode]
    }

    /// Submits a job as the newest version of a name. With an interval, its request becomes the name's
    /// schedule.
    ///
    /// - Parameter token: the hash of the token whose revocation pauses the schedule.
    /// - Throws: `SubmitError`, `RequestError`, `ChangeNotStored`; `RuntimeError` if the name takes no such
    ///   job.
    public func submit(
        _ written: MosaicRequest, as name: String, every timing: ScheduleTiming?, id: JobID?, token: Digest?
    ) async throws -> Submission {
        let interval = timing?.interval
        let reads = written.resultInputs.map(\.job)
        if interval != nil, let cycle = await loop.readState({ $0.refusal(toLet: name, read: reads) }) {
            throw RequestError(cycle)
        }
        if let refusal = await loop.readState({
            $0.names.refusal(toAddTo: name, isScheduled: interval != nil)
        }) {
            throw RuntimeError(refusal)
        }
        let (job, due, user) = (id ?? .new(), await time(), CurrentClient.token?.name ?? "")
        // A schedule deletes its old versions, so it must not adopt the job of another user.
        guard await submitter.results.directory.job(job)?.header.owner ?? user == user else {
            throw SubmitError.idTaken("job \(job) belongs to another user; choose another id")
        }
        var template = written
        if interval != nil, template.search != nil { template.found = nil }
        var request = try await submitter.resolvingDates(of: template, at: Double(due), as: job)
        try request.validateNew()
        var version = NameVersion(job: job, due: due, inputs: 0, isScheduled: interval != nil)
        let bytes = try interval.map { _ in try Self.bytes(of: template, firstJob: job) }
        var warnings = await warnings(aboutInputsOf: written)
        if let bytes { version.inputs = try await snapshot(&request, of: job, template: Digest(of: bytes)) }
        let copies = try await submitter.submit(
            request, id: job, owner: user, title: ScheduleRunner.title(of: request, name: name, due: due))

        var schedule: Schedule?
        if let bytes, let interval {
            try await submitter.peerQueries.blocking { [runner] in try runner.store.keep(bytes) }
            schedule = Schedule(
                salt: job, request: Digest(of: bytes), interval: interval, anchor: due, user: user,
                token: token)
            schedule?.calendar = timing?.calendar
            warnings += try await submitter.peerQueries.blocking { [request, submitter] in
                try submitter.resources.scenes.unsharedPath(of: request).map {
                    [
                        "other nodes can update \(name) only if they see \($0) too; to let them read "
                            + "it from this node, add its folder to work.scene_roots"
                    ]
                } ?? []
            }
        }
        let unconfirmed = try await add(version, schedule, to: name, owner: user)
        guard let record = await status(name)?.record, record.versions.contains(where: { $0.job == job })
        else {
            throw RuntimeError(
                "job \(job) runs without its name, because \(name) was just removed or taken on another node")
        }
        if interval != nil { warnings += written.scheduleWarnings(at: Double(due)) }
        if interval != nil, record.versions.first(where: { $0.job == job })?.inputs == 0 {
            warnings.append(
                "the scenes could not all be listed just now, so the next check makes a new version even if "
                    + "nothing has changed")
        }
        if record.schedule?.isPaused == true {
            warnings.append("the schedule stays paused; to continue it, run arbutus schedule resume \(name)")
        }
        return Submission(job: job, copies: copies, warnings: warnings, unconfirmed: unconfirmed)
    }

    /// Adds a version to a name. If that is refused, the stored request of its schedule is removed again.
    private func add(_ version: NameVersion, _ schedule: Schedule?, to name: String, owner: String)
        async throws -> [UnconfirmedNode]
    {
        do {
            return try await change(name, .add(version, schedule, owner: owner))
        } catch let refusal as RuntimeError {
            // A client that repeats its request may have stored the same bytes before.
            if let digest = schedule?.request, await status(name)?.record.schedule?.request != digest {
                try await submitter.peerQueries.blocking { [runner] in try runner.store.forget(digest) }
            }
            throw refusal
        }
    }

    /// Gives the first job of a schedule the scenes of a snapshot, and returns its digest, or 0 without one.
    private func snapshot(_ request: inout MosaicRequest, of job: JobID, template: Digest) async throws
        -> UInt64
    {
        // A client repeats its request if the answer is lost, and the job must stay the same.
        if let known = await submitter.results.directory.job(job) {
            let first = try await submitter.plans.request(of: known)
            if request.hasPendingSearch { (request.search, request.found) = (first.search, first.found) }
            return 0
        }
        guard let check = await runner.firstCheck(of: request, template: template, submitter.results) else {
            return 0
        }
        request = try JSONDecoder().decode(MosaicRequest.self, from: Data(check.request))
        return check.inputs
    }

    /// Changes a name, waits until that is on disk, and returns the nodes that lack the change.
    ///
    /// - Throws: `ChangeNotStored`; `RuntimeError` if the change is refused.
    public func change(_ name: String, _ change: NameChange) async throws -> [UnconfirmedNode] {
        let answer = await submitter.waiters.answer(within: .seconds(10)) {
            loop.post(.name(.change(name: name, change, number: $0)))
        }
        if case .refused(let reason)? = answer { throw RuntimeError(reason) }
        guard answer != nil, let record = await loop.readState({ $0.names[name] }) else {
            throw ChangeNotStored("node \(submitter.resources.localID) is busy; try again")
        }
        submitter.resources.logger.notice("name \(name): \(change.summary)\(CurrentClient.logSuffix)")
        return try await confirmations.of(record)
    }

    private func time() async -> Int {
        let now = loop.clock.protocolTime
        return await loop.readState { $0.clusterTime(now: now) } ?? Int(loop.clock.unixTime)
    }

    /// - Throws: `RequestError` if the request cannot be that of a schedule.
    private static func bytes(of template: MosaicRequest, firstJob: JobID) throws -> [UInt8] {
        let bytes = try NameStore.bytes(of: template, firstJob: firstJob)
        guard bytes.count <= NameStore.maxRequestBytes else {
            throw RequestError(
                "the request with its shapes and models takes \(bytes.count >> 20) MiB, and the limit for a "
                    + "schedule is \(NameStore.maxRequestBytes >> 20) MiB; give the large files by URL")
        }
        return bytes
    }
}

extension NameChange {
    /// Describes the change for the log.
    fileprivate var summary: String {
        switch self {
        case .add(let version, let schedule, _):
            "job \(version.job) added" + (schedule == nil ? "" : " with a schedule")
        case .pause: "paused"
        case .resume: "resumed"
        case .setInterval(let seconds, let calendar):
            "interval set to \(ScheduleTiming(interval: seconds, calendar: calendar))"
        case .runNow: "update requested"
        case .remove: "removed"
        }
    }
}
