import Cluster
import Foundation
import Journals
import Synchronization

/// Gives jobs their dates, which then travel in their headers: by the clock when this node begins a run, and
/// from their histories for jobs of earlier releases.
final class JobBeginnings: Sendable {
    /// What release 0.4.0 and earlier ones kept in the journal of each node.
    private struct Stored: Decodable {
        let created: Double
        let run: UInt32
        let started: Double
    }

    private static let maxAsked = 20
    private static let prefix = "began "

    private let own: NodeID
    private let loop: NodeLoop
    /// When the histories of which jobs are asked for again: nodes that have them may have been away.
    private let asked = Mutex<[JobID: (next: ContinuousClock.Instant, pause: Duration)]>([:])

    init(own: NodeID, loop: NodeLoop) { (self.own, self.loop) = (own, loop) }

    /// A job's header is new or changed.
    func heard(_ header: JobHeader) {
        let (run, coordinator) = (header.state.run, header.term.node)
        guard header.isLive, header.dates?.run != run, run > .first || header.term.counter == 1 else {
            return
        }
        let now = UInt32(seconds: Date().timeIntervalSince1970)
        let event = JobEvent.dated(
            header.id, JobDates(created: run == .first ? now : nil, run: run, started: now))
        guard coordinator != own else { return loop.post(.job(event)) }
        // A coordinator of an earlier release dates nothing.
        guard [.accepted, .planning].contains(header.reign.phase) else { return }
        loop.ask { [loop] in if $0.jobs?.view[coordinator]?.keepsJobs == false { loop.post(.job(event)) } }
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
    func learned(_ job: JobView, from history: JobHistory) {
        let story = JobStory(history, of: job, now: Date().timeIntervalSince1970)
        guard let created = story.begin else { return }
        asked.withLock { $0[job.id] = nil }
        let started = UInt32(seconds: story.timeline?.begin ?? created)
        let dates = JobDates(created: UInt32(seconds: created), run: RunID(job.run), started: started)
        loop.post(.job(.dated(job.id, dates)))
    }

    /// The journal's name for what an earlier release kept of a job.
    static func name(_ job: JobID) -> String { prefix + job.description }

    /// The dates that an earlier release kept. Those that cannot be read follow from the histories.
    static func stored(in journal: Journal) throws -> [JobID: JobDates] {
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
    /// A time as `JobDates` has it; nil for one that no clock should show.
    init?(seconds: Double) { self.init(exactly: seconds.rounded(.down)) }
}
