import TestClock
import TestSupport
import Testing
import Threads

/// Tests which values a bounded cache drops.
struct BoundedCacheTests {
    @Test func aValueInUseOutlastsAnyNumberOfOthers() {
        var cache = BoundedCache<Int, Int>(limit: 100)
        cache[-1] = 7
        for key in 0..<1000 {
            cache[key] = key
            expectTrue(cache[-1] == 7 && cache[key] == key)
            #expect((min(key + 2, 88)...100).contains(cache.count))
        }
    }

    @Test func costsCountAndTheNewestValueStays() {
        var cache = BoundedCache<String, Int>(limit: 7)
        for _ in 0..<3 { cache.insert(1, for: "a", cost: 3) }
        cache.insert(2, for: "b", cost: 4)
        expectTrue(cache["b"] == 2 && cache["a"] == 1)
        cache["c"] = 3
        expectTrue(cache["b"] == nil && cache.count == 2)
        cache.insert(4, for: "d", cost: 50)
        expectTrue(cache["d"] == 4 && cache.count == 1)
    }

    @Test func oldValuesAreNeitherReturnedNorKept() {
        let time = TestClock()
        var cache = BoundedCache<Int, Int>(limit: 100, maxAge: .seconds(600), clock: time.clock)
        cache[1] = 1
        time.advance(by: .seconds(400))
        cache[2] = 2
        expectEqual(cache[1], 1)
        time.advance(by: .seconds(400))
        expectTrue(cache[1] == nil && cache[2] == 2)
        cache[3] = 3
        expectEqual(cache.count, 2)
    }
}
