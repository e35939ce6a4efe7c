package import API
import Basics
package import Cluster

extension NameReport {
    /// - Parameters:
    ///   - age: how long ago the current version ended.
    ///   - time: the cluster's time in seconds since 1970.
    package init(_ status: NameStatus, age: Span?, time: Int) {
        let record = status.record
        func text(_ seconds: Int) -> String { Timestamp.text(Double(seconds)) }
        let error = status.error(at: time)
        let isPaused = record.schedule?.isPaused == true || status.isRevoked
        let state: State =
            if status.running != nil { .updating } else if status.isChecking(at: time) {
                .checking
            } else if isPaused { .paused } else if error != nil { .failed } else {
                record.current == nil ? .empty : .current
            }
        let versions = status.jobs.map {
            Version(jobID: "\($0.job)", time: text($0.due), state: $1.jobState.rawValue)
        }
        self.init(name: record.name, state: state, versions: versions)
        owner = record.owner.isEmpty ? nil : record.owner
        jobID = record.current?.job.description
        ageSeconds = age.map { max(0, Int($0.seconds)) }
        self.error = error
        guard let schedule = record.schedule else { return }
        every = IntervalText.text(schedule.interval)
        paused = isPaused
        checked = text(record.check.due)
        next =
            isPaused
            ? nil : text(schedule.due(at: max(time, min(record.check.due, time + 60))) + schedule.interval)
    }
}

extension NameStatus {
    /// Says why the name is not kept up to date.
    fileprivate func error(at time: Int) -> String? {
        if isRevoked {
            return "its token was revoked; with a new one, run arbutus schedule resume \(record.name)"
        }
        if record.check.failures > 0 { return record.check.error }
        if let job = running, pendingDue(at: time) != nil, record.versions.first?.due == record.check.due {
            return "the next update is due, but job \(job.id) is still running"
                + (job.reason.isEmpty ? "" : ": \(job.reason.text)")
        }
        return failed.map { job in
            let outcome =
                job.jobState == .partial ? "has gaps" : job.jobState == .failed ? "failed" : "was cancelled"
            return "job \(job.id) \(outcome)" + (job.reason.isEmpty ? "" : ": \(job.reason.text)")
        }
    }
}
