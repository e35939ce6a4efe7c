/// A name together with the states of its jobs.
public struct NameStatus: Sendable {
    /// A schedule keeps this many complete versions.
    public static let keptVersions = 5

    public let record: NameRecord
    /// The versions whose jobs this node knows, the newest first.
    public let jobs: [(version: NameVersion, header: JobHeader)]
    /// Whether the token of the schedule was revoked, which pauses it.
    public let isRevoked: Bool

    init(_ known: NameRecord, _ table: JobTable, _ keys: KeyTable) {
        var record = known
        record.tidy(by: table)
        self.record = record
        jobs = record.versions.compactMap { version in table[version.job].map { (version, $0) } }
        isRevoked = keys.tokens.contains { $0.isRevoked && $0.hash == known.schedule?.token }
    }

    /// The job that the name stands for. Until one is complete, it is the newest.
    public var target: JobID? { record.current?.job ?? jobs.first?.version.job }

    /// The versions that may still replace the current one.
    private var candidates: ArraySlice<(version: NameVersion, header: JobHeader)> {
        jobs.prefix { !$0.version.wasComplete }
    }

    /// The update that is running.
    public var running: JobHeader? { candidates.first(where: \.header.isLive)?.header }

    /// The last update that has ended, if it did not complete and no later check has found it needless.
    public var failed: JobHeader? {
        guard let last = candidates.first(where: { !$0.header.isLive }) else { return nil }
        return record.schedule == nil || running != nil || last.version.due >= record.check.due
            ? last.header : nil
    }

    /// The job of the current version, if this node knows it.
    public var currentJob: JobHeader? { jobs.first { $0.version.job == record.current?.job }?.header }

    /// The job of the current version, unless it was made from a request that has been replaced.
    public var comparableVersion: JobHeader? {
        guard let current = record.current else { return nil }
        return record.schedule?.hasMade(current, triggers: record.trigger.number) == true ? currentJob : nil
    }

    /// Returns whether the name has a version that is newer than any that a job has read.
    func hasMoved(since reader: JobHeader) -> Bool {
        guard let current = record.versions.firstIndex(where: \.wasComplete) else { return false }
        return !record.versions[...current].contains { reader.inputs.contains($0.job) }
    }

    /// Returns whether the current version has read these inputs, and its files can be had.
    func isUpToDate(with inputs: UInt64, _ view: PeerView) -> Bool {
        inputs != 0 && record.current?.inputs == inputs && isServed(in: view)
    }

    private func isServed(in view: PeerView) -> Bool { currentJob?.isServed(in: view) == true }

    /// Returns the jobs that the schedule deletes: old results, and all failures but the last. The old
    /// results stay while the current one is offline.
    func obsoleteJobs(_ view: PeerView) -> [JobID] {
        let complete =
            isServed(in: view) ? jobs.filter(\.version.wasComplete).dropFirst(Self.keptVersions) : []
        let lastFailure = candidates.first { !$0.header.isLive }?.version.job
        let failures = jobs.filter { !$0.version.wasComplete && $0.version.job != lastFailure }
        return (complete + failures).filter { $0.version.isScheduled && !$0.header.isLive }.map(\.version.job)
    }
}
