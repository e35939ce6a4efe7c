import Testing

@testable import Cluster

struct SlotTimeTests {
    @Test func aPreviewCountsAgainstItsUser() {
        var time = SlotTime()
        let uses = ["soil": SlotTime.Use(hasQueue: true), "snow": SlotTime.Use(hasQueue: true)]
        time.update(uses, now: .zero)
        time.charge(.seconds(3), to: "soil")
        time.update(uses, now: .zero + .seconds(1))
        #expect(abs(time["soil"] - time["snow"] - 3) < 1e-9)
    }
}
