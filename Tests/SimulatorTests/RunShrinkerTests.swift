import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests that a failed simulation is shrunk to a minimal case, and that its printed command reproduces it.
struct RunShrinkerTests {
    /// The command of the shrunk run fails with the same violation.
    @Test func theSmallestCommandRepeatsTheViolation() throws {
        var options = Simulation.Options.mixed(seed: 2)
        options.nodes = 5
        options.kinds = [.network, .crashes, .stalls, .restarts]
        options.fault = .restartSaysLeft
        var failed = Simulation.run(options)
        var seed: UInt64 = 2
        while failed.violation == nil, seed < 40 {
            seed += 1
            options.seed = seed
            options.jobs = Simulation.Options.mixed(seed: seed).jobs
            failed = Simulation.run(options)
        }
        expectEqual(failed.violation?.invariant, "S2")
        let small = Simulation.shrunk(failed, events: 1_000_000)
        expectEqual(small.violation?.invariant, "S2")
        expectEqual(small.options.kinds, [.restarts])
        #expect(small.options.nodes <= 3)
        #expect(!small.recent.isEmpty)
        var repeated = try RunOptions(command: unwrap(small.command))
        repeated.fault = .restartSaysLeft
        expectEqual(Simulation.run(repeated).violation, small.violation)
    }

    /// Parsing a run's command restores its faults, including extra ones, and its network conditions.
    @Test func aCommandPreservesAllOptions() throws {
        var options = Simulation.Options.mixed(seed: 7)
        options.extra = [
            ScheduledFault(at: .milliseconds(1500), .crash(0)),
            ScheduledFault(at: .seconds(2), .partition([0, 1, -1])),
            ScheduledFault(at: .seconds(3), .messageFault(.heartbeat, .dropped)),
            ScheduledFault(at: .seconds(4), .taskFault(job: 0, task: 3, .crashes(2))),
            ScheduledFault(
                at: .seconds(5), .crashReplicaNodes(job: 1, pick: 9, gap: .seconds(1), back: .seconds(2))),
        ]
        options.network.loss = 0.25
        options.without = [Omission("job", 0), Omission("crashes", 1), Omission("crashes", 2)]
        let again = try RunOptions(command: options.command)
        expectEqual(again.extra, options.extra)
        expectEqual(again.network, options.network)
        expectEqual(again.without, options.without)
        expectEqual(again.kinds, options.kinds)
        expectEqual(again.jobs, options.jobs)
        expectTrue(again.nodes == options.nodes && again.faultSpan == options.faultSpan)
        expectEqual(again.command, options.command)
    }

    /// Every fault that a schedule generates can be printed and parsed back.
    @Test(arguments: ScheduleKind.allCases)
    func everyFaultRoundTripsAsText(_ kind: ScheduleKind) {
        let jobs = [Workload(at: .seconds(5), machine: 0, costs: [1, 2, 3])]
        for seed in 0..<20 {
            for fault in kind.faults(nodes: 6, span: .seconds(100), jobs: jobs, seed: UInt64(seed)) {
                expectEqual(ScheduledFault(text: fault.text), fault)
            }
        }
    }

    @Test(arguments: [
        "delete/0/", "damage/0/", "submitAgain/0/", "deny/0/", "remove/0/", "newAddress/",
        "slowLink/40/1250000/",
    ])
    func aNegativeMachineIndexIsRefused(_ fault: String) {
        #expect(ScheduledFault(text: "1000/\(fault)1") != nil)
        expectEqual(ScheduledFault(text: "1000/\(fault)-1"), nil)
    }

    @Test(arguments: ScheduleKind.allCases)
    func aRunThatIsSpelledOutIsTheSameRun(_ kind: ScheduleKind) throws {
        var options = RunOptions.mixed(seed: 7)
        (options.nodes, options.faultSpan, options.kinds) = (4, .seconds(30), [.crashes, kind])
        options.without = [Omission("crashes", 0)]
        let spelled = try RunOptions(command: options.withExplicitFaults.command)
        #expect(spelled.faultNames.allSatisfy { $0.source == "extra" })
        expectEqual(Simulation.run(spelled).trace, Simulation.run(options).trace)
    }

    @Test(arguments: [
        "firewall/1/open", "path/1/1/cut", "path/0/1/slow", "slowLink/40/0/1", "slowLink/40/1250000",
    ])
    func anInvalidFaultOfTheTopologyIsRefused(_ fault: String) {
        expectEqual(ScheduledFault(text: "1000/\(fault)"), nil)
    }

    @Test func invalidOptionsAreRejected() {
        for (name, text) in [("without", "crashes"), ("extra", "5/melt/1"), ("extra", "5/crash/99")] {
            var choices = SimulationArguments()
            choices.nodes = 3
            if name == "without" { choices.without = text } else { choices.extra = text }
            #expect(throws: SimulationArgumentError.self) { try choices.options(seed: 1) }
        }
        var network = SimulationArguments()
        network.network = "1,1,2,0,0,0"
        #expect(throws: SimulationArgumentError.self) { try network.options(seed: 1) }
    }
}
