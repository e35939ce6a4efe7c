/// Decides when ended jobs expire (`jobs.keep`). Across restarts, ages rely on the wall clock, which may be
/// wrong. So a node asks its peers for a job's age before deleting it everywhere, and uses the lowest answer.
struct JobLifetime: Sendable {
    /// Nothing expires this soon after a start, since the node may not know yet that a job was resumed.
    static let startupGrace = Span.seconds(600)
    /// How long peers may take to report a job's age.
    static let answersWithin = Span.seconds(60)
    /// The maximum number of peers that are asked about a job. One correct clock among them is enough.
    static let maxAsked = 5

    /// What to do with jobs that seem old enough.
    struct Verdict {
        /// The jobs whose age peers have to confirm.
        var toConfirm: [JobID] = []
        /// The jobs to delete.
        var over: [JobID] = []
        /// The jobs for which peers reported a later end, with that time.
        var younger: [JobID: Instant] = [:]
    }

    private struct AgeQuery {
        let asked: Instant
        var latestEnd: Instant
        var isAnswered = false
    }

    private let span: Span
    private let earliestExpiry: Instant
    private var ageQueries: [JobID: AgeQuery] = [:]
    /// The time of the next expiry check.
    private(set) var due: Instant?

    init(_ span: Span, now: Instant) {
        self.span = span
        earliestExpiry = now + Self.startupGrace
        due = earliestExpiry
    }

    /// Schedules the expiry check of a job that ended at `end`.
    mutating func ended(_ job: JobID, at end: Instant) {
        if ageQueries[job] == nil { wake(at: max(end + span, earliestExpiry)) }
    }

    /// Records a peer's answer that a job ended `age` ago. Zero means that the peer does not know.
    mutating func heard(_ age: Span, of job: JobID, now: Instant) {
        guard age > .zero, let query = ageQueries[job] else { return }
        ageQueries[job]?.latestEnd = max(query.latestEnd, now - age)
        ageQueries[job]?.isAnswered = true
    }

    /// Decides from their end times which jobs have expired.
    ///
    /// - Parameters:
    ///   - inputs: the jobs that running jobs read, or that names point to.
    ///   - most: the maximum number of jobs that peers are asked about at a time.
    ///   - isAlone: whether no peer could answer, now or later.
    mutating func judge(
        _ ends: [JobID: Instant], sparing inputs: Set<JobID> = [], most: Int, isAlone: Bool, now: Instant
    ) -> Verdict {
        due = nil
        // A job that was resumed meanwhile is no longer expired.
        ageQueries = ageQueries.filter { query in ends[query.key].map { $0 + span <= now } ?? false }
        var verdict = Verdict()
        var old: [(job: JobID, end: Instant)] = []
        for (job, end) in ends {
            if end + span > now { wake(at: max(end + span, earliestExpiry)) } else { old.append((job, end)) }
        }
        for (job, end) in old.sorted(by: { $0.job < $1.job }) {
            if inputs.contains(job) {
                wake(at: now + Self.answersWithin)
            } else if let query = ageQueries[job], query.asked + Self.answersWithin > now {
                wake(at: query.asked + Self.answersWithin)
            } else if let query = ageQueries[job], query.isAnswered || isAlone {
                ageQueries[job] = nil
                if query.latestEnd + span <= now {
                    verdict.over.append(job)
                } else {
                    verdict.younger[job] = query.latestEnd
                    wake(at: query.latestEnd + span)
                }
            } else {
                // Nobody was asked yet, or nobody answered.
                wake(at: now + Self.answersWithin)
                guard ageQueries[job] != nil || ageQueries.count < most else { continue }
                ageQueries[job] = AgeQuery(asked: now, latestEnd: end)
                verdict.toConfirm.append(job)
            }
        }
        return verdict
    }

    private mutating func wake(at time: Instant) { due = min(due ?? time, time) }
}
