import Cluster
import Testing

@testable import Simulator

/// How the files of a job are divided among the nodes.
enum OutputShape: CaseIterable, Sendable { case onePiece, oneFile, series, sheets }

/// A simulated job on six nodes, which a test advances from condition to condition while all invariants are
/// checked.
final class Scenario {
    let simulation: Simulation
    let id = Workload.id(0)
    var world: World { simulation.world }

    init(_ shape: OutputShape, seed: UInt64, _ change: (inout Simulation.Options) -> Void = { _ in }) {
        var options = Simulation.Options()
        (options.nodes, options.seed, options.faultSpan, options.joinSpan) = (
            6, seed, .seconds(2), .milliseconds(100)
        )
        options.jobs = [Workload(at: .seconds(8), machine: 0, costs: Array(repeating: 2, count: 96))]
        options.jobs[0].periods = shape == .series ? 12 : shape == .oneFile ? 1 : 0
        options.jobs[0].sheets = shape == .sheets ? 12 : 0
        change(&options)
        simulation = Simulation(options)
        simulation.runFaults()
    }

    var jobTables: [JobTable] { world.machines.filter(\.isRunning).compactMap { $0.node.jobs?.jobTable } }
    var header: JobHeader? {
        jobTables.compactMap { $0[id] }.max { ($0.state, $0.term) < ($1.state, $1.term) }
    }
    var coordinator: Machine? { world.machineInRole(.coordinator, of: id) }
    /// The finished sheets or partitions that the coordinator knows.
    var children: [JobHeader] { coordinator?.node.jobs?.jobTable.children(of: id).filter(\.isComplete) ?? [] }

    /// The digests of the job's outputs, including those of its sheets or partitions.
    var files: [Digest] {
        header?.state.outcome.outputs.map { [$0] + (world.checks.observed.outputs[$0]?.children ?? []) }
            ?? []
    }

    func replicaNodes(of outputs: Digest?) -> [Machine] {
        world.machines.filter { $0.isRunning && outputs.map($0.work.hasOutputs) == true }
    }

    func run(sourceLocation: SourceLocation = #_sourceLocation, until isReached: () -> Bool) throws {
        let end = world.time + 600_000_000_000
        while !isReached(), world.time < end, world.checks.violation == nil {
            simulation.run(for: .milliseconds(20))
        }
        try #require(world.checks.violation == nil, sourceLocation: sourceLocation)
        let wasReached = isReached()
        try #require(wasReached, sourceLocation: sourceLocation)
    }

    func runToCompletion(sourceLocation: SourceLocation = #_sourceLocation) throws {
        try run(sourceLocation: sourceLocation) { header?.isComplete == true }
    }

    var isReplicated: Bool {
        !files.isEmpty && files.allSatisfy { replicaNodes(of: $0).count { !$0.isGuest } >= 2 }
    }

    /// Restarts a machine with another engine.
    func install(on index: Int, engine: Int) {
        world.inject(.engine(index, engine))
    }
}
