import TestSupport
import Testing

@testable import Engine

/// Tests the diagnosis of what limited a job's speed, and whether more nodes would help.
struct BottleneckTests {
    private func conclusion(slots: Int = 4, _ change: (inout JobUsage) -> Void) -> Bottleneck {
        var usage = JobUsage(
            planningSeconds: 5, renderingSeconds: 100, assemblySeconds: 10, tasks: 16, taskSeconds: 400,
            cpuSeconds: 390)
        change(&usage)
        return Bottleneck(usage, slots: slots, files: .one)
    }

    @Test func aSlowServerIsNamedWithItsRate() {
        let found = conclusion {
            ($0.cpuSeconds, $0.sources) = (
                20, [.init(kind: .server, name: "example.org", waitSeconds: 370, bytes: 100_000_000)]
            )
        }
        expectEqual(found.text, "Limited by downloads from example.org at 1.0 MB/s; more nodes will not help")
    }

    @Test func aSlowPeerIsNamedWithItsRate() {
        let found = conclusion {
            $0.cpuSeconds = 20
            $0.sources = [.init(kind: .peer, name: "vm1", waitSeconds: 370, bytes: 5_000_000)]
        }
        #expect(found.text.hasPrefix("Limited by reading scenes from the disk of node vm1 at 50 kB/s; "))
    }

    @Test func aLongAssemblyIsNamedWithItsShareOfTheTime() {
        let found = conclusion { $0.assemblySeconds = 315 }
        #expect(found.text.hasPrefix("Limited by writing the output files (75 % of the time); "))
    }

    @Test func aCPUQuotaIsNotMistakenForSlowInput() {
        expectEqual(
            conclusion { ($0.cpuSeconds, $0.sources) = (30, [.init(kind: .disk, name: "", waitSeconds: 60)]) }
                .kind, .cpu)
    }

    @Test func moreNodesHelpOnlyWhileThereAreTasksForThem() {
        #expect(conclusion { _ in }.text.hasPrefix("Limited by CPU; more cores or nodes will help"))
        #expect(conclusion(slots: 16) { _ in }.text.contains("will not help"))
    }

    @Test func theLongestPhaseDecides() {
        expectEqual(conclusion { $0.planningSeconds = 200 }.kind, .planning)
        expectEqual(conclusion { $0.assemblySeconds = 200 }.kind, .assembly)
        expectEqual(conclusion { $0.renderingSeconds = 9000 }.kind, .waiting)
        expectEqual(conclusion { $0.tasks = 0 }.kind, .assembly)
    }
}
