import HTTPTypes

/// The time that a search may compute. Its cost is that of its terms times the items, and no limit on either
/// bounds it; anybody may search.
struct SearchTime {
    private let most: Duration
    private var used = Duration.zero

    init(most: Duration = .seconds(10)) { self.most = most }

    /// The items that pass a test. Other requests get their turn in between.
    ///
    /// - Throws: `Problem` when the time is used up; what `test` throws.
    mutating func filter<Item>(_ items: [Item], _ test: (Item) throws -> Bool) async throws -> [Item] {
        var (found, start) = ([Item](), ContinuousClock.now)
        for item in items {
            if try test(item) { found.append(item) }
            let turn = start.duration(to: .now)
            guard turn > .milliseconds(10) else { continue }
            used += turn
            guard used <= most else {
                throw Problem(
                    .badRequest,
                    "the search takes more than \(most.components.seconds) s; simplify its filter or "
                        + "geometry, or narrow it by bbox and datetime")
            }
            await Task.yield()
            try Task.checkCancellation()
            start = .now
        }
        return found
    }
}
