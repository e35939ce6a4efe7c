public import API
package import Cluster
package import Threads

/// The status of copying a job's outputs to object storage.
public struct StorageCopyStatus: Codable, Equatable, Sendable {
    /// The state that the copy has reached.
    public enum State: String, Codable, Sendable { case waiting, copying, copied }

    public var state: State
    /// The URL of the destination folder, such as `s3://bucket/mosaics/JOB/CONTENT`.
    public var address: String
    /// The error that delays the copy, with its remedy, or nil if the copy is merely queued.
    public var reason: String?

    /// The status in the form of the HTTP API.
    public var report: CopyReport { CopyReport(state: state.rawValue, address: address, reason: reason) }
}

/// Tracks the copies of all jobs in object storage, and schedules their checks and retries. One replica node
/// uploads a job's outputs, and another takes over if it fails or disappears.
package struct CopyTracker {
    package typealias Time = NodeClock.Instant

    /// The action to take after querying the other replica nodes.
    package enum CopyDecision: Equatable {
        /// Another node has made the copy, is making it, or will make it.
        case leave(StorageCopyStatus)
        case copy
        /// No queried node uses this store.
        case wait
    }

    private struct Entry {
        /// The path relative to the store's folder.
        let name: String
        var status: StorageCopyStatus
        var next: Time
        var pause = CopyTracker.shortestPause
    }

    private static let shortestPause = Duration.seconds(1)
    /// The longest interval between checks, and thus the delay in noticing that an uploader has stopped.
    private static let longestPause = Duration.seconds(15)
    private static let minBackOff = Duration.seconds(5)
    private static let maxBackOff = Duration.seconds(600)
    /// The maximum number of concurrent copies.
    package static let atOnce = 2

    private var entries: [JobID: Entry] = [:]
    /// The back-off after a failure, during which the store gets no requests.
    private var backOff: (end: Time, length: Duration, reason: String)?

    /// The names of completed copies, which need no check after a restart.
    package private(set) var copied: Set<String>

    package init(copied: Set<String> = []) { self.copied = copied }

    /// Returns the jobs whose copies are due for a check, and forgets all that are not in `jobs`.
    ///
    /// - Parameter destination: returns the relative path and the URL of a job's copy.
    package mutating func due(
        _ jobs: [JobHeader], now: Time, _ destination: (JobHeader) -> (name: String, address: String)?
    ) -> [JobHeader] {
        var (remaining, due): ([JobID: Entry], [JobHeader]) = ([:], [])
        for job in jobs where !job.isLive {
            guard let (name, address) = destination(job) else { continue }
            var entry = entries[job.id]
            if entry?.name != name {
                let state = copied.contains(name) ? StorageCopyStatus.State.copied : .waiting
                entry = Entry(
                    name: name, status: StorageCopyStatus(state: state, address: address), next: now)
            }
            remaining[job.id] = entry
            if let entry, entry.status.state == .waiting, entry.next <= now { due.append(job) }
        }
        entries = remaining
        copied.formIntersection(remaining.values.map(\.name))
        return due
    }

    /// Decides whether this node uploads now. The replica nodes take turns in the order of their ids.
    package static func turn(
        of localID: NodeID, among replicas: [NodeID], statuses: [NodeID: StorageCopyStatus]
    )
        -> CopyDecision
    {
        for state in [StorageCopyStatus.State.copied, .copying] {
            if let other = statuses.values.first(where: { $0.state == state }) { return .leave(other) }
        }
        let isReplica = replicas.contains(localID)
        for replica in replicas where !isReplica || replica < localID {
            if let other = statuses[replica], other.reason == nil || !isReplica { return .leave(other) }
        }
        return isReplica ? .copy : .wait
    }

    /// Records a decision, and returns whether to start the copy now.
    package mutating func take(_ turn: CopyDecision, _ job: JobID, now: Time) -> Bool {
        guard var entry = entries[job] else { return false }
        defer { entries[job] = entry }
        entry.next = now + entry.pause
        entry.pause = min(entry.pause * 2, Self.longestPause)
        switch turn {
        case .wait: return false
        case .leave(let other):
            // Another node's unfinished copy may still fail, so it is checked again later.
            guard other.state == .copied else { return false }
            copied.insert(entry.name)
            entry.status = other
            return false
        case .copy:
            guard entries.values.count(where: { $0.status.state == .copying }) < Self.atOnce,
                backOff.map({ $0.end <= now }) ?? true
            else { return false }
            entry.status.state = .copying
            return true
        }
    }

    /// Returns whether a job has been polled for long enough that all nodes should know of its end.
    package func hasWaited(_ job: JobID) -> Bool { entries[job]?.pause == Self.longestPause }

    package mutating func succeeded(_ job: JobID) {
        backOff = nil
        guard let entry = entries[job] else { return }
        copied.insert(entry.name)
        entries[job]?.status = StorageCopyStatus(state: .copied, address: entry.status.address)
    }

    /// Records a failure of the whole store. Returns the back-off time, or nil if one is already running.
    package mutating func storeFailed(_ job: JobID, _ reason: String, now: Time) -> Duration? {
        entries[job]?.status.state = .waiting
        if let backOff, backOff.end > now { return nil }
        let length = min(Self.maxBackOff, max(Self.minBackOff, (backOff?.length ?? .zero) * 2))
        backOff = (now + length, length, reason)
        return length
    }

    /// Records a failure that affects only this job.
    package mutating func jobFailed(_ job: JobID, _ reason: String, now: Time) {
        entries[job]?.status.state = .waiting
        entries[job]?.status.reason = reason
        entries[job]?.next = now + Self.maxBackOff
    }

    /// Returns the status of a job's copy, or nil if there is nothing to copy.
    package func status(of job: JobID) -> StorageCopyStatus? {
        guard var status = entries[job]?.status else { return nil }
        if status.state == .waiting { status.reason = status.reason ?? backOff?.reason }
        return status
    }
}
