import Basics
import Cluster
import Engine
import Foundation
import Logging
import NodeState
import NodeWork
import Plans
import Requests
import Threads
import Transfers

/// Carries out the protocol's actions for names: it looks for changed inputs, and submits updates.
final class ScheduleRunner: Sendable {
    private static let clockInterval = Duration.seconds(10)

    /// A check waits this long for the update of a named input. After that, the update's job waits instead.
    private static let inputTimeout = Duration.seconds(300)

    let store: NameStore
    private let resources: NodeResources
    private let loop: NodeLoop
    private let waiters: Waiters
    private let submitter: @Sendable () -> JobSubmitter?
    /// Searches may take minutes, so they do not share the threads that serve clients.
    private let threads = TransferQueue(atOnce: 2)

    init(
        _ resources: NodeResources, loop: NodeLoop, waiters: Waiters,
        submitter: @escaping @Sendable () -> JobSubmitter?
    ) {
        store = NameStore(resources, loop: loop)
        self.resources = resources
        self.loop = loop
        self.waiters = waiters
        self.submitter = submitter
    }

    /// Tells the protocol the time of day, now and for as long as the node exists.
    func reportClock() {
        loop.post(.name(.clock(Int(resources.clock.unixTime))))
        resources.clock.after(Self.clockInterval) { [weak self] in self?.reportClock() }
    }

    func shutDown() {
        threads.close()
        store.flush()
    }

    /// Starts an action. It is called on the protocol's thread.
    func perform(_ action: NameAction) {
        switch action {
        case .persist(let record): store.persist(record)
        case .answered(let number, let answer): waiters.answered(number, answer)
        case .check(let update):
            run(update, waiting: Self.inputTimeout) { [self] request, submitter in
                // A running input cannot be listed yet. Unknown inputs always lead to a job.
                if try readsRunningJob(request, submitter.results) {
                    return .checked(update, inputs: 0, isStale: false)
                }
                let inputs = try hashOfInputs(
                    of: request, template: update.schedule.request, submitter.results)
                return .checked(
                    update, inputs: inputs,
                    isStale: try lacksScenes(update.name, of: request, inputs, submitter))
            }
        case .submit(let update):
            run(update, waiting: .zero) { request, submitter in
                let title = Self.title(of: request, name: update.name, due: update.due)
                do {
                    try BlockingFuture.run {
                        try await CurrentClient.$client.withValue("the schedule \(update.name)") {
                            _ = try await submitter.submit(
                                request, id: update.job, owner: update.schedule.user, title: title)
                        }
                    }
                } catch SubmitError.idTaken {
                    // Another node has made this update from other versions of the named inputs.
                    return .submitted(update)
                }
                return .submitted(update)
            }
        }
    }

    /// Returns the title of a version, such as `styria-ndvi, 2026-07-15`.
    static func title(of request: MosaicRequest, name: String, due: Int) -> String {
        JobHeader.title(request.title ?? "\(name), \(Timestamp.day(Double(due)))")
    }

    /// Returns `NameVersion.inputs` for a request with fixed dates. Blocks.
    func hashOfInputs(of request: MosaicRequest, template: Digest, _ results: JobResults) throws -> UInt64 {
        let completed = try BlockingFuture.run {
            var request = request
            _ = try await results.completeIDs(in: &request)
            return request
        }
        return try resources.scenes.hashOfInputs(of: completed, template: template)
    }

    /// Returns the hash for a schedule's first job, or 0 if it cannot be had in time. The job itself reports
    /// any error.
    func firstHash(of request: MosaicRequest, template: Digest, _ results: JobResults) async -> UInt64 {
        let (hashes, sink) = AsyncStream<UInt64>.makeStream()
        threads.add { sink.yield((try? self.hashOfInputs(of: request, template: template, results)) ?? 0) }
        resources.clock.after(.seconds(20)) { sink.finish() }
        return await hashes.first { _ in true } ?? 0
    }

    /// Returns whether the current version has the same inputs, but skipped a scene that can be read now.
    /// Catalogues sometimes list an item before its files exist.
    private func lacksScenes(
        _ name: String, of request: MosaicRequest, _ inputs: UInt64, _ submitter: JobSubmitter
    ) throws -> Bool {
        guard let current = try status(name).name?.jobs.first(where: \.version.wasComplete), inputs != 0,
            current.version.inputs == inputs
        else { return false }
        // A version whose plan is offline is made again.
        guard
            let plan = try? BlockingFuture.run({
                try await submitter.plans.content(of: JobView(current.header))?.plan
            })
        else { return true }
        guard plan.jobWarnings?.contains(where: { $0.code == .scenesUnusable }) == true else { return false }
        do {
            return try resources.scenes.usableSceneCount(of: request) > plan.scenes.count
        } catch is TooManyScenes {
            // Only the sheets could open that many scenes.
            return false
        }
    }

    private func readsRunningJob(_ request: MosaicRequest, _ results: JobResults) throws -> Bool {
        try request.resultInputs.compactMap { JobID($0.job) }.contains { id in
            try BlockingFuture.run { await results.directory.jobIncludingDeleted(id)?.state == .running }
        }
    }

    /// Returns the state of a name, and whether its schedule is about to be checked. Blocks.
    private func status(_ name: String) throws -> (name: NameStatus?, isChecking: Bool) {
        let now = resources.clock.protocolTime
        guard
            let (status, time) = loop.readStateBlocking(
                within: .seconds(30), { ($0.status(ofName: name), $0.clusterTime(now: now)) })
        else {
            throw RuntimeError("node \(resources.localID) is busy")
        }
        return (status, status?.isChecking(at: time ?? 0) == true)
    }

    /// Runs a step of an update. A named input that is being updated stands for its new version, because a
    /// chain of schedules would otherwise lag by one interval for each link.
    private func run(
        _ update: ScheduledUpdate, waiting timeLeft: Duration,
        _ step: @escaping @Sendable (MosaicRequest, JobSubmitter) throws -> NameEvent
    ) {
        threads.add { [self] in
            guard let submitter = submitter() else { return }
            do {
                var request = try store.request(of: update.schedule).resolvingDates(at: Double(update.due))
                for name in Set(request.resultInputs.map(\.job)) where ResultName.isValid(name) {
                    let (input, isChecking) = try status(name)
                    if isChecking || input?.running != nil, name != update.name, timeLeft > .zero {
                        if timeLeft == Self.inputTimeout {
                            resources.logger.info("the update of \(update.name) waits for \(name)")
                        }
                        return resources.clock.after(.seconds(2)) {
                            self.run(update, waiting: timeLeft - .seconds(2), step)
                        }
                    }
                    if let job = input?.running?.id ?? input?.target {
                        request.completeJobIDs([name: "\(job)"])
                    }
                }
                loop.post(.name(try step(request, submitter)))
            } catch {
                let reason = "\(error)".withoutSecrets
                resources.logger.warning("cannot update \(update.name): \(reason)")
                loop.post(.name(.failed(update, reason: reason)))
            }
        }
    }
}
