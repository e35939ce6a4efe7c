package import Cluster
import Foundation

/// A filter for listing jobs.
public struct JobQuery: Sendable {
    /// The states to include. An empty set includes all.
    public var states: Set<JobState> = []
    /// A text that the title must contain, ignoring case.
    public var title: String?
    /// Search terms, each of which must occur in the title, the owner, the id or the state.
    public var words: [String] = []
    /// A prefix that the job id must have.
    public var idPrefix: String?
    /// The earliest submission time, in seconds since 1970.
    public var since: Double?
    /// The maximum number of jobs to return. The newest are kept.
    public var limit: Int?

    /// Creates a query that matches all jobs.
    public init() {}

    /// Returns the matching jobs sorted by id, and their count before the limit is applied. Sheets are not
    /// listed separately.
    ///
    /// - Parameter clock: the same moment as the monotonic `now`, in seconds since 1970.
    package func select(from jobTable: JobTable, now: Instant, clock: Double) -> (
        jobs: [JobHeader], matched: Int
    ) {
        var found: [(index: Int, id: JobID, begin: Double)] = []
        for (index, header) in jobTable.headers.enumerated()
        where admits(header) && jobTable.parent(of: header) == nil {
            // The end time substitutes for an unknown submission time.
            let known = header.dates.flatMap { $0.created ?? $0.finished }.map(Double.init)
            let begin = known ?? clock - (jobTable.age(ofEnded: header.id, now: now)?.seconds ?? 0)
            if begin >= since ?? -.infinity { found.append((index, header.id, begin)) }
        }
        let matched = found.count
        if let limit, limit < matched {
            found = Array(found.sorted { ($0.begin, $0.id) > ($1.begin, $1.id) }.prefix(limit))
        }
        return (found.sorted { $0.id < $1.id }.map { jobTable.headers[$0.index] }, matched)
    }

    private func admits(_ header: JobHeader) -> Bool {
        guard !header.isDeleted, states.isEmpty || states.contains(header.jobState),
            idPrefix.map({ header.id.description.hasPrefix($0) }) ?? true,
            title.map({ header.title.localizedCaseInsensitiveContains($0) }) ?? true
        else { return false }
        guard !words.isEmpty else { return true }
        let text = "\(header.title) \(header.owner) \(header.id) \(header.jobState.rawValue)".lowercased()
        return words.allSatisfy { text.contains($0.lowercased()) }
    }
}
