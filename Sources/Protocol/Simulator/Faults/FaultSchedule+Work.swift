import Cluster

// Generates the random faults that affect jobs, clocks and messages, with one method per `ScheduleKind`.

extension FaultGenerator {
    mutating func job() -> Int { chance.below(max(1, jobs.count)) }

    /// Returns a random time at which the job is probably running.
    mutating func moment(of job: Int) -> Span {
        let at = jobs.indices.contains(job) ? jobs[job].at : .zero
        return at + chance.span(from: .milliseconds(10), to: .seconds(chance.chance(0.5) ? 3 : 40))
    }

    mutating func clocks() {
        for index in 0..<nodes {
            add(.zero, .clock(index, chance.span(from: .zero, to: .seconds(7200))))
            add(.zero, .drift(index, (chance.unit() - 0.5) * 0.04))
        }
        for _ in 0..<chance.below(3) {
            let maxSeconds = chance.chance(0.3) ? 3600 : 90
            add(moment(), .suspend(machine(), chance.span(from: .seconds(1), to: .seconds(maxSeconds))))
        }
    }

    mutating func roleFailures() {
        for _ in 0..<1 + chance.below(3) {
            let job = job()
            var at = moment(of: job)
            for role in JobRole.allCases.shuffled(using: &chance).prefix(1 + chance.below(3)) {
                let back = chance.span(from: .milliseconds(100), to: .seconds(60))
                add(at, .killRole(job: job, role, crash: chance.chance(0.5), back: back))
                at = at + chance.span(from: .zero, to: .seconds(8))
            }
        }
    }

    mutating func replicaFailures() {
        for _ in 0..<1 + chance.below(3) {
            let job = job()
            let gap = chance.chance(0.5) ? Span.zero : chance.span(from: .zero, to: .seconds(6))
            let back = chance.span(from: .seconds(1), to: .seconds(90))
            add(moment(of: job), .crashReplicaNodes(job: job, pick: chance.next(), gap: gap, back: back))
        }
    }

    mutating func tasks() {
        for index in 0..<nodes where chance.chance(nodes < 16 ? 0.25 : 1.0 / 16) {
            add(.zero, .slow(index, 10))
        }
        for (number, job) in jobs.enumerated() {
            for _ in 0..<1 + chance.below(4) {
                let fault: TaskFault =
                    switch chance.below(7) {
                    case 0, 1: .hangs(1 + chance.below(3))
                    case 2: .isPoison
                    case 3: .failsOn(machine())
                    case 4: .crashes(chance.chance(0.3) ? 100 : 1 + chance.below(3))
                    case 5: .corruptsBlob(1 + chance.below(3))
                    default: .lacksInput(until: job.at + chance.span(from: .seconds(1), to: .seconds(90)))
                    }
                add(.zero, .taskFault(job: number, task: chance.below(job.tasks.count), fault))
            }
        }
    }

    mutating func deadlyJobs() {
        for (number, job) in jobs.enumerated() {
            let until = job.at + chance.span(from: .seconds(1), to: .seconds(60))
            add(.zero, .taskFault(job: number, task: chance.below(job.tasks.count), .blocks(until: until)))
            // One or two deaths are like machines that are lost by chance, and the job survives them.
            let times = chance.chance(0.5) ? 1000 : 1 + chance.below(2)
            add(
                .zero,
                .taskFault(
                    job: number, task: 0, chance.chance(0.5) ? .killsPlanning(times) : .killsAssembly(times)))
        }
    }

    mutating func messages() {
        // Simulated nodes read from no servers, so they ask for no permits.
        let kinds = MessageKind.allCases.filter { $0 != .permits && $0 != .names }.shuffled(using: &chance)
        var at = chance.span(from: .zero, to: .seconds(5))
        for kind in kinds {
            let end = at + chance.span(from: .seconds(2), to: .seconds(12))
            add(at, .messageFault(kind, chance.chance(0.6) ? .dropped : .doubled))
            add(end, .messageFault(kind, nil))
            at = chance.chance(0.3) ? at : end
            if at >= span { return }
        }
    }

    mutating func engines() {
        for index in 0..<nodes where chance.chance(0.4) { add(.zero, .engine(index, 2)) }
        for _ in 0..<chance.below(4) { add(moment(), .engine(machine(), 1 + chance.below(3))) }
        guard chance.chance(0.5) else { return }
        // Half of the nodes are one version ahead. One node then goes two ahead, and reaches only that half.
        for index in 0..<nodes where chance.chance(0.5) { add(.zero, .release(index, 2)) }
        let index = machine()
        let at = moment()
        add(at, .release(index, 3))
        add(at + chance.span(from: .seconds(1), to: .seconds(60)), .release(index, 2))
    }

    /// Deletes a job while a node is down, or concurrently with other requests.
    mutating func deletions() {
        let job = job()
        let at = moment(of: job)
        if chance.chance(0.5) {
            let downMachine = machine()
            add(at, .crash(downMachine))
            add(at + chance.span(from: .seconds(5), to: .seconds(60)), .start(downMachine))
        }
        add(at + chance.span(from: .zero, to: .seconds(5)), .delete(job: job, machine()))
        if chance.chance(0.5) {
            let after = at + chance.span(from: .zero, to: .seconds(20))
            add(
                after,
                chance.chance(0.5) ? .ask(job: job, machine(), .resume) : .submitAgain(job: job, machine()))
        }
    }

    /// Drains some or all nodes at nearly the same time, during or after a job.
    mutating func drains() {
        let at = chance.chance(0.5) ? moment(of: job()) : moment()
        let spread = [Span.zero, .milliseconds(50), .seconds(5)][chance.below(3)]
        for index in (0..<nodes).shuffled(using: &chance).prefix(1 + chance.below(min(nodes, 8))) {
            let begin = at + chance.span(from: .zero, to: spread + .milliseconds(1))
            // Seed nodes are replaced, or nodes that start later could not join.
            add(begin, .drain(index, isReplaced: index < 3 || chance.chance(0.5)))
            if chance.chance(0.25) { add(begin + chance.span(from: .zero, to: .seconds(4)), .undrain(index)) }
        }
        guard chance.chance(0.3) else { return }
        let dead = machine()
        let death = moment()
        add(death, .crash(dead))
        add(death + .seconds(15), .remove(dead, by: machine()))
    }

    /// Replaces one machine after another, as many as fit into the run.
    mutating func replacements() {
        var at = moment(of: job())
        for index in (0..<nodes).shuffled(using: &chance) where nodes > 1 && at < span {
            add(at, chance.chance(0.5) ? .replace(index) : .drain(index, isReplaced: true))
            at = at + chance.span(from: .seconds(12), to: .seconds(25))
        }
    }

    /// Returns the number of regular nodes in a run with guests.
    static func hosts(among nodes: Int) -> Int { max(1, nodes / 3) }

    /// Ends all guests at once, as a batch allocation does: by a clean shutdown, a kill or a crash.
    mutating func guests() {
        for _ in 0..<1 + chance.below(2) {
            let at = chance.chance(0.7) ? moment(of: job()) : moment()
            let end = chance.below(3)
            for index in Self.hosts(among: nodes)..<nodes {
                add(at, [.farewell(index, .left), .kill(index), .crash(index)][end])
                // Seed nodes are replaced, or nodes that start later could not join.
                let back = min(span, at + chance.span(from: .seconds(1), to: .seconds(40)))
                if index < 3 || chance.chance(0.5) { add(back, .replace(index)) }
            }
        }
    }

    /// Turns the cluster off for months or years, some machines for longer, and damages some replicas.
    mutating func years() {
        for _ in 0..<1 + chance.below(2) {
            let at = chance.span(from: span * 0.3, to: span)
            if chance.chance(0.5) {
                let downMachine = machine()
                add(at * chance.unit(), .crash(downMachine))
                add(at + chance.span(from: .seconds(1), to: .seconds(30)), .start(downMachine))
            }
            add(at, .days(91 + chance.below(3000)))
        }
        for _ in 0..<chance.below(2 + nodes) { add(moment(), .damage(job: job(), machine())) }
    }

    /// Damages replicas unnoticed. A drain follows, or an absence that leaves a surplus replica.
    mutating func hiddenDamage() {
        for _ in 0..<1 + chance.below(4) {
            let (job, index) = (job(), machine())
            let at = moment(of: job) + chance.span(from: .seconds(5), to: .seconds(30))
            add(at, .hiddenDamage(job: job, pick: chance.next()))
            let next = at + chance.span(from: .zero, to: .seconds(10))
            if chance.chance(0.5) {
                add(next, .drain(index, isReplaced: true))
            } else {
                add(next, .kill(index))
                add(next + .seconds(15), .hiddenDamage(job: job, pick: chance.next()))
                add(next + .seconds(20), .start(index))
            }
        }
    }

    /// Gives some folders a fault, during a job or at any time. Most of them recover.
    mutating func badDisks() {
        for _ in 0..<count() + 1 {
            let index = machine()
            let at = chance.chance(0.5) ? moment(of: job()) : moment()
            let fault = DiskFault.allCases[chance.below(DiskFault.allCases.count)]
            let end = chance.chance(0.7) ? at + chance.span(from: .seconds(1), to: .seconds(90)) : nil
            for folder in [[.mosaics], [.mosaics], [.cache], [.journal], DiskFolder.allCases][chance.below(5)]
            {
                add(at, .diskFault(index, folder, fault))
                if let end { add(end, .diskFault(index, folder, nil)) }
            }
        }
    }

    /// Takes the nodes with a job's files away, and resumes the job meanwhile.
    mutating func offlineResults() {
        for _ in 0..<1 + chance.below(2) {
            let job = job()
            let at = moment(of: job) + chance.span(from: .seconds(5), to: .seconds(30))
            add(
                at,
                .hideResult(
                    job: job, pick: chance.next(), back: chance.span(from: .seconds(5), to: .seconds(60))))
            let resumed = at + chance.span(from: .seconds(2), to: .seconds(12))
            let taskCount = jobs.indices.contains(job) ? jobs[job].tasks.count : 0
            // Without some or all of its scenes, the new run ends partial or fails.
            for task in 0..<[0, min(1, taskCount), taskCount][chance.below(3)] {
                add(at, .taskFault(job: job, task: task, .isPoison))
            }
            for _ in 0..<3 { add(resumed, .ask(job: job, machine(), .resume)) }
            if chance.chance(0.3) {
                add(resumed + chance.span(from: .zero, to: .seconds(2)), .ask(job: job, machine(), .cancel))
            }
        }
    }

    mutating func requests() {
        for _ in 0..<1 + chance.below(5) {
            let job = job()
            let kind: UserRequest = chance.chance(0.5) ? .cancel : .resume
            switch chance.below(4) {
            case 0: add(moment(of: job), .submitAgain(job: job, machine()))
            case 1:
                let after = chance.span(from: .zero, to: .milliseconds(400))
                add(moment(of: job), .askDuringAssembly(job: job, machine(), .cancel, after: after))
            case 2:
                let at = moment(of: job)
                let here = machine()
                add(at, .ask(job: job, here, .cancel))
                let again = at + chance.span(from: .zero, to: .seconds(5))
                add(again, .ask(job: job, chance.chance(0.5) ? here : machine(), .resume))
            default: add(moment(of: job), .ask(job: job, machine(), kind))
            }
        }
    }
}

extension Workload {
    /// Generates up to three jobs of 1 to 100 tasks, whose costs are equal, spread, or have rare outliers.
    static func drawn(nodes: Int, span: Span, isEarly: Bool, seed: UInt64) -> [Workload] {
        var chance = SeededGenerator(seed: seed ^ 0x6A6F_6273)
        let count = [0, 1, 1, 1, 2, 2, 3][chance.below(7)]
        return (0..<count).map { _ in
            let latest = isEarly ? Span.seconds(20) : min(span * 0.7, .seconds(120))
            let at = chance.span(from: .milliseconds(500), to: latest)
            let tasks = 1 + chance.below([4, 24, 100][chance.below(3)])
            let mean = [0.05, 0.5, 2][chance.below(3)]
            let model = chance.below(3)
            let costs = (0..<tasks).map { _ in
                switch model {
                case 0: mean
                case 1: mean * (0.2 + 1.6 * chance.unit())
                default: chance.chance(0.1) ? mean * 10 : mean * 0.5
                }
            }
            return Workload(at: at, machine: chance.below(nodes), costs: costs)
        }
    }
}
