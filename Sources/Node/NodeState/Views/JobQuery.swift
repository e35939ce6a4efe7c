import Cluster
import Foundation

/// Which jobs a list shows.
public struct JobQuery: Sendable {
    /// Any of these; empty: all.
    public var states: Set<JobState> = []
    /// The title contains it, in any case.
    public var title: String?
    /// Each is in the title, the owner, the id or the state.
    public var words: [String] = []
    /// The id begins so.
    public var idPrefix: String?
    /// Submitted then or later, in seconds since 1970.
    public var since: Double?
    /// So many at most, the newest.
    public var limit: Int?

    /// All jobs.
    public init() {}

    /// The jobs that are wanted, by id, and how many there are without the limit.
    func select(from book: JobTable, now: Instant, clock: Double) -> (jobs: [JobHeader], matched: Int) {
        var found: [(place: Int, id: JobID, begin: Double)] = []
        for (place, header) in book.headers.enumerated() where admits(header) && book.whole(of: header) == nil
        {
            // Where nobody remembers the beginning, the end stands for it.
            let known = header.dates.flatMap { $0.created ?? $0.finished }.map(Double.init)
            let begin = known ?? clock - (book.age(ofEnded: header.id, now: now)?.seconds ?? 0)
            if begin >= since ?? -.infinity { found.append((place, header.id, begin)) }
        }
        let matched = found.count
        if let limit, limit < matched {
            found = Array(found.sorted { ($0.begin, $0.id) > ($1.begin, $1.id) }.prefix(limit))
        }
        return (found.sorted { $0.id < $1.id }.map { book.headers[$0.place] }, matched)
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
