import Testing

@testable import Raster

@Suite struct HostLimitTests {
    @Test func aBurstOfRefusalsLeavesWhatTheHostAnswers() {
        var limit = HostLimit(32)
        // It takes 6 of 32; the refused ones wait for room.
        for refused in 0..<26 { limit.refused(underWay: 32 - refused) }
        #expect(limit.current == 6)
    }

    @Test func aLimitThatWasNotUsedFallsToNearWhatWas() {
        var limit = HostLimit(32)
        limit.refused(underWay: 3)
        #expect(limit.current == 5)
        for _ in 0..<10 { limit.refused(underWay: 1) }
        #expect(limit.current == 1)
    }

    @Test func answersBringItBackToTheSettingAndNoFurther() {
        var limit = HostLimit(4)
        limit.refused(underWay: 4)
        for _ in 1..<3 * HostLimit.calmRounds { limit.answered() }
        #expect(limit.current == 3)
        for _ in 0..<1000 { limit.answered() }
        #expect(limit.current == 4)
    }
}
