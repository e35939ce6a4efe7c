import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests that a finished result stays finished and has two replicas, whichever nodes and disks are away.
struct FinishedResultTests {
    private func finished(_ shape: OutputShape, seed: UInt64 = 1) throws -> Scenario {
        let scenario = Scenario(shape, seed: seed)
        try scenario.runToCompletion()
        try scenario.run { scenario.isReplicated }
        scenario.simulation.run(for: .seconds(15))
        return scenario
    }

    /// The scenes are gone, the replica nodes restart, and a user resumes the job meanwhile.
    @Test(arguments: OutputShape.allCases, [false, true])
    func aFailedRunDoesNotHideIt(shape: OutputShape, isCancelled: Bool) throws {
        let scenario = try finished(shape)
        let (files, plan) = (scenario.files, scenario.header?.termState.plan)
        scenario.world.inject(.hideResult(job: 0, pick: 0, back: .seconds(90)))
        for task in 0..<96 { scenario.world.inject(.taskFault(job: 0, task: task, .isPoison)) }
        scenario.simulation.run(for: .seconds(30))
        let asked = try unwrap(scenario.world.machines.first { $0.isRunning }).index
        scenario.world.inject(.ask(job: 0, asked, .resume))
        try scenario.run { scenario.header?.state.run != .first }
        if isCancelled { scenario.world.inject(.ask(job: 0, asked, .cancel)) }
        try scenario.run { scenario.world.machines.allSatisfy(\.isRunning) }
        try scenario.run { scenario.jobTables.allSatisfy { $0[scenario.id]?.isComplete == true } }
        expectTrue(scenario.files == files && scenario.header?.termState.plan == plan)
        // The new run completes by itself if it needs only partitions that are available.
        expectTrue(scenario.header?.outputsRun == .first || [.oneFile, .series].contains(shape))
        try scenario.run { scenario.isReplicated }
    }

    @Test func aDeletedJobIsNotPublishedAgain() throws {
        let scenario = try finished(.onePiece)
        scenario.world.inject(.hideResult(job: 0, pick: 0, back: .seconds(30)))
        let asked = try unwrap(scenario.world.machines.first { $0.isRunning }).index
        scenario.world.inject(.delete(job: 0, asked))
        scenario.simulation.run(for: .seconds(90))
        expectEqual(scenario.world.checks.violation, nil)
        #expect(scenario.world.machines.allSatisfy { $0.work.isDeleted(scenario.id) })
    }

    @Test(arguments: OutputShape.allCases) func restartsLeaveTwoReplicas(shape: OutputShape) throws {
        let scenario = try finished(shape)
        for index in 0..<6 {
            scenario.world.inject(.crash(index))
            scenario.simulation.run(for: .seconds(40))
            scenario.world.inject(.start(index))
            scenario.simulation.run(for: .seconds(5))
        }
        try scenario.run { scenario.files.allSatisfy { scenario.replicaNodes(of: $0).count == 2 } }
    }

    @Test(arguments: DiskFault.allCases) func aReplicaOnABadDiskIsReplaced(fault: DiskFault) throws {
        let scenario = try finished(.onePiece)
        let outputs = scenario.files[0]
        let victim = try unwrap(scenario.replicaNodes(of: outputs).first)
        scenario.world.inject(.diskFault(victim.index, .mosaics, fault))
        try scenario.run { scenario.replicaNodes(of: outputs).count { $0 !== victim } == 2 }
        scenario.world.inject(.diskFault(victim.index, .mosaics, nil))
        try scenario.run { scenario.replicaNodes(of: outputs).count == 2 }
    }

    @Test(arguments: DiskFault.allCases, DiskFolder.allCases)
    func healthyNodesFinishTheJobOfACoordinatorWithABadDisk(fault: DiskFault, folder: DiskFolder) throws {
        let scenario = Scenario(.onePiece, seed: 2)
        scenario.simulation.run(for: .seconds(12))
        let coordinator = try unwrap(scenario.coordinator)
        scenario.world.inject(.diskFault(coordinator.index, folder, fault))
        try scenario.runToCompletion()
        try scenario.run {
            scenario.replicaNodes(of: scenario.files[0]).count { $0.diskFaults[.mosaics] == nil } >= 2
        }
    }

    /// The disks fail just before the copy, so the nodes have not announced it yet.
    @Test func aFailedCopyGoesToTheNextNodeAtOnce() throws {
        let scenario = Scenario(.onePiece, seed: 3)
        try scenario.run { scenario.header?.termState.phase == .assembling }
        let others = scenario.world.machines.filter { $0 !== scenario.coordinator }
        for machine in others.dropLast() {
            scenario.world.inject(.diskFault(machine.index, .mosaics, .failing))
        }
        let start = scenario.world.time
        try scenario.runToCompletion()
        #expect(scenario.world.time - start < 3_000_000_000)
        #expect(scenario.replicaNodes(of: scenario.files[0]).contains { $0 === others.last })
    }
}
