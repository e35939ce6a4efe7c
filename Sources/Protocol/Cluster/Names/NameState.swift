/// What follows from the status of a name, from its named inputs and from the time. Schedules decide by it,
/// and users see it.
public struct NameState: Sendable {
    /// A check whose due time is further ahead, in seconds, was made by a wrong clock.
    private static let clockTolerance = 60

    /// What the name is doing. The first case that applies counts.
    public enum Kind: Sendable {
        case updating
        /// An update is due, or a named input is being checked or updated.
        case checking
        /// The schedule is paused, or that of a named input.
        case paused
        case failed
        /// All versions were deleted.
        case empty
        case current
    }

    public let status: NameStatus
    public private(set) var kind = Kind.current
    /// Says why the name is not kept up to date.
    public private(set) var error: String?
    /// Says what else users of the result should know.
    public private(set) var warning: String?
    /// The named input whose check or update this name waits for.
    public private(set) var awaitedInput: String?
    /// The next due time, unless the schedule is paused.
    public private(set) var next: Int?
    /// The due time that has to be served. Missed times collapse into the last.
    private(set) var due: Int?
    /// Whether a named input has a newer version than the current version has read.
    private(set) var isOutdated = false
    /// The jobs that the named inputs stand for.
    private(set) var inputJobs: [String: JobID] = [:]

    /// The state of a schedule that reads its own result, which is never due.
    init(_ status: NameStatus, cycle: [String]) {
        self.status = status
        kind = .failed
        error = NameInputs.refusal(of: cycle)
    }

    /// - Parameters:
    ///   - inputs: the names that the schedule reads, with a nil state if there is no such name.
    ///   - period: returns the due times around a time.
    init(
        _ status: NameStatus, inputs: [(name: String, state: NameState?)] = [], at time: Int,
        fault: DeliberateFault? = nil,
        period: (Schedule, Int) -> Range<Int> = { $0.period(at: $1) }
    ) {
        self.status = status
        let (record, known) = (status.record, inputs.compactMap(\.state))
        func moved(since job: JobHeader?) -> [NameStatus] {
            guard let job, !fault.isInjected.namedInputsIgnored else { return [] }
            return known.map(\.status).filter { $0.hasMoved(since: job) }
        }
        let newer = moved(since: status.currentJob)
        let untried = newer.isEmpty && record.current != nil ? [] : moved(since: status.jobs.first?.header)
        isOutdated = !newer.isEmpty
        for input in known { inputJobs[input.name] = input.status.target }
        let isPaused = record.schedule?.isPaused == true || status.isRevoked
        let regular = record.schedule.map { period($0, time).lowerBound }
        due = Self.due(of: status, regular: regular, changed: untried.compactMap(\.record.current?.due), time)
        if let schedule = record.schedule, !isPaused {
            next = period(schedule, max(time, min(record.check.due, time + Self.clockTolerance))).upperBound
        }
        // An input that has a new version is not awaited, because it may never be idle.
        let busy = known.filter { [.updating, .checking].contains($0.kind) }
        awaitedInput = busy.first { input in !untried.contains { $0.record.name == input.name } }?.name

        let isOverdue = regular.map { $0 > record.check.due } == true && !isPaused
        error = ownError(isOverdue: isOverdue) ?? inputs.lazy.compactMap(Self.error(ofInput:)).first
        let idle = known.first { $0.kind == .paused }.map { "its input \($0.name) is not being updated" }
        let stale = newer.first.map { "its input \($0.record.name) has a newer version" }
        if status.running != nil {
            kind = .updating
        } else if isChecking {
            kind = .checking
        } else if isPaused {
            kind = .paused
        } else if error == nil, !busy.isEmpty {
            kind = .checking
        } else if error != nil || isOutdated {
            (kind, error) = (.failed, error ?? stale)
        } else if idle != nil {
            kind = .paused
        } else if record.current == nil {
            kind = .empty
        }
        if kind != .checking, due == nil { awaitedInput = nil }
        let inherited = known.first { $0.status.record.current?.warning.isEmpty == false }.map {
            "its input \($0.name) has lost scenes; see arbutus schedule show \($0.name)"
        }
        let warnings = [record.current?.warning, inherited, kind == .paused ? stale ?? idle : nil]
        warning = warnings.compactMap(\.self).first { !$0.isEmpty }
    }

    /// The name itself.
    public var name: String { status.record.name }

    /// - Parameter changed: the due times of the inputs' versions that no update has read yet.
    private static func due(of status: NameStatus, regular: Int?, changed: [Int], _ time: Int) -> Int? {
        let (record, check) = (status.record, status.record.check)
        guard let regular, !status.isRevoked else { return nil }
        if record.trigger.number > check.trigger { return record.trigger.time }
        guard record.schedule?.isPaused == false else { return nil }
        if regular > check.due || check.due > time + clockTolerance { return regular }
        return check.failures > 0 ? check.due : changed.max().map { max(check.due, min($0, time)) }
    }

    /// Whether a node is about to look for changes, or has submitted a job that is not known here yet.
    private var isChecking: Bool {
        let record = status.record
        guard record.schedule != nil, !status.isRevoked else { return false }
        if record.trigger.number > record.check.trigger { return true }
        let isOnItsWay = record.versions.first.map {
            $0.job != status.jobs.first?.version.job && $0.due == record.check.due
        }
        return record.check.failures == 0 && (due != nil || isOnItsWay == true)
    }

    private func ownError(isOverdue: Bool) -> String? {
        let record = status.record
        if status.isRevoked {
            return "its token was revoked; with a new one, run arbutus schedule resume \(record.name)"
        }
        if record.check.failures > 0 { return record.check.error }
        func reason(of job: JobHeader) -> String { job.reason.isEmpty ? "" : ": \(job.reason.text)" }
        if let job = status.running, isOverdue, record.versions.first?.due == record.check.due {
            return "the next update is due, but job \(job.id) is still running" + reason(of: job)
        }
        return status.failed.map { job in
            let outcome = job.state.outcome
            let text =
                outcome == .cancelled ? "was cancelled" : outcome.outputs == nil ? "failed" : "has gaps"
            return "job \(job.id) \(text)" + reason(of: job)
        }
    }

    private static func error(ofInput input: (name: String, state: NameState?)) -> String? {
        guard let state = input.state, state.kind != .empty else {
            return "its input \(input.name) has no result; submit a job with that name"
        }
        return state.error.map {
            "its input \(input.name) is not up to date: \($0)".cut(toBytes: UpdateCheck.errorLimit)
        }
    }
}
