import Basics
import Cluster
import Foundation
import Logging
import NodeState
import NodeWork
import Requests
import Synchronization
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
    /// The signal that cancels the running check of each name.
    private let checks = Mutex<[String: StopSignal]>([:])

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

    /// Starts an action. It is called on the protocol's thread.
    func perform(_ action: NameAction) {
        switch action {
        case .persist(let record): store.persist(record)
        case .answered(let number, let answer): waiters.answered(number, answer)
        case .check(let update): start(update)
        case .cancel(let update): checks.withLock { $0.removeValue(forKey: update.name) }?.set()
        case .submit(let update, let bytes):
            Task { [self] in report(await .of { try await submit(update, bytes) }, of: update) }
        }
    }

    private func start(_ update: ScheduledUpdate) {
        guard let results = submitter()?.results else { return }
        let stop = StopSignal()
        checks.withLock { $0[update.name] = stop }
        resources.inquiries.start(for: .init(.check, user: update.schedule.user, stop: stop)) { [loop] in
            loop.post(.name(.checkWaits(update, reason: $0.map { "\($0)".withoutSecrets })))
        } _: { [self] inquiry -> NameEvent in
            var request = try store.request(of: update.schedule).resolvingDates(at: Double(update.due))
            request.completeJobIDs(update.inputs.mapValues(\.description))
            return try resources.reading(request) {
                .checked(
                    update, try check(request, update.schedule.request, update.current, results, inquiry))
            }
        } done: { [self] in
            checks.withLock { if $0[update.name] === stop { $0[update.name] = nil } }
            report($0, of: update)
        }
    }

    private func submit(_ update: ScheduledUpdate, _ bytes: [UInt8]) async throws -> NameEvent {
        guard let submitter = submitter() else { throw InquiryFailure.cancelled }
        let request = try JSONDecoder().decode(MosaicRequest.self, from: Data(bytes))
        let title = Self.title(of: request, name: update.name, due: update.due)
        do {
            try await CurrentClient.$client.withValue("the schedule \(update.name)") {
                _ = try await submitter.submit(
                    request, id: update.job, owner: update.schedule.user, title: title)
            }
        } catch SubmitError.idTaken {
            // Another node has made this update from another snapshot.
            return .submitted(update)
        }
        return .submitted(update)
    }

    private func report(_ outcome: Result<NameEvent, any Error>, of update: ScheduledUpdate) {
        do { loop.post(.name(try outcome.get())) } catch {
            guard error as? InquiryFailure != .cancelled else { return }
            let reason = "\(error)".withoutSecrets
            resources.logger.warning("cannot update \(update.name): \(reason)")
            loop.post(.name(.failed(update, reason: reason)))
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
        // The client's own timeout limits this, however well the search advances.
        let stop = StopSignal()
        resources.clock.after(.seconds(20)) { stop.set() }
        let endObserving = CurrentClient.connection?.observe { stop.set() }
        defer { endObserving?() }
        let owner = CurrentClient.$connection.withValue(stop) { CurrentClient.owner() }
        return try? await resources.inquire(about: request, for: owner) {
            try self.check(request, template, nil, results, $0)
        }
    }

    private func check(
        _ request: MosaicRequest, _ template: Digest, _ current: JobHeader?, _ results: JobResults,
        _ inquiry: Inquiry
    )
        throws -> CheckResult
    {
        let completed = try BlockingFuture.run {
            var request = request
            _ = try await results.completeIDs(in: &request)
            return request
        }
        return try planner.check(completed, template: template, against: current, as: inquiry)
    }
}
