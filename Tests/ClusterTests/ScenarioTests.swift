// Tests whole jobs on a small in-memory cluster, with failures, as a user or an operator would see them.

import TestSupport
import Testing

@testable import Cluster

struct ScenarioTests {
    func world(_ nodes: Int, _ plan: JobPlan = testPlan(24)) -> TestWorld {
        var world = TestWorld(seed: 5, nodes: nodes, plan: plan)
        InterleavingTests.submit(&world, at: node(1))
        return world
    }

    func header(_ world: TestWorld, at id: UInt64 = 1) -> JobHeader? {
        world.nodes[node(id)]?.jobTable[job(1)]
    }

    func isOver(_ world: TestWorld) -> Bool {
        world.alive.allSatisfy { world.nodes[$0]?.jobTable[job(1)]?.isLive == false }
    }

    func coordinators(_ world: TestWorld) -> [NodeID] {
        world.alive.sorted().filter { world.nodes[$0]?.coordinators[job(1)] != nil }
    }

    @Test func aFailingTaskIsTriedOnThreeNodesAndLeavesAPartialResult() {
        var world = world(5)
        world.failing[TaskID(3)] = .error(reason: "not a GeoTIFF")
        world.run(until: 60) { !isOver($0) }
        expectEqual(world.violations, [])
        let outputs = TestWorld.outputs((0..<24).filter { $0 != 3 }.map { result($0).digest })
        expectEqual(header(world)?.state.outcome, .partial(done: 23, outputs: outputs))
        expectEqual(header(world)?.note.text, "1 of 24 tasks failed: not a GeoTIFF")
        expectEqual(world.runs[TaskID(3)], 3)
    }

    @Test func aJobOfManyShortTasksIsPublishedAtOnceAndSafely() {
        let count = 384
        var world = world(3, testPlan(count) { _ in 0.1 })
        world.secondsPerTask = 0.1
        world.run(until: 60) { $0.runs.count < count }
        let lastBegan = world.now
        world.run(until: 60) { !isOver($0) }
        expectEqual(world.violations, [])
        #expect(world.now - lastBegan < .seconds(3))
        expectEqual(world.disks.values.count { !$0.outputs.isEmpty }, 2)
    }

    @Test func twoNodesAbandonATaskThatFailsOnBoth() {
        var world = world(2)
        world.failing[TaskID(3)] = .error(reason: "bad")
        world.run(until: 60) { !isOver($0) }
        expectEqual(world.runs[TaskID(3)], 2)
        guard case .partial(done: 23, _)? = header(world)?.state.outcome else {
            Issue.record("\(world.summary)")
            return
        }
    }

    @Test func anInputThatComesBackIsWaitedFor() {
        var world = world(2)
        world.failing[TaskID(3)] = .input(reason: "503 of the catalogue")
        world.run(until: 30)
        expectEqual(header(world)?.termState.phase, .waitingForInput)
        world.failing = [:]
        world.run(until: 100) { !isOver($0) }
        expectEqual(header(world)?.state.outcome, .complete(outputs: InterleavingTests.expected))
        expectEqual(world.violations, [])
    }

    /// Trying the inputs again is still waiting, and the job says so without a break.
    @Test func aJobWhoseInputsAreAllAwayWaitsSteadily() {
        var world = world(3)
        for task in 0..<24 { world.failing[TaskID(task)] = .input(reason: "node 9 is away") }
        world.run(until: 60) { header($0)?.termState.phase != .waitingForInput }
        let (began, revision) = (world.now, header(world)?.termState.revision)
        world.run(until: 200) { header($0)?.termState.phase == .waitingForInput }
        #expect(world.now - began > .seconds(120))
        expectEqual(header(world)?.termState.revision, revision)
        // The first result says that the inputs are back.
        world.failing = [:]
        world.run(until: 300) { header($0)?.termState.phase == .waitingForInput }
        expectEqual(header(world)?.termState.phase, .running)
        world.run(until: 400) { !isOver($0) }
        expectEqual(header(world)?.state.outcome, .complete(outputs: InterleavingTests.expected))
    }

    @Test func anInputThatStaysAwayIsGivenUpAfterFifteenMinutes() {
        var world = world(1)
        world.failing[TaskID(3)] = .input(reason: "503 of the catalogue")
        for k in 1...20 { world.later(Double(60 * k)) { $0.at(node(1)) { _, _ in [] } } }
        world.run(until: 890) { !isOver($0) }
        #expect(!isOver(world))
        world.run(until: 1100) { !isOver($0) }
        #expect(isOver(world))
        expectEqual(header(world)?.note.text, "1 of 24 tasks failed: 503 of the catalogue")
    }

    @Test func cancelAndResumeNameTheirRunAndKeepTheResults() {
        var world = world(3, testPlan(24) { _ in 3 })
        func request(_ kind: UserRequest, _ run: UInt32, _ number: UInt64, _ world: inout TestWorld) {
            world.at(node(3)) { $0.request(kind, job(1), run: RunID(run), number: number, now: $1) }
        }
        world.run(until: 3)
        request(.resume, 1, 1, &world)
        world.run(until: 3.1)
        request(.cancel, 1, 2, &world)
        world.run(until: 6)
        expectEqual(world.answers[1], .refused(reason: "run 1 is still running"))
        expectEqual(world.answers[2], .accepted)
        expectEqual(header(world, at: 2)?.state.outcome, .cancelled)
        #expect(world.alive.allSatisfy { world.nodes[$0]?.worker.claimedTasks(of: job(1)).isEmpty == true })
        request(.resume, 1, 3, &world)
        world.run(until: 7)
        request(.cancel, 1, 4, &world)
        world.run(until: 40) { !InterleavingTests.isOver($0) }
        expectEqual(world.answers[3], .accepted)
        expectEqual(world.answers[4], .superseded(by: RunID(2)))
        expectEqual(header(world)?.state.run, RunID(2))
        #expect(InterleavingTests.isOver(world))
        expectEqual(world.violations, [])
        // Only the tasks that were running at the cancellation run again.
        #expect(world.runs.values.reduce(0, +) <= 24 + 3)
        // The outputs are replicated meanwhile.
        world.run(until: 45)
        let ended = header(world)
        request(.resume, 2, 5, &world)
        world.run(until: 47)
        expectEqual(header(world), ended, "a refusal changes nothing")
        expectEqual(world.answers[5], .refused(reason: "run 2 is complete; there is nothing to resume"))
    }

    @Test(arguments: [false, true]) func aPartialJobIsResumedOnce(itsCoordinatorIsGone: Bool) {
        var world = world(4)
        world.failing[TaskID(3)] = .error(reason: "not a GeoTIFF")
        world.run(until: 60) { !isOver($0) }
        world.run(until: 61)
        let before = world.runs.values.reduce(0, +)
        world.failing = [:]
        if itsCoordinatorIsGone {
            world.kill(node(1), seenAfter: 1)
            world.run(until: 65)
        }
        world.at(node(3)) { $0.request(.resume, job(1), run: RunID(1), number: 1, now: $1) }
        world.run(until: 120) { !InterleavingTests.isOver($0) }
        expectEqual(world.answers[1], .accepted)
        expectEqual(header(world, at: 3)?.state.run, RunID(2))
        expectEqual(header(world, at: 3)?.state.outcome, .complete(outputs: InterleavingTests.expected))
        // Blobs that only the coordinator had are lost with it.
        let again = world.runs.values.reduce(0, +) - before
        #expect(itsCoordinatorIsGone ? (1..<12).contains(again) : again == 1)
        world.at(node(3)) { $0.request(.resume, job(1), run: RunID(1), number: 2, now: $1) }
        world.run(until: 122)
        expectEqual(world.answers[2], .superseded(by: RunID(2)))
        expectTrue(isOver(world) && world.violations == [])
    }

    /// A damaged scene may have been removed since. The results from the other scenes must survive that.
    @Test func aResumeWithoutSourcesGivesThePartialMosaicAgain() {
        var world = world(3)
        world.failing[TaskID(3)] = .error(reason: "not a GeoTIFF")
        world.run(until: 60) { !isOver($0) }
        let before = header(world)?.state.outcome
        world.planningError = "no such file"
        world.at(node(1)) { $0.request(.resume, job(1), run: RunID(1), number: 1, now: $1) }
        world.run(until: 62)
        world.run(until: 120) { !isOver($0) }
        expectEqual(world.answers[1], .accepted)
        expectEqual(header(world)?.state.run, RunID(2))
        expectEqual(header(world)?.state.outcome, before)
    }

    /// A replica node whose record was still in transit learns of the job's end only by gossip.
    @Test(arguments: 1...40) func everyDiskLearnsThatAJobEnded(hundredths: Int) {
        var world = world(4)
        world.run(until: Double(hundredths) / 100)
        world.at(node(1)) { $0.request(.cancel, job(1), run: RunID(1), number: 1, now: $1) }
        world.run(until: 10)
        expectTrue(isOver(world) && world.answers[1] == .accepted)
        for id in world.alive {
            #expect(world.disks[id]?.headers[job(1)]?.isLive != true, "\(id)")
        }
    }

    @Test func aDamagedBlobIsComputedElsewhere() {
        var world = world(3)
        world.damaged = [TaskID(20)]
        world.run(until: 60) { !InterleavingTests.isOver($0) }
        #expect(InterleavingTests.isOver(world))
        #expect(world.damaged.isEmpty)
        expectEqual(world.runs[TaskID(20)], 2)
    }

    @Test(arguments: [2, 3, 5])
    func aDeadCoordinatorIsReplacedWithinFourAndAHalfSecondsAndNothingDurableIsComputedAgain(nodes: Int) {
        var world = world(nodes)
        func durable(_ world: TestWorld) -> [TaskID] {
            world.nodes[node(1)]?.coordinators[job(1)].map { coordinator in
                coordinator.done?.done.tasks.filter {
                    coordinator.blobLocations?.nodesWithBlob(of: $0).count ?? 0 > 1
                }
                    ?? []
            } ?? []
        }
        world.run(until: 3) { durable($0).count < 3 }
        let (durable, death) = (durable(world), world.now)
        #expect(durable.count >= 3)
        world.kill(node(1), seenAfter: 6)
        world.run(until: (death - .zero).seconds + 4.5) {
            coordinators($0).isEmpty || header($0, at: 2)?.term.counter == 1
        }
        #expect(world.now < death + .seconds(4.5))
        world.run(until: 60) { !InterleavingTests.isOver($0) }
        #expect(InterleavingTests.isOver(world), "\(world.summary)")
        expectEqual(durable.filter { world.runs[$0] != 1 }, [])
        expectEqual(world.violations, [])
    }

    @Test func bothHalvesOfAPartitionWorkAndUnite() {
        var world = world(5)
        world.run(until: 2)
        let left: Set<NodeID> = [node(1), node(2)]
        world.cut = { left.contains($0) != left.contains($1) }
        world.later(3) { world in
            for a in world.alive.sorted() {
                for b in world.alive.sorted() where left.contains(a) != left.contains(b) {
                    world.see(b, status: .dead, at: a)
                }
            }
        }
        world.later(12) { world in
            world.cut = { _, _ in false }
            for a in world.alive.sorted() {
                for b in world.alive.sorted() where a != b { world.see(b, status: .alive, at: a) }
            }
            world.compareJobTables()
        }
        world.run(until: 60) { $0.now < at(15) || !InterleavingTests.isOver($0) }
        #expect(InterleavingTests.isOver(world), "\(world.summary)")
        expectEqual(world.violations, [])
        expectEqual(Set(world.alive.map { world.nodes[$0]?.jobTable[job(1)]?.term }).count, 1)
    }

    @Test func aJobContinuesAfterAllNodesRestart() {
        var world = world(3)
        world.run(until: 4)
        for id in [1, 2, 3] { world.kill(node(UInt64(id)), seenAfter: 100) }
        world.run(until: 5)
        for id in [3, 2, 1] { world.restart(node(UInt64(id))) }
        world.run(until: 60) { !InterleavingTests.isOver($0) }
        #expect(InterleavingTests.isOver(world), "\(world.summary)")
        expectEqual(world.violations, [])
        #expect(world.runs.values.reduce(0, +) <= 24 + 6)
    }

    @Test func aJobGoesToANodeWithTheCommonestEngine() {
        var world = TestWorld(seed: 5, nodes: 3, plan: testPlan(24))
        for id in world.alive.sorted() {
            world.known[id]?[node(1)]?.fingerprint = digest(78)
            let view = world.view(id)
            world.at(id) { $0.viewChanged(view, now: $1) }
        }
        InterleavingTests.submit(&world, at: node(1))
        world.run(until: 60) { !InterleavingTests.isOver($0) }
        #expect(InterleavingTests.isOver(world), "\(world.summary)")
        expectEqual(header(world)?.termState.fingerprint, engine)
        #expect(header(world)?.term.node != node(1))
    }

    @Test func aFullCoordinatorHandsOverAndAFullClusterWaits() {
        var world = world(3, testPlan(24) { _ in 3 })
        func room(_ ids: [UInt64], _ hasRoom: Bool, _ world: inout TestWorld) {
            for other in world.alive.sorted() {
                for id in ids { world.known[other]?[node(id)]?.hasRoom = hasRoom }
                let view = world.view(other)
                world.at(other) { $0.viewChanged(view, now: $1) }
            }
        }
        world.run(until: 2)
        room([1], false, &world)
        world.run(until: 5)
        expectEqual(coordinators(world).count, 1)
        #expect(coordinators(world) != [node(1)])
        room([1, 2, 3], false, &world)
        world.run(until: 9)
        expectEqual(header(world)?.termState.phase, .waitingForRoom)
        expectEqual(isOver(world), false)
        room([1, 2, 3], true, &world)
        world.run(until: 60) { !InterleavingTests.isOver($0) }
        #expect(InterleavingTests.isOver(world), "\(world.summary)")
        expectEqual(world.violations, [])
    }

    @Test func withoutAnyNodeOfItsEngineForAMinuteAJobBeginsANewRunUnderAnother() {
        var world = world(2)
        world.run(until: 3)
        // An upgrade: every node comes back with another engine.
        let plan = JobPlan(digest: digest(901), fingerprint: digest(78), tasks: testPlan(24).tasks)
        world.planned = plan
        world.plans[plan.digest] = plan
        world.engineNow = digest(78)
        for id in [node(1), node(2)] { world.kill(id, seenAfter: 100) }
        for id in [node(1), node(2)] { world.restart(id) }
        world.run(until: 60)
        expectEqual(header(world)?.state.run, RunID(1))
        expectEqual(header(world)?.termState.phase, .waitingForEngine)
        world.run(until: 120) { !isOver($0) }
        expectEqual(header(world)?.state.run, RunID(2))
        expectEqual(header(world)?.termState.fingerprint, digest(78))
        guard case .complete? = header(world)?.state.outcome else {
            Issue.record("\(world.summary)")
            return
        }
    }

    @Test func aSingleNodeReplicatesOutputsToTheFirstPeerThatJoins() {
        var world = TestWorld(seed: 5, nodes: 2, plan: testPlan(4))
        world.alive.remove(node(2))
        world.see(node(2), status: .dead, at: node(1))
        InterleavingTests.submit(&world, at: node(1))
        world.run(until: 20)
        expectEqual(world.acknowledged[job(1)], 1)
        expectEqual(header(world)?.outputReplicas, [node(1)])
        world.restart(node(2))
        world.run(until: 45)
        expectEqual(header(world)?.outputReplicas, [node(1), node(2)])
        expectEqual(world.nodes[node(2)]?.jobTable[job(1)]?.outputReplicas, [node(1), node(2)])
        expectEqual(world.violations, [])
    }

    @Test func aRetriedSubmitIsTheSameJob() {
        var world = world(3)
        world.run(until: 1)
        let again = world.nodes[node(1)]?.submit(job(1), title: "t", request: digest(1), now: world.now)
        expectEqual(again, [.acknowledged(job(1), request: digest(1), copies: 3)])
        let other = world.nodes[node(2)]?.submit(job(1), title: "t", request: digest(2), now: world.now)
        expectEqual(other, [.refused(job(1), request: digest(2), .idTaken(job(1)))])
    }
}
