import TestSupport
import Testing

@testable import Platform
@testable import Render

/// Tests the shared memory budget from which tasks borrow space for their time series.
struct SeriesMemoryTests {
    /// Returns the number of bytes granted without waiting, or 0.
    private func tryToBorrow(_ bytes: Int, of memory: SeriesMemory) -> Int {
        memory.borrow(bytes, within: 100) { true }
    }

    @Test func loansStayWithinTheLimit() {
        let memory = SeriesMemory(timeout: .seconds(3600))
        var first = tryToBorrow(60, of: memory)
        expectTrue(first == 60 && tryToBorrow(40, of: memory) == 40)
        expectEqual(tryToBorrow(60, of: memory), 0)
        memory.giveBack(&first)
        expectTrue(first == 0 && tryToBorrow(60, of: memory) == 60)
    }

    @Test func chunksStayWithinTheLimitAndAreUsedAgain() throws {
        let memory = SeriesMemory()
        let chunk = try unwrap(memory.takeChunk(4096, within: 5000))
        #expect(memory.takeChunk(4096, within: 5000) == nil)
        memory.returnChunk(chunk, wasCounted: true)
        let next = try unwrap(memory.takeChunk(4096, within: 5000))
        expectEqual(next.bytes.baseAddress, chunk.bytes.baseAddress)
        memory.returnChunk(next, wasCounted: true)
    }

    /// A task can stall while it holds memory, for example if its server never responds.
    @Test func waitingForAStalledTaskTimesOut() {
        let memory = SeriesMemory(timeout: .milliseconds(1))
        expectEqual(tryToBorrow(100, of: memory), 100)
        expectEqual(memory.borrow(100, within: 100) { false }, 0)
    }
}
