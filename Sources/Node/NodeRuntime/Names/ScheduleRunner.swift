import Basics
import Cluster
import Foundation
import Logging
import NodeState
import NodeWork
import Requests
import Threads
import Transfers

/// Carries out the protocol's actions for names: it looks for changed inputs, and submits updates.
final class ScheduleRunner: Sendable {
    private static let clockInterval = Duration.seconds(10)

    let store: NameStore
    private let resources: NodeResources
    private let planner: PlanMaker
    private let loop: NodeLoop
    private let waiters: Waiters
    private let submitter: @Sendable () -> JobSubmitter?
    /// Searches may take minutes, so they do not share the threads that serve clients.
    private let threads = TransferQueue(atOnce: 2)

    init(
        _ shell: JobShell, loop: NodeLoop, waiters: Waiters,
        submitter: @escaping @Sendable () -> JobSubmitter?
    ) {
        resources = shell.resources
        planner = shell.planner
        store = NameStore(resources, loop: loop)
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
            run(update) { [self] submitter in
                var request = try store.request(of: update.schedule).resolvingDates(at: Double(update.due))
                request.completeJobIDs(update.inputs.mapValues(\.description))
                let template = update.schedule.request
                return .checked(update, try check(request, template, update.current, submitter.results))
            }
        case .submit(let update, let bytes):
            run(update) { submitter in
                let request = try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
                let title = Self.title(of: request, name: update.name, due: update.due)
                do {
                    try BlockingFuture.run {
                        try await CurrentClient.$client.withValue("the schedule \(update.name)") {
                            _ = try await submitter.submit(
                                request, id: update.job, owner: update.schedule.user, title: title)
                        }
                    }
                } catch SubmitError.idTaken {
                    // Another node has made this update from another snapshot.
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

    /// Takes the snapshot for a schedule's first job, or returns nil if it cannot be had in time. The job
    /// itself reports any error.
    func firstCheck(of request: MosaicRequest, template: Digest, _ results: JobResults) async -> CheckResult?
    {
        let (checks, sink) = AsyncStream<CheckResult?>.makeStream()
        threads.add { sink.yield(try? self.check(request, template, nil, results)) }
        resources.clock.after(.seconds(20)) { sink.finish() }
        return await checks.first { _ in true } ?? nil
    }

    private func check(
        _ request: MosaicRequest, _ template: Digest, _ current: JobHeader?, _ results: JobResults
    )
        throws -> CheckResult
    {
        let completed = try BlockingFuture.run {
            var request = request
            _ = try await results.completeIDs(in: &request)
            return request
        }
        return try planner.check(completed, template: template, against: current)
    }

    /// Runs a step of an update, and reports its outcome.
    private func run(
        _ update: ScheduledUpdate, _ step: @escaping @Sendable (JobSubmitter) throws -> NameEvent
    ) {
        threads.add { [self] in
            guard let submitter = submitter() else { return }
            do { loop.post(.name(try step(submitter))) } catch {
                let reason = "\(error)".withoutSecrets
                resources.logger.warning("cannot update \(update.name): \(reason)")
                loop.post(.name(.failed(update, reason: reason)))
            }
        }
    }
}
