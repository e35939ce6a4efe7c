import Cluster
import NodeRuntime
import Synchronization

/// How far running jobs are, for lists of jobs: asked of their coordinators at most once a second, however
/// many read the list.
final class TaskProgress: Sendable {
    private struct Known {
        var last = LiveEventID.none
        var share: Double?
        var asked = ContinuousClock.now
    }

    private static let every = Duration.seconds(1)
    private static let maxConcurrent = 64
    /// What nobody asked for so long is forgotten.
    private static let memory = Duration.seconds(60)
    /// A list does not wait longer for coordinators; the next one has what they say.
    private static let timeout = Duration.milliseconds(700)

    private let desk: any JobService
    private let known = Mutex<[JobID: Known]>([:])

    init(_ desk: any JobService) { self.desk = desk }

    /// The share of the tasks that are done, of each job that runs and whose coordinator has said it.
    func shares(of jobs: [JobView]) async -> [JobID: Double] {
        let running = jobs.filter { $0.state == .running }
        let due = known.withLock { known -> [JobView] in
            known = known.filter { ContinuousClock.now - $0.value.asked < Self.memory }
            let due = running.filter { job in
                known[job.id].map { ContinuousClock.now - $0.asked >= Self.every } ?? true
            }.sorted { one, other in
                // Those that were not asked for the longest time come first.
                guard let before = known[one.id]?.asked else { return known[other.id] != nil }
                return known[other.id].map { before < $0.asked } ?? false
            }.prefix(Self.maxConcurrent)
            for job in due { known[job.id, default: Known()].asked = .now }
            return Array(due)
        }
        let asking = Task {
            await withTaskGroup(of: Void.self) { group in
                for job in due { group.addTask { await self.ask(job) } }
            }
        }
        if !due.isEmpty { await Self.wait(for: asking) }
        return known.withLock { known in
            running.reduce(into: [:]) { $0[$1.id] = known[$1.id]?.share }
        }
    }

    private func ask(_ job: JobView) async {
        let last = known.withLock { $0[job.id]?.last ?? LiveEventID.none }
        let found: LiveEvents?
        do { found = try await desk.events(of: job, after: last) } catch {
            // The coordinator cannot be reached; it is asked again for the next list.
            return
        }
        guard let found else { return }
        let shares = found.events.compactMap { event -> Double? in
            guard case .state(let progress) = event.what, progress.count > 0 else { return nil }
            return Double(progress.done) / Double(progress.count)
        }
        known.withLock { known in
            guard known[job.id] != nil else { return }
            known[job.id]?.last = found.last
            if let share = shares.last { known[job.id]?.share = share }
        }
    }

    /// Returns when the work is done, or has taken too long; it goes on then.
    private static func wait(for work: Task<Void, Never>) async {
        let ends = AsyncStream<Void>.makeStream()
        let timer = Task {
            do { try await Task.sleep(for: Self.timeout) } catch { return }
            ends.continuation.finish()
        }
        Task {
            await work.value
            ends.continuation.finish()
        }
        for await _ in ends.stream {}
        timer.cancel()
    }
}
