import Cluster
import NodeState
import Synchronization
import Threads

/// Caches the progress of running jobs for job lists. Each job's coordinator is queried at most once a
/// second, however many clients read the list.
final class TaskProgress: Sendable {
    private struct CachedProgress {
        var last = LiveEventID.none
        var fraction: Double?
        var requestedAt: NodeClock.Instant
    }

    private static let refreshInterval = Duration.seconds(1)
    private static let maxConcurrent = 64
    /// Entries that have not been refreshed for this long are evicted.
    private static let retention = Duration.seconds(60)
    /// The longest wait for coordinators; later replies appear in the next list.
    private static let timeout = Duration.milliseconds(700)

    private let service: any JobService
    private let clock: NodeClock
    private let cache = Mutex<[JobID: CachedProgress]>([:])

    init(_ service: any JobService, clock: NodeClock) {
        self.service = service
        self.clock = clock
    }

    /// Returns the fraction of finished tasks for each running job whose coordinator has reported it.
    func fractionsDone(of jobs: [JobView]) async -> [JobID: Double] {
        let running = jobs.filter { $0.state == .running }
        let outdated = cache.withLock { cache -> [JobView] in
            cache = cache.filter { clock.now - $0.value.requestedAt < Self.retention }
            let outdated = running.filter { job in
                cache[job.id].map { clock.now - $0.requestedAt >= Self.refreshInterval } ?? true
            }.sorted { one, other in
                // The least recently queried jobs come first.
                guard let before = cache[one.id]?.requestedAt else { return cache[other.id] != nil }
                return cache[other.id].map { before < $0.requestedAt } ?? false
            }.prefix(Self.maxConcurrent)
            for job in outdated {
                cache[job.id, default: CachedProgress(requestedAt: clock.now)].requestedAt = clock.now
            }
            return Array(outdated)
        }
        let refreshing = Task {
            await withTaskGroup(of: Void.self) { group in
                for job in outdated { group.addTask { await self.refresh(job) } }
            }
        }
        if !outdated.isEmpty { await clock.wait(for: refreshing, atMost: Self.timeout) }
        return cache.withLock { cache in
            running.reduce(into: [:]) { $0[$1.id] = cache[$1.id]?.fraction }
        }
    }

    private func refresh(_ job: JobView) async {
        let last = cache.withLock { $0[job.id]?.last ?? LiveEventID.none }
        // A coordinator that cannot be reached is asked again for the next list.
        guard let found = try? await service.events(of: job, after: last) else { return }
        let fractions = found.events.compactMap { event -> Double? in
            guard case .state(let progress) = event.what, progress.count > 0 else { return nil }
            return Double(progress.done) / Double(progress.count)
        }
        cache.withLock { cache in
            guard cache[job.id] != nil else { return }
            cache[job.id]?.last = found.last
            if let fraction = fractions.last { cache[job.id]?.fraction = fraction }
        }
    }
}
