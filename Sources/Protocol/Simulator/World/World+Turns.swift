import Cluster

/// Simulates CPU contention: each process handles one input at a time on cores that all share (`StepCosts`).
extension World {
    func starve(_ machine: Machine, _ times: Double) {
        machine.turn.slowdown = max(1, times)
        if times > 1 { machine.wasDisturbed = true }
    }

    /// Keeps the process busy for the time that an input and its effects cost.
    func spend(on input: Input, _ effects: Int, _ machine: Machine) {
        guard let costs = checks.options.stepCosts, machine.isRunning else { return }
        // Tasks compute on the same cores.
        let contention = max(1, Double(busy + 1) / costs.cores)
        let baseCost = input == .timer ? costs.timer : costs.input
        let cost = (baseCost + costs.effect * effects) * (contention * machine.turn.slowdown)
        machine.turn.until = max(time, machine.turn.until) + cost.nanoseconds
        guard !machine.turn.isBusy else { return }
        machine.turn.isBusy = true
        busy += 1
        queue.push(.free, at: machine.turn.until, machine.index, machine.generation)
    }

    /// Continues with the process's next input once its busy time is over.
    func finishInput(_ machine: Machine, generation: Int) {
        guard machine.isRunning, machine.generation == generation else { return }
        if time < machine.turn.until {
            return queue.push(.free, at: machine.turn.until, machine.index, generation)
        }
        endTurn(machine)
        // A stalled process continues when it wakes.
        if time >= machine.stalledUntil { nextTurn(machine) }
    }

    /// Handles the next input, or the timer once the batch is finished.
    func nextTurn(_ machine: Machine) {
        guard !machine.turn.isBusy else { return }
        if machine.turn.batch.isEmpty, !machine.turn.isTimed {
            machine.turn.isTimed = true
            if let due = machine.node.nextDeadline, due <= machine.localTime(time) {
                return step(machine, .timer)
            }
        }
        if machine.turn.batch.isEmpty {
            machine.turn.isTimed = false
            machine.turn.batch = machine.backlog.reversed()
            machine.backlog = []
        }
        if let next = machine.turn.batch.popLast() { step(machine, next) } else { scheduleTimer(machine) }
    }

    func endTurn(_ machine: Machine) {
        if machine.turn.isBusy { busy -= 1 }
        machine.turn.isBusy = false
    }
}
