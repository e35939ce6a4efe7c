package import Cluster
import Foundation
package import Journals
package import NodeState
import Synchronization
package import Threads

/// Sets the creation and start times in job headers. They come from the clock when this node starts a run,
/// and from the job's history if an earlier release ran the job.
package final class JobStartTimes: Sendable {
    /// The times that release 0.4.0 and earlier ones kept in each node's journal.
    private struct Stored: Decodable {
        let created: Double
        let run: UInt32
        let started: Double
    }

    private static let maxJobsPerBatch = 20
    private static let prefix = "began "

    private let localID: NodeID
    private let clock: NodeClock
    private let post: @Sendable (JobEvent) -> Void
    /// The retry schedule for fetching histories, whose nodes may have been offline.
    private let retries = Mutex<[JobID: (next: NodeClock.Instant, pause: Duration)]>([:])

    package init(localID: NodeID, clock: NodeClock, post: @escaping @Sendable (JobEvent) -> Void) {
        self.localID = localID
        self.clock = clock
        self.post = post
    }

    /// Sets the start time of a running job that this node coordinates, if its header has none.
    package func headerChanged(_ header: JobHeader) {
        let run = header.state.run
        guard header.isLive, header.term.node == localID, header.dates?.run != run,
            run > .first || header.term.counter == 1
        else { return }
        let now = UInt32(seconds: clock.unixTime)
        let dates = JobDates(created: run == .first ? now : nil, run: run, started: now)
        post(.dated(header.id, dates))
    }

    /// Returns a batch of the jobs whose histories are due to be fetched.
    package func dueForFetch(_ jobs: [JobView]) -> [JobView] {
        let now = clock.now
        return retries.withLock { retries in
            let due = jobs.filter { job in retries[job.id].map { $0.next <= now } ?? true }
                .prefix(Self.maxJobsPerBatch)
            for job in due {
                let pause = retries[job.id].map { $0.pause * 2 } ?? .seconds(5)
                retries[job.id] = (now + pause, pause)
            }
            return Array(due)
        }
    }

    /// Sets a job's times from its history.
    package func learned(_ job: JobView, from history: JobHistory) {
        let report = JobHistoryReport(history, of: job, now: clock.unixTime)
        guard let created = report.begin else { return }
        retries.withLock { $0[job.id] = nil }
        let started = UInt32(seconds: report.timeline?.begin ?? created)
        let dates = JobDates(created: UInt32(seconds: created), run: RunID(job.run), started: started)
        post(.dated(job.id, dates))
    }

    /// Returns the journal key under which earlier releases stored a job's times.
    static func name(_ job: JobID) -> String { prefix + job.description }

    /// Returns the times that earlier releases stored. Unreadable ones are later derived from histories.
    package static func stored(in journal: Journal) throws -> [JobID: JobDates] {
        let decoder = JSONDecoder()
        return try journal.values(beginning: prefix).reduce(into: [:]) { all, value in
            guard let job = JobID(String(value.key.dropFirst(prefix.count))),
                let old = try? decoder.decode(Stored.self, from: Data(value.value))
            else { return }
            all[job] = JobDates(
                created: UInt32(seconds: old.created), run: RunID(old.run),
                started: UInt32(seconds: old.started))
        }
    }
}

extension UInt32 {
    /// Converts a time for `JobDates`, or returns nil if it is out of range.
    package init?(seconds: Double) { self.init(exactly: seconds.rounded(.down)) }
}
