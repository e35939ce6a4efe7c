import Cluster

extension World {
    func starve(_ machine: Machine, _ times: Double) {
        machine.turn.hunger = max(1, times)
        if times > 1 { machine.wasDisturbed = true }
    }

    /// The process has handled an input: it is busy for a while.
    func spend(on input: Input, _ effects: Int, _ machine: Machine) {
        guard let costs = checks.options.stepCosts, machine.isRunning else { return }
        // Tasks compute on the same cores.
        let share = max(1, Double(busy + 1) / costs.cores)
        let own = input == .timer ? costs.timer : costs.input
        let cost = (own + costs.effect * effects) * (share * machine.turn.hunger)
        machine.turn.until = max(time, machine.turn.until) + cost.nanoseconds
        guard !machine.turn.isBusy else { return }
        machine.turn.isBusy = true
        busy += 1
        queue.push(.free, at: machine.turn.until, machine.index, machine.generation)
    }

    /// The processor is free for the process's next input.
    func isFree(_ machine: Machine, generation: Int) {
        guard machine.isRunning, machine.generation == generation else { return }
        if time < machine.turn.until {
            return queue.push(.free, at: machine.turn.until, machine.index, generation)
        }
        endTurn(machine)
        // A stall ends with a turn of its own.
        if time >= machine.stalledUntil { nextTurn(machine) }
    }

    /// The next input has its turn, or the timer when all that waited are handled.
    func nextTurn(_ machine: Machine) {
        guard !machine.turn.isBusy else { return }
        if machine.turn.batch.isEmpty, !machine.turn.isTimed {
            machine.turn.isTimed = true
            if let due = machine.node.nextDeadline, due <= machine.local(time) {
                return step(machine, .timer)
            }
        }
        if machine.turn.batch.isEmpty {
            machine.turn.isTimed = false
            machine.turn.batch = machine.backlog.reversed()
            machine.backlog = []
        }
        if let next = machine.turn.batch.popLast() { step(machine, next) } else { arm(machine) }
    }

    func endTurn(_ machine: Machine) {
        if machine.turn.isBusy { busy -= 1 }
        machine.turn.isBusy = false
    }
}
