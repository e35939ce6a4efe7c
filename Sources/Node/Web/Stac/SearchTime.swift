import HTTPTypes
import Threads

/// Limits the computing time of a STAC search, which anybody may send. The cost is the number of terms times
/// the number of items, so separate limits on these do not bound it.
struct SearchTime {
    private let limit: Duration
    private let clock: NodeClock
    private var used = Duration.zero

    init(limit: Duration = .seconds(10), clock: NodeClock) {
        self.limit = limit
        self.clock = clock
    }

    /// Filters items, and yields regularly so that other requests can run.
    ///
    /// - Throws: `Problem` when the time is used up; what `test` throws.
    mutating func filter<Item>(_ items: [Item], _ test: (Item) throws -> Bool) async throws -> [Item] {
        var found = [Item]()
        var start = clock.now
        for item in items {
            if try test(item) { found.append(item) }
            let sinceYield = clock.now - start
            guard sinceYield > .milliseconds(10) else { continue }
            used += sinceYield
            guard used <= limit else {
                throw Problem(
                    .badRequest,
                    "the search takes more than \(limit.components.seconds) s; simplify its filter or "
                        + "geometry, or narrow it by bbox and datetime")
            }
            await Task.yield()
            try Task.checkCancellation()
            start = clock.now
        }
        return found
    }
}
