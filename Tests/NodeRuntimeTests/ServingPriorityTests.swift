import TestSupport
import Testing

@testable import Transfers

/// Tests the rule that pauses a node's rendering when serving files to other nodes needs the CPU.
struct ServingPriorityTests {
    /// Simulates five minutes on one core, and returns the fraction of the time that tasks are paused.
    /// `demand` is the fraction of the core that serving could use.
    private func paused(demand: Double) -> Double {
        var (rule, cpu, serving, count) = (ServingPriority.Rule(), 0.0, 0.0, 0)
        for tick in 0..<3000 {
            let pauses = rule.pauses(at: Double(tick) / 10, cpu: cpu, served: Int(serving * 5e8))
            serving += (pauses ? demand : min(demand, 0.4)) / 10
            cpu += (pauses ? demand : 1) / 10
            if pauses { count += 1 }
        }
        return Double(count) / 3000
    }

    @Test func tasksPauseOnlyIfServingUsesTheirTime() {
        #expect(paused(demand: 1) > 0.99)
        #expect(paused(demand: 0.4) < 0.02)
        expectEqual(paused(demand: 0.1), 0)
    }
}
