// Tests jobs under random message loss, duplication, reordering, kills and restarts. The job must end, and
// the invariants of Invariants.md must hold: no task is lost (S4), no task gets two digests (S6), and a job's
// state never goes back (S7).

import TestSupport
import Testing

@testable import Cluster

struct InterleavingTests {
    static let expected = TestWorld.outputs((0..<24).map { result($0).digest })

    /// Returns whether every live node sees the job as complete.
    static func isOver(_ world: TestWorld) -> Bool {
        world.alive.allSatisfy {
            world.nodes[$0]?.jobTable[job(1)]?.state.outcome == .complete(outputs: expected)
        }
    }

    static func submit(_ world: inout TestWorld, at id: NodeID) {
        world.at(id) { $0.submit(job(1), title: "t", request: digest(1), now: $1) }
    }

    @Test(arguments: [1, 2, 3, 5])
    func aQuietClusterFinishesAJob(nodes: Int) {
        var world = TestWorld(seed: 1, nodes: nodes, plan: testPlan(24))
        Self.submit(&world, at: node(1))
        world.run(until: 60) { !Self.isOver($0) }
        expectEqual(world.violations, [])
        #expect(Self.isOver(world))
        #expect(world.acknowledged[job(1)] ?? 0 >= min(2, nodes))
        let again = world.runs.values.filter { $0 > 1 }.count
        expectEqual(again, 0)
        let ideal = 24 * 0.5 / Double(nodes)
        #expect(
            world.now.nanoseconds < Int64((ideal + 2.5) * 1e9), "took \(world.now.nanoseconds / 1_000_000) ms"
        )
    }
}

extension InterleavingTests {
    /// The size of a cluster and the faults that it suffers.
    private struct Conditions {
        let nodes: Int
        let loss: Double
        let duplication: Double
        let longestDelay: Double
        let kills: Int
        /// Draws the victims and times of the kills.
        let generator: TestGenerator

        init(seed: UInt64) {
            var generator = TestGenerator(seed &* 31)
            nodes = 2 + Int(generator.next() % 4)
            loss = [0, 0.05, 0.15, 0.3][Int(generator.next() % 4)]
            duplication = [0, 0.1, 0.5][Int(generator.next() % 3)]
            longestDelay = [0.005, 0.1, 1.5][Int(generator.next() % 3)]
            kills = Int(generator.next() % 4)
            self.generator = generator
        }
    }

    /// The number of seeds that run for every change.
    private static let quickSeeds: UInt64 = 24

    /// Runs one seed: 2 to 5 nodes, loss up to 30 %, doubling, long delays, kills and restarts in the first
    /// 20 s.
    static func run(seed: UInt64) -> TestWorld {
        let conditions = Conditions(seed: seed)
        let nodes = conditions.nodes
        var generator = conditions.generator
        var world = TestWorld(
            seed: seed, nodes: nodes, plan: testPlan(24, cost: { 0.2 + Double($0 * 7 % 11) / 5 }))
        world.loss = conditions.loss
        world.duplication = conditions.duplication
        world.longestDelay = conditions.longestDelay
        submit(&world, at: node(1))
        for _ in 0..<conditions.kills {
            let victim = node(1 + generator.next() % UInt64(nodes))
            let moment = 1 + Double(generator.next() % 1500) / 100
            let back = 0.3 + Double(generator.next() % 800) / 100
            world.later(moment) { world in
                // One node at a time, and only once the record is on two disks: S10 promises no more.
                guard world.alive.count == nodes, world.acknowledged[job(1)] ?? 0 >= 2 else { return }
                world.kill(victim, seenAfter: 2)
                world.later(back) { $0.restart(victim) }
            }
        }
        world.later(25) { world in
            (world.loss, world.duplication, world.longestDelay) = (0, 0, 0.02)
        }
        for k in 1...20 { world.later(Double(5 * k)) { $0.compareJobTables() } }
        world.run(until: 120) { !isOver($0) }
        return world
    }

    @Test(.tags(.nightly)) func theJobEndsWithMoreSeeds() { expectAnEnd(seeds: Self.quickSeeds..<240) }

    @Test func whateverHappensTheJobEndsAndNothingIsLost() {
        let all = (0..<Self.quickSeeds).map(Conditions.init)
        expectEqual(Set(all.map(\.nodes)).count, 4)
        expectEqual(Set(all.map(\.loss)).count, 4)
        expectEqual(Set(all.map(\.duplication)).count, 3)
        expectEqual(Set(all.map(\.longestDelay)).count, 3)
        expectEqual(Set(all.map(\.kills)).count, 4)
        expectAnEnd(seeds: 0..<Self.quickSeeds)
    }

    private func expectAnEnd(seeds: Range<UInt64>) {
        for seed in seeds {
            let world = Self.run(seed: seed)
            let isFine = world.violations.isEmpty && Self.isOver(world)
            #expect(isFine, "seed \(seed): \(world.violations)\n\(world.summary)")
        }
    }
}
