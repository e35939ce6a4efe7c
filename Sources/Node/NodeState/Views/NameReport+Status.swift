package import API
import Basics
package import Cluster

extension NameReport {
    /// - Parameter age: how long ago the current version ended.
    package init(_ name: NameState, age: Span?) {
        let (status, record) = (name.status, name.status.record)
        func text(_ seconds: Int) -> String { Timestamp.text(Double(seconds)) }
        let state: State =
            switch name.kind {
            case .updating: .updating
            case .checking: .checking
            case .paused: .paused
            case .failed: .failed
            case .empty: .empty
            case .current: .current
            }
        let versions = status.jobs.map {
            Version(jobID: "\($0.job)", time: text($0.due), state: $1.jobState.rawValue)
        }
        self.init(name: record.name, state: state, versions: versions)
        owner = record.owner.isEmpty ? nil : record.owner
        jobID = record.current?.job.description
        ageSeconds = age.map { max(0, Int($0.seconds)) }
        (error, warning, waitsFor) = (name.error, name.warning, name.awaitedInput)
        guard let schedule = record.schedule else { return }
        every = "\(ScheduleTiming(interval: schedule.interval, calendar: schedule.calendar))"
        intervalSeconds = schedule.interval
        paused = schedule.isPaused || status.isRevoked
        checked = text(record.check.due)
        succeeded = record.check.lastSuccess.map(text)
        next = name.next.map(text)
    }
}
