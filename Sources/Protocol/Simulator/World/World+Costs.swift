import Cluster

/// Charges simulated machines the CPU time of planning, transfers and assembly (`DataCosts`).
extension World {
    /// Long transfers and assemblies advance in pieces of this size, so that their stages overlap.
    private static let pieceBytes = 8 << 20
    private static let maxPieces = 32

    /// Occupies a core of a machine. `done` is not called if the process ends first.
    func spend(_ seconds: Double, on machine: Machine, _ done: @escaping (World) -> Void) {
        guard checks.options.dataCosts != nil, seconds > 0 else { return done(self) }
        machine.executor.pendingSteps.append((seconds, { [unowned self] in done(self) }))
        compute(machine)
    }

    /// Returns the seconds that one plan of a job takes. Each sheet is planned on its home node, and the
    /// sample from which the job itself is planned counts as one more sheet.
    func planningSeconds(of job: Workload) -> Double {
        guard job.sheets > 0, let costs = checks.options.dataCosts else { return job.planningSeconds }
        // Each node is home to its share of the sheets, so this adds up to the news of all sheets.
        let news = costs.sheetNews * Double(machines.count - 1)
        return job.planningSeconds / Double(job.sheets) + costs.sheet + news
    }

    /// Charges a machine for finished tasks, if it coordinates their job.
    func chargeCoordinator(_ machine: Machine, forTasks count: Int, of id: JobID) {
        guard let costs = checks.options.dataCosts, machine.node.jobs?.coordinators[id] != nil else { return }
        spend(costs.task * Double(count), on: machine) { _ in }
    }

    /// Returns the seconds that these kinds of work take for `bytes`.
    func seconds(_ kinds: [KeyPath<DataCosts, Double>], for bytes: Int) -> Double {
        kinds.reduce(0) { $0 + (checks.options.dataCosts?[keyPath: $1] ?? 0) } * Double(bytes) / 1e9
    }

    /// Moves bytes as `move` does, and charges both ends for the encryption.
    ///
    /// - Parameter uses: what the receiver does with each piece.
    func transfer(
        _ bytes: Int, from source: Machine, to target: Machine, uses: [KeyPath<DataCosts, Double>] = [],
        _ done: @escaping (World, Bool) -> Void
    ) {
        guard checks.options.dataCosts != nil else { return move(bytes, from: source, to: target, done) }
        guard source !== target else {
            return spend(seconds(uses, for: bytes), on: target) { done($0, true) }
        }
        let count = min(Self.maxPieces, 1 + bytes / Self.pieceBytes)
        let piece = bytes / count
        func send(_ left: Int, _ world: World) {
            // The sender is faster than the receiver, so its work only delays its own tasks.
            if source.isRunning { world.spend(world.seconds([\.send], for: piece), on: source) { _ in } }
            world.move(piece, from: source, to: target) { world, succeeded in
                guard succeeded else { return done(world, false) }
                if left > 1 { send(left - 1, world) }
                world.spend(world.seconds([\.receive] + uses, for: piece), on: target) {
                    if left == 1 { done($0, true) }
                }
            }
        }
        send(count, self)
    }
}
