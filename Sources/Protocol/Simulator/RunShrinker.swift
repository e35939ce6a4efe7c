import Cluster

/// Shrinks a failing simulation to a small reproduction. It removes kinds of faults, jobs, nodes, minutes and
/// then single faults while the same invariant is still violated. Each kind of fault has its own random
/// stream, so removing one leaves the others unchanged.
struct RunShrinker {
    private(set) var best: RunOptions
    private let invariant: String
    /// The number of events that may still be simulated, which bounds the search time.
    private var eventBudget: Int

    init(_ failed: Simulation.Report, events: Int) {
        best = failed.options
        invariant = failed.violation?.invariant ?? ""
        eventBudget = events
    }

    mutating func run() {
        dropKinds()
        dropJobs()
        dropNodes()
        shorten()
        dropFaults()
    }

    /// Applies a change and returns true if the run then still violates the invariant.
    private mutating func tryShrinking(_ change: (inout RunOptions) -> Void) -> Bool {
        guard eventBudget > 0 else { return false }
        var smaller = best
        change(&smaller)
        let report = Simulation.run(smaller)
        eventBudget -= report.events
        guard report.violation?.invariant == invariant else { return false }
        best = smaller
        return true
    }

    private mutating func dropKinds() {
        for kind in best.kinds { _ = tryShrinking { $0.kinds.removeAll { $0 == kind } } }
    }

    private mutating func dropJobs() {
        for number in best.jobs.indices where !best.without.contains(Omission("job", number)) {
            _ = tryShrinking { $0.without.insert(Omission("job", number)) }
        }
    }

    /// Halves the node count, then decrements it. This changes the random faults, so it precedes
    /// `dropFaults`.
    private mutating func dropNodes() {
        guard best.extra.isEmpty else { return }
        while best.nodes > 1, tryShrinking({ $0.nodes /= 2 }) {}
        while best.nodes > 1, tryShrinking({ $0.nodes -= 1 }) {}
    }

    private mutating func shorten() {
        while best.faultSpan > .seconds(20),
            tryShrinking({ $0.faultSpan = .seconds(Int($0.faultSpan.seconds) / 2) })
        {}
    }

    /// Tries to omit halves of the remaining faults, then quarters, and so on down to single faults.
    private mutating func dropFaults() {
        var size = max(1, best.faultNames.count / 2)
        while true {
            var at = 0
            while at < best.faultNames.count {
                let names = best.faultNames
                let part = names[at..<min(at + size, names.count)]
                if !tryShrinking({ $0.without.formUnion(part) }) { at += size }
            }
            if size == 1 { return }
            size /= 2
        }
    }
}

extension RunOptions {
    /// Returns the faults of one kind that are not omitted, in order.
    func faults(of kind: ScheduleKind) -> [ScheduledFault] {
        kind.faults(nodes: nodes, span: faultSpan, jobs: jobs, seed: seed).enumerated()
            .filter { !without.contains(Omission(kind.rawValue, $0.offset)) }.map(\.element)
    }

    /// These options with every fault listed in `extra`, so that changes to the generators do not alter the
    /// run.
    var withExplicitFaults: RunOptions {
        var options = self
        let keptExtras = extra.enumerated().filter { !without.contains(Omission("extra", $0.offset)) }
        options.extra = kinds.flatMap(faults(of:)) + keptExtras.map(\.element)
        options.kinds = kinds.filter(ScheduleKind.setupKinds.contains)
        options.without = without.filter { $0.source == "job" }
        options.without.formUnion(options.faultNames.filter { $0.source != "extra" })
        return options
    }

    /// The names of all faults that are injected.
    var faultNames: [Omission] {
        let drawn = kinds.flatMap { kind in
            kind.faults(nodes: nodes, span: faultSpan, jobs: jobs, seed: seed).indices
                .map { Omission(kind.rawValue, $0) }
        }
        return (drawn + extra.indices.map { Omission("extra", $0) }).filter { !without.contains($0) }
    }
}

extension Simulation {
    /// Shrinks a failed run and reports the smallest one found, with its command and the last events of the
    /// nodes concerned. `events` bounds the search.
    public static func shrunk(_ failed: Report, events: Int = 30_000_000) -> Report {
        guard failed.violation != nil else { return failed }
        var shrinking = RunShrinker(failed, events: events)
        shrinking.run()
        var options = shrinking.best
        options.logsInputs = true
        var report = run(options)
        report.options.logsInputs = false
        report.command = options.withExplicitFaults.command
        return report
    }
}
