import Testing

@testable import Raster

@Suite struct SeriesMemoryTests {
    /// Whether it was lent without waiting.
    private func tryToBorrow(_ bytes: Int, of memory: SeriesMemory) -> Int {
        memory.borrow(bytes, within: 100) { true }
    }

    @Test func loansStayWithinTheLimit() {
        let memory = SeriesMemory(timeout: .seconds(3600))
        var first = tryToBorrow(60, of: memory)
        #expect(first == 60 && tryToBorrow(40, of: memory) == 40)
        #expect(tryToBorrow(60, of: memory) == 0)
        memory.giveBack(&first)
        #expect(first == 0 && tryToBorrow(60, of: memory) == 60)
    }

    @Test func chunksStayWithinTheLimitAndAreUsedAgain() throws {
        let memory = SeriesMemory()
        let chunk = try #require(memory.take(4096, within: 5000))
        #expect(memory.take(4096, within: 5000) == nil)
        memory.give(chunk, wasCounted: true)
        let next = try #require(memory.take(4096, within: 5000))
        #expect(next.bytes.baseAddress == chunk.bytes.baseAddress)
        memory.give(next, wasCounted: true)
    }

    /// As one whose server never answers.
    @Test func nobodyWaitsForEverForATaskThatStandsStill() {
        let memory = SeriesMemory(timeout: .milliseconds(1))
        #expect(tryToBorrow(100, of: memory) == 100)
        #expect(memory.borrow(100, within: 100) { false } == 0)
    }
}
