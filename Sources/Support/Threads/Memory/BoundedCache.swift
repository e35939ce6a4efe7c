import Synchronization

/// A table that drops its least recently used values when their costs exceed a limit. It never drops the
/// newest value, so that a single large one is not computed again and again.
public struct BoundedCache<Key: Hashable, Value> {
    fileprivate struct Entry {
        let value: Value
        let cost: Int
        let stored: Duration
        var lastUse: Int
    }

    private let limit: Int
    private let maxAge: Duration?
    private let clock: NodeClock
    private var entries: [Key: Entry] = [:]
    private var cost = 0
    private var uses = 0
    private var lastSweep = Duration.zero

    /// - Parameters:
    ///   - limit: the highest sum of costs, which is the number of values unless they state costs.
    ///   - maxAge: how long a value is valid after it was stored.
    public init(limit: Int, maxAge: Duration? = nil, clock: NodeClock = .system) {
        self.limit = limit
        self.maxAge = maxAge
        self.clock = clock
    }

    /// The number of values.
    public var count: Int { entries.count }

    /// The keys of all values, in no order.
    public var keys: some Collection<Key> { entries.keys }

    private var now: Duration { maxAge == nil ? .zero : clock.now.sinceBoot }

    /// Reads a value, which counts as a use, or stores one at a cost of 1.
    public subscript(key: Key) -> Value? {
        mutating get {
            guard let index = entries.index(forKey: key) else { return nil }
            if let maxAge, now - entries.values[index].stored >= maxAge { return nil }
            uses += 1
            entries.values[index].lastUse = uses
            return entries.values[index].value
        }
        set { if let newValue { insert(newValue, for: key, cost: 1) } else { remove(key) } }
    }

    /// Stores a value, and drops others as needed.
    public mutating func insert(_ value: Value, for key: Key, cost: Int) {
        let now = now
        if let maxAge, now - lastSweep >= maxAge {
            lastSweep = now
            for (old, entry) in entries where now - entry.stored >= maxAge { remove(old) }
        }
        remove(key)
        uses += 1
        entries[key] = Entry(value: value, cost: cost, stored: now, lastUse: uses)
        self.cost += cost
        guard self.cost > limit else { return }
        // An eighth is freed at a time, so that sorting is rare.
        for (old, _) in entries.map({ ($0, $1.lastUse) }).sorted(by: { $0.1 < $1.1 }).dropLast() {
            guard self.cost > limit - limit / 8 else { break }
            remove(old)
        }
    }

    /// Returns the stored value, or else computes and stores it.
    public mutating func value(for key: Key, compute: () throws -> Value) rethrows -> Value {
        if let known = self[key] { return known }
        let value = try compute()
        self[key] = value
        return value
    }

    /// Drops all values, or those whose keys match.
    public mutating func removeAll(where matches: (Key) -> Bool = { _ in true }) {
        for key in entries.keys.filter(matches) { remove(key) }
        if entries.isEmpty { entries = [:] }
    }

    private mutating func remove(_ key: Key) { cost -= entries.removeValue(forKey: key)?.cost ?? 0 }
}

extension BoundedCache: Sendable where Key: Sendable, Value: Sendable {}
extension BoundedCache.Entry: Sendable where Value: Sendable {}

/// A `BoundedCache` that threads share.
public final class SharedCache<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let cache: Mutex<BoundedCache<Key, Value>>

    /// - Parameter yieldsMemory: whether all values are dropped when the process runs short of memory.
    public init(limit: Int, maxAge: Duration? = nil, clock: NodeClock = .system, yieldsMemory: Bool = false) {
        cache = Mutex(BoundedCache(limit: limit, maxAge: maxAge, clock: clock))
        guard yieldsMemory else { return }
        MemoryBudget.shared.onShortage(.idle, of: self) { cache, _ in cache.withLock { $0.removeAll() } }
    }

    /// Reads a value, or stores one at a cost of 1.
    public subscript(key: Key) -> Value? {
        get { withLock { $0[key] } }
        set { withLock { $0[key] = newValue } }
    }

    /// Stores a value, and drops others as needed.
    public func insert(_ value: Value, for key: Key, cost: Int) {
        withLock { $0.insert(value, for: key, cost: cost) }
    }

    /// Returns the stored value, or else computes it outside the lock and stores it.
    public func value(for key: Key, compute: () throws -> Value) rethrows -> Value {
        if let known = self[key] { return known }
        let value = try compute()
        self[key] = value
        return value
    }

    /// Makes several accesses without another thread between them.
    public func withLock<Result: Sendable>(_ body: (inout BoundedCache<Key, Value>) -> Result) -> Result {
        cache.withLock { body(&$0) }
    }
}
