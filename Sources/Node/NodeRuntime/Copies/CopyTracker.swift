public import API
import Cluster

/// How the copy of a job's outputs in object storage stands.
public struct CopyStanding: Codable, Equatable, Sendable {
    /// What happens to it.
    public enum State: String, Codable, Sendable { case waiting, copying, copied }

    public var state: State
    /// The folder with the files, as other programs take it: `s3://bucket/mosaics/JOB/CONTENT`.
    public var address: String
    /// Why it waits, and what to do; nil when its turn will come.
    public var reason: String?

    /// As clients are told.
    public var report: CopyReport { CopyReport(state: state.rawValue, address: address, reason: reason) }
}

/// What a node knows of the copies of all jobs, and when it looks after each again. One holder of a job's
/// outputs copies them; another goes on when that one is gone or cannot.
struct CopyTracker {
    typealias Time = ContinuousClock.Instant

    /// What to do about a copy after the other holders were asked.
    enum Turn: Equatable {
        /// Another node has done it, does it or will.
        case leave(CopyStanding)
        case copy
        /// Nobody who was asked knows the store.
        case wait
    }

    private struct Entry {
        /// Below the store's folder.
        let name: String
        var standing: CopyStanding
        var next: Time
        var pause = CopyTracker.shortestPause
    }

    private static let shortestPause = Duration.seconds(1)
    /// How long a node may take to notice that another one does not copy any more.
    private static let longestPause = Duration.seconds(15)
    private static let shortestRest = Duration.seconds(5)
    private static let longestRest = Duration.seconds(600)
    /// Copies at a time.
    static let atOnce = 2

    private var entries: [JobID: Entry] = [:]
    /// The store is not asked while it rests after a failure.
    private var rest: (end: Time, length: Duration, reason: String)?

    /// Names of what is copied, which a later start needs not look for.
    private(set) var copied: Set<String>

    init(copied: Set<String> = []) { self.copied = copied }

    /// The jobs whose copies are to be looked after now; forgets those that are not among `jobs`.
    ///
    /// - Parameter place: the name and the address of a job's copy.
    mutating func due(
        _ jobs: [JobHeader], now: Time, _ place: (JobHeader) -> (name: String, address: String)?
    ) -> [JobHeader] {
        var (kept, due): ([JobID: Entry], [JobHeader]) = ([:], [])
        for job in jobs where !job.isLive {
            guard let (name, address) = place(job) else { continue }
            var entry = entries[job.id]
            if entry?.name != name {
                let state = copied.contains(name) ? CopyStanding.State.copied : .waiting
                entry = Entry(name: name, standing: CopyStanding(state: state, address: address), next: now)
            }
            kept[job.id] = entry
            if let entry, entry.standing.state == .waiting, entry.next <= now { due.append(job) }
        }
        entries = kept
        copied.formIntersection(kept.values.map(\.name))
        return due
    }

    /// Whether this node copies now: one after the other of those that hold the outputs.
    static func turn(of own: NodeID, among holders: [NodeID], told: [NodeID: CopyStanding]) -> Turn {
        for state in [CopyStanding.State.copied, .copying] {
            if let other = told.values.first(where: { $0.state == state }) { return .leave(other) }
        }
        let isHolder = holders.contains(own)
        for holder in holders where !isHolder || holder < own {
            if let other = told[holder], other.reason == nil || !isHolder { return .leave(other) }
        }
        return isHolder ? .copy : .wait
    }

    /// Takes a turn down.
    ///
    /// - Returns: whether to begin the copy now.
    mutating func take(_ turn: Turn, _ job: JobID, now: Time) -> Bool {
        guard var entry = entries[job] else { return false }
        defer { entries[job] = entry }
        entry.next = now + entry.pause
        entry.pause = min(entry.pause * 2, Self.longestPause)
        switch turn {
        case .wait: return false
        case .leave(let other):
            // What another node does now it may not have done in the end: it is asked again.
            guard other.state == .copied else { return false }
            copied.insert(entry.name)
            entry.standing = other
            return false
        case .copy:
            guard entries.values.count(where: { $0.standing.state == .copying }) < Self.atOnce,
                rest.map({ $0.end <= now }) ?? true
            else { return false }
            entry.standing.state = .copying
            return true
        }
    }

    /// Returns whether a job was looked at often enough for all nodes to have heard of its end.
    func hasWaited(_ job: JobID) -> Bool { entries[job]?.pause == Self.longestPause }

    /// The copy is whole.
    mutating func succeeded(_ job: JobID) {
        rest = nil
        guard let entry = entries[job] else { return }
        copied.insert(entry.name)
        entries[job]?.standing = CopyStanding(state: .copied, address: entry.standing.address)
    }

    /// The store did not take it, nor would it take another one now.
    ///
    /// - Returns: how long it rests; nil when this is known.
    mutating func storeFailed(_ job: JobID, _ reason: String, now: Time) -> Duration? {
        entries[job]?.standing.state = .waiting
        if let rest, rest.end > now { return nil }
        let length = min(Self.longestRest, max(Self.shortestRest, (rest?.length ?? .zero) * 2))
        rest = (now + length, length, reason)
        return length
    }

    /// Something of this job alone is wrong.
    mutating func jobFailed(_ job: JobID, _ reason: String, now: Time) {
        entries[job]?.standing.state = .waiting
        entries[job]?.standing.reason = reason
        entries[job]?.next = now + Self.longestRest
    }

    /// How a job's copy stands; nil when there is nothing to copy.
    func standing(of job: JobID) -> CopyStanding? {
        guard var standing = entries[job]?.standing else { return nil }
        if standing.state == .waiting { standing.reason = standing.reason ?? rest?.reason }
        return standing
    }
}
