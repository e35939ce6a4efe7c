/// How long ended jobs stay (`jobs.keep`). Ages outlive a restart by the clock on the wall, and that may be
/// wrong. So a node asks others how old a job is before it deletes it for all. The youngest answer counts.
struct JobLifetime: Sendable {
    /// A node that was away may not know yet that a job was resumed.
    static let lookingAround = Span.seconds(600)
    static let answersWithin = Span.seconds(60)
    /// Nodes that are asked about a job.
    static let maxAsked = 5

    /// What to do with jobs that seem old enough.
    struct Verdict {
        /// Others are to be asked for the age of these.
        var doubted: [JobID] = []
        /// These go.
        var over: [JobID] = []
        /// Others saw these end later, at that time.
        var younger: [JobID: Instant] = [:]
    }

    private struct Question {
        let asked: Instant
        var latestEnd: Instant
        var isAnswered = false
    }

    private let span: Span
    private let from: Instant
    private var questions: [JobID: Question] = [:]
    /// When there is something to judge.
    private(set) var due: Instant?

    init(_ span: Span, now: Instant) {
        (self.span, from) = (span, now + Self.lookingAround)
        due = from
    }

    /// A job ended then.
    mutating func ended(_ job: JobID, at end: Instant) {
        if questions[job] == nil { wake(at: max(end + span, from)) }
    }

    /// A peer saw a job end so long ago; zero means that it does not know.
    mutating func heard(_ age: Span, of job: JobID, now: Instant) {
        guard age > .zero, let question = questions[job] else { return }
        questions[job]?.latestEnd = max(question.latestEnd, now - age)
        questions[job]?.isAnswered = true
    }

    /// Judges all ended jobs by the time of their end.
    ///
    /// - Parameters:
    ///   - most: so many jobs are asked about at a time.
    ///   - isAlone: there is nobody who could answer, now or later.
    mutating func judge(_ ends: [JobID: Instant], most: Int, isAlone: Bool, now: Instant) -> Verdict {
        due = nil
        // A job that was resumed meanwhile is young again.
        questions = questions.filter { question in ends[question.key].map { $0 + span <= now } ?? false }
        var verdict = Verdict()
        var old: [(job: JobID, end: Instant)] = []
        for (job, end) in ends {
            if end + span > now { wake(at: max(end + span, from)) } else { old.append((job, end)) }
        }
        for (job, end) in old.sorted(by: { $0.job < $1.job }) {
            if let question = questions[job], question.asked + Self.answersWithin > now {
                wake(at: question.asked + Self.answersWithin)
            } else if let question = questions[job], question.isAnswered || isAlone {
                questions[job] = nil
                if question.latestEnd + span <= now {
                    verdict.over.append(job)
                } else {
                    verdict.younger[job] = question.latestEnd
                    wake(at: question.latestEnd + span)
                }
            } else {
                // Nobody was asked yet, or nobody answered.
                wake(at: now + Self.answersWithin)
                guard questions[job] != nil || questions.count < most else { continue }
                questions[job] = Question(asked: now, latestEnd: end)
                verdict.doubted.append(job)
            }
        }
        return verdict
    }

    private mutating func wake(at time: Instant) { due = min(due ?? time, time) }
}
