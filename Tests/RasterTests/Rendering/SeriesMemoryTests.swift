import Testing

@testable import Raster

@Suite struct SeriesMemoryTests {
    /// Whether it was lent without waiting.
    private func tryToBorrow(_ bytes: Int, of memory: SeriesMemory) -> SeriesMemory.Loan {
        memory.borrow(bytes, within: 100) { true }
    }

    @Test func loansStayWithinTheLimit() {
        let memory = SeriesMemory(timeout: .seconds(3600))
        var first = tryToBorrow(60, of: memory)
        #expect(first.bytes == 60 && tryToBorrow(40, of: memory).bytes == 40)
        #expect(tryToBorrow(60, of: memory).bytes == 0)
        memory.giveBack(&first)
        #expect(first.bytes == 0 && tryToBorrow(60, of: memory).bytes == 60)
    }

    @Test func theNextTaskGetsTheSameMemory() {
        let memory = SeriesMemory()
        var loan = tryToBorrow(80, of: memory)
        let room = loan.room(floats: 20)
        memory.giveBack(&loan)
        loan = tryToBorrow(40, of: memory)
        #expect(loan.room(floats: 10) === room)
    }

    /// As one whose server never answers.
    @Test func nobodyWaitsForEverForATaskThatStandsStill() {
        let memory = SeriesMemory(timeout: .milliseconds(1))
        #expect(tryToBorrow(100, of: memory).bytes == 100)
        #expect(memory.borrow(100, within: 100) { false }.bytes == 0)
    }
}
