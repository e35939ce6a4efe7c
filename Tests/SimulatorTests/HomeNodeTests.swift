import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests that outputs survive failures of home nodes, which each assemble a part of a job's files
/// (ChildJobs.md).
struct HomeNodeTests {
    @Test(arguments: OutputShape.allCases, [false, true])
    func filesSurviveTheLossOfTheSourcesAndOfEachDiskInTurn(shape: OutputShape, isSlow: Bool) throws {
        let job = Scenario(shape, seed: 1) { $0.link = isSlow ? .gigabits(0.01) : nil }
        try job.runToCompletion()
        #expect(job.isReplicated)
        let (files, runs) = (job.files, job.world.checks.taskRuns)
        expectEqual(files.count, (shape == .onePiece ? 1 : shape == .oneFile ? 3 : 13))
        for task in 0..<96 { job.world.inject(.taskFault(job: 0, task: task, .isPoison)) }
        for index in 0..<6 {
            job.simulation.run(for: .seconds(1))
            job.world.inject(.replace(index))
            #expect(files.allSatisfy { !job.replicaNodes(of: $0).isEmpty })
            try job.run { job.isReplicated }
        }
        expectTrue(job.files == files && job.world.checks.taskRuns == runs)
    }

    /// The results need more than half of the time of the tasks to cross one link.
    @Test(arguments: [false, true]) func resultsReachTheHomeNodesWhileTasksRun(oneDies: Bool) throws {
        let job = Scenario(.oneFile, seed: 1) {
            $0.link = .gigabits(1)
            // Only with such an entry do the nodes measure their links.
            $0.extra = [ScheduledFault(at: .zero, .topology(.slowLink(nil)))]
            for task in 0..<96 { $0.jobs[0].tasks[task].resultBytes = 12_000_000 }
        }
        func homes(having count: Int) -> [Machine] {
            job.world.machines.filter { $0.isRunning && $0.node.jobs?.held(of: job.id).count ?? 0 >= count }
        }
        try job.run { homes(having: 30).count == 2 }
        expectEqual(job.header?.termState.phase, .running)
        if oneDies { job.world.inject(.kill(homes(having: 30)[0].index)) }
        try job.run { job.header?.termState.phase == .assembling }
        // Each node renders only about 16 of the 96 results.
        let chosen = homes(having: 70).map(\.index)
        try job.runToCompletion()
        expectEqual(chosen.count, 2)
        expectEqual(job.replicaNodes(of: job.files[1]).map(\.index), chosen)
        expectTrue(job.isReplicated)
    }

    enum Departure: CaseIterable, Sendable { case death, deathWithCoordinator, drain }

    @Test(arguments: [OutputShape.series, .sheets], Departure.allCases)
    func theReplicasOfAnEarlyPartitionAreLostBeforeTheCommit(shape: OutputShape, departure: Departure) throws
    {
        for seed: UInt64 in 1...3 {
            let job = Scenario(shape, seed: seed)
            func early() -> JobHeader? {
                job.children.first {
                    $0.outputReplicas.count == 2
                        && !$0.outputReplicas.contains(job.world.machines[0].identity.id)
                }
            }
            try job.run { job.children.count >= 9 && early() != nil }
            for replica in job.replicaNodes(of: early()?.state.outcome.outputs) {
                job.world.inject(
                    departure == .drain ? .drain(replica.index, isReplaced: false) : .kill(replica.index))
            }
            if departure == .deathWithCoordinator { job.world.inject(.kill(0)) }
            try job.runToCompletion()
            #expect(job.files.allSatisfy { !job.replicaNodes(of: $0).isEmpty })
            job.simulation.run(for: .seconds(40))
            try job.run { job.isReplicated }
        }
    }

    @Test(arguments: [OutputShape.oneFile, .series]) func guestsLeaveWithoutALoss(shape: OutputShape) throws {
        let job = Scenario(shape, seed: 1) { $0.hosts = 3 }
        try job.run { job.world.checks.taskRuns > 72 }
        for guest in 3..<6 { job.world.inject(.farewell(guest, .left)) }
        try job.runToCompletion()
        // Only the tasks that the guests were running, or had just ended, are repeated.
        expectTrue(job.isReplicated && job.world.checks.taskRuns <= 96 + 12)
    }

    @Test(arguments: 1...3) func anIsolatedHomeNodePublishesHolesBesideItsReplacement(seed: UInt64) throws {
        let job = Scenario(.series, seed: seed)
        try job.run { job.world.checks.taskRuns > 30 }
        let isolated = try unwrap(job.world.machineInRole(.firstKeeper, of: job.id))
        try job.run { !job.children.isEmpty }
        job.simulation.run(for: .milliseconds(500))
        for task in 0..<96 where task % 8 == 7 {
            job.world.inject(.taskFault(job: 0, task: task, .failsOn(isolated.index)))
        }
        job.world.inject(.partition((0..<6).map { $0 == isolated.index ? 1 : 0 }))
        try job.run {
            job.header?.isComplete == true && isolated.node.jobs?.jobTable[job.id]?.isLive == false
        }
        expectEqual(isolated.node.jobs?.jobTable[job.id]?.isComplete, false)
        let files = job.files
        job.world.inject(.partition([]))
        try job.run {
            job.jobTables.allSatisfy {
                $0[job.id]?.isComplete == true && $0.children(.partition, of: job.id).count > 12
            }
        }
        expectTrue(job.files == files && job.isReplicated)
        #expect(files.dropFirst().allSatisfy { job.world.checks.observed.outputs[$0]?.blobs.count == 8 })
    }

    @Test(arguments: [OutputShape.oneFile, .series]) func aHomeNodeDiesAndASourceChanges(shape: OutputShape)
        throws
    {
        let job = Scenario(shape, seed: 1)
        func home() -> Machine? { job.world.machines.dropFirst().first { !$0.executor.assemblies.isEmpty } }
        try job.run { job.header?.termState.phase == .assembling && home() != nil }
        // Both replica nodes of a single file assemble it.
        while let machine = job.world.machines.dropFirst().first(where: {
            $0.isRunning && !$0.executor.assemblies.isEmpty
        }) {
            job.world.inject(.kill(machine.index))
        }
        job.world.changedSources.insert(job.id)
        try job.run { job.header?.isLive == false }
        expectTrue(job.header?.note.code == .inputChanged && job.files.isEmpty)
    }

    @Test(arguments: [OutputShape.series, .sheets]) func anUpgradeInTheMiddleAndAnOldNodeThatReturns(
        shape: OutputShape
    ) throws {
        let job = Scenario(shape, seed: 1)
        job.world.inject(.farewell(5, .left))
        try job.run { job.children.count >= 6 }
        for index in 0..<5 {
            job.install(on: index, engine: 2)
            job.simulation.run(for: .seconds(1))
        }
        try job.runToCompletion()
        expectTrue(job.isReplicated && job.header?.termState.fingerprint == Workload.engine(2))
        job.world.inject(.replace(5))
        try job.run {
            let known =
                job.world.machines[5].node.jobs?.jobTable.all.compactMap(\.state.outcome.outputs) ?? []
            return job.files.allSatisfy(known.contains)
        }
        job.world.inject(.delete(job: 0, 5))
        try job.run { job.world.machines.allSatisfy(\.work.outputsByJob.isEmpty) }
    }

    @Test(arguments: [OutputShape.series, .sheets]) func aNodeOfTooOldAReleaseGetsNothing(shape: OutputShape)
        throws
    {
        let job = Scenario(shape, seed: 1)
        let old = job.world.machines[5]
        old.protocolNumber = Release.oldestAllowed.protocolNumber - 1
        job.install(on: 5, engine: 0)
        try job.runToCompletion()
        expectTrue(job.files.count == 13 && job.isReplicated)
        expectTrue(old.work.outputsByJob.isEmpty && old.node.jobs?.jobTable[job.id] == nil)
        for machine in job.world.machines.prefix(5) {
            expectEqual(machine.node.membership.outdatedNodes.map(\.id), [old.identity.id])
            #expect(machine.node.membership.table[old.identity.id]?.status.isPresent != true)
        }
        old.protocolNumber = Release.currentProtocol
        job.install(on: 5, engine: 1)
        try job.run { job.world.machines.allSatisfy { $0.node.membership.table.count(.alive) == 5 } }
        #expect(job.world.machines.allSatisfy { $0.node.membership.outdatedNodes.isEmpty })
    }

    @Test(arguments: [OutputShape.oneFile, .series, .sheets], [false, true])
    func assembliesAndReplicasFillADiskOrDelayHeartbeats(shape: OutputShape, isFull: Bool) throws {
        let job = Scenario(shape, seed: 2) { ($0.link, $0.dataCosts) = (.gigabits(0.01), DataCosts()) }
        func busy() -> Machine? {
            job.world.machines.first { !$0.executor.assemblies.isEmpty || !$0.executor.copying.isEmpty }
        }
        try job.run { busy() != nil }
        let index = try unwrap(busy()).index
        job.world.inject(isFull ? .diskFull(index, true) : .stall(index, .seconds(6)))
        try job.runToCompletion()
        #expect(job.isReplicated)
    }

    @Test(arguments: [OutputShape.onePiece, .oneFile, .series]) func aNodeWithoutDiskSpaceAssemblesNothing(
        shape: OutputShape
    ) throws {
        let job = Scenario(shape, seed: 1)
        job.world.machines[0].freeBytes = 1 << 20
        job.install(on: 0, engine: 1)
        try job.runToCompletion()
        let large = job.files.dropFirst(shape == .onePiece ? 0 : 1)
        expectTrue(job.isReplicated && !large.contains(where: job.world.machines[0].work.hasOutputs))
    }

    @Test func aResumeComputesOnlyTheLostPartitions() throws {
        let job = Scenario(.series, seed: 1)
        try job.runToCompletion()
        job.simulation.run(for: .seconds(2))
        let (files, runs) = (job.files, job.world.checks.taskRuns)
        for replica in job.replicaNodes(of: files[6]) { job.world.inject(.kill(replica.index)) }
        let lost = files.dropFirst().count { job.replicaNodes(of: $0).isEmpty }
        job.simulation.run(for: .seconds(30))
        job.world.inject(.ask(job: 0, try unwrap(job.world.machines.first { $0.isRunning }).index, .resume))
        try job.run { job.header?.state.run == RunID(2) && job.header?.isComplete == true }
        expectTrue(job.files == files && job.isReplicated)
        #expect(job.world.checks.taskRuns - runs <= 8 * lost + 2)
    }
}
