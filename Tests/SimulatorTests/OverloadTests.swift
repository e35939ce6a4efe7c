import Figures
import Testing

/// Tests that a simulated cluster recovers after its nodes were starved of CPU time.
struct OverloadTests {
    /// Starved nodes must not flood each other with retries, or take over jobs from nodes that are only slow.
    /// Otherwise no job finishes even 15 minutes after the CPU is available again.
    @Test func theClusterRecoversWhenStarvationEnds() {
        var crowd = Figures.OverloadCase()
        (crowd.nodes, crowd.jobs) = (16, 80)
        let recovery = Figures.recovery(of: crowd, seed: 1)
        #expect(recovery.starved <= 2 * recovery.quiet, "\(recovery)")
        #expect(recovery.takeOvers <= 8, "\(recovery)")
    }
}
