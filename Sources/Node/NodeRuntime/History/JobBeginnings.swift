import Cluster
import Foundation
import Journals
import Logging
import Synchronization

/// When the jobs of the cluster began, as this node heard it or read it in their histories. Kept in the
/// journal.
final class JobBeginnings: Sendable {
    private struct Beginning: Codable {
        var created: Double
        var run: UInt32
        var started: Double
    }

    /// What runs when this node starts may have begun long before; so long it takes at most to hear of it.
    private static let arrival = 10.0

    private let journal: Journal
    private let logger: Logger
    private let queue = DispatchQueue(label: "arbutus beginnings")
    /// Those that were looked up, also in vain.
    private let known = Mutex<[JobID: Beginning?]>([:])
    /// When the histories of which jobs are asked for again: nodes that have them may have been away.
    private let asked = Mutex<[JobID: (next: ContinuousClock.Instant, pause: Duration)]>([:])
    private static let maxAsked = 20
    private let start = Date().timeIntervalSince1970

    init(journal: Journal, logger: Logger) { (self.journal, self.logger) = (journal, logger) }

    /// A job's header is new or changed.
    func heard(_ header: JobHeader) {
        guard header.isLive else { return }
        let (job, run, now) = (header.id, header.state.run.number, Date().timeIntervalSince1970)
        let isNew = now - start > Self.arrival || [.accepted, .planning].contains(header.reign.phase)
        queue.async { [self] in
            if let old = beginning(of: job) {
                guard old.run < run else { return }
                keep(Beginning(created: old.created, run: run, started: now), job)
            } else if isNew, run == 1 {
                keep(Beginning(created: now, run: run, started: now), job)
            }
        }
    }

    /// When the job and its last run began.
    func times(of job: JobID) -> JobTimes {
        beginning(of: job).map { JobTimes(created: $0.created, started: $0.started) } ?? JobTimes()
    }

    /// Some of the jobs, whose histories are to be read now.
    func toLearn(_ jobs: [JobView]) -> [JobView] {
        let now = ContinuousClock.now
        return asked.withLock { asked in
            let due = jobs.filter { job in asked[job.id].map { $0.next <= now } ?? true }
                .prefix(Self.maxAsked)
            for job in due {
                let pause = asked[job.id].map { $0.pause * 2 } ?? .seconds(5)
                asked[job.id] = (now + pause, pause)
            }
            return Array(due)
        }
    }

    /// A job's history was read.
    func learned(_ job: JobView, created: Double?, started: Double?) {
        guard let created else { return }
        queue.async { [self] in
            guard beginning(of: job.id) == nil else { return }
            keep(Beginning(created: created, run: job.run, started: started ?? created), job.id)
        }
    }

    func forget(_ job: JobID) {
        asked.withLock { $0[job] = nil }
        queue.async { [self] in
            known.withLock { $0[job] = nil }
            do { try journal.removeValue(Self.name(job)) } catch { logger.warning("\(error)") }
        }
    }

    private static func name(_ job: JobID) -> String { "began \(job)" }

    private func beginning(of job: JobID) -> Beginning? {
        known.withLock { known in
            if let known = known[job] { return known }
            var found: Beginning?
            do {
                found = try journal.value(Self.name(job)).map {
                    try JSONDecoder().decode(Beginning.self, from: Data($0))
                }
            } catch { logger.warning("cannot read when job \(job) began: \(error)") }
            known[job] = .some(found)
            return found
        }
    }

    private func keep(_ beginning: Beginning, _ job: JobID) {
        known.withLock { $0[job] = beginning }
        do { try journal.setValue(Self.name(job), Array(try JSONEncoder().encode(beginning))) } catch {
            logger.warning("cannot keep when job \(job) began: \(error)")
        }
    }
}
