import TestSupport
import Testing

@testable import Cluster
@testable import Simulator

/// Tests that no message stops a node, even one that is well formed but false. Such lies can spoil a job, so
/// they are told to a copy of a node, outside the world and its checkers.
struct FalseMessageTests {
    private struct Liar {
        var chance: SeededGenerator
        let peers: [Peer]

        mutating func any<Value>(_ values: Value...) -> Value { values[chance.below(values.count)] }

        mutating func peer() -> Peer { peers[chance.below(peers.count)] }

        mutating func term(near known: Term) -> Term {
            let peer = peer()
            let counter = any(0, known.counter, known.counter &+ 1, Term.counterLimit - 1, Term.counterLimit)
            return any(known, Term(counter: counter, node: peer.id, start: any(peer.start, 0)))
        }

        mutating func header(like known: JobHeader) -> JobHeader {
            var header = known
            header.termState.term = term(near: known.term)
            header.termState.revision = any(0, known.termState.revision &+ 1, .max)
            header.termState.phase = any(known.termState.phase, .accepted, .running, .assembling, .ended)
            header.termState.recordReplicas = any(known.termState.recordReplicas, [], [peer().id, peer().id])
            header.termState.plan = any(known.termState.plan, nil, known.request)
            let outputs = known.state.outcome.outputs ?? known.request
            let outcome: RunOutcome = any(
                .running, .running, .cancelled, .partial(done: any(0, .max), outputs: any(nil, outputs)),
                .complete(outputs: outputs))
            let run = any(known.state.run, known.state.run, RunID(2), RunID(.max - 2), RunID(.max - 1))
            header.state = any(
                known.state, RunState(run: run, outcome: outcome, author: term(near: known.term)))
            header.outputReplicas = any(
                known.outputReplicas, [], [peer().id, peer().id, peer().id, peer().id])
            header.replicaRemovals = any(known.replicaRemovals, 0, .max)
            header.title = any(known.title, String(repeating: "x", count: JobHeader.titleLimit))
            return any(header, header, header, header.deleted)
        }

        mutating func message(about known: JobHeader) -> JobMessage {
            let (header, start) = (header(like: known), peer().start)
            let (plan, name) = (known.termState.plan ?? known.request, known.files?.name ?? known.request)
            let tasks = any(TaskSet(), TaskSet(0, 1), TaskSet(0, 96))
            let result = TaskResult(task: TaskID(any(0, 95)), digest: any(plan, name))
            let number: UInt64 = any(0, 1, .max)
            let body: JobMessage.Body = any(
                .peer(.header(header)), .peer(.header(header)), .order(.keep(header)),
                .order(.handOver(header)),
                .peer(.request(any(.cancel, .resume), number: chance.next())),
                .peer(.results(plan: plan, [result])),
                .report(
                    .kept(header.term, revision: any(0, .max), plan: plan, done: tasks, checksum: number)),
                .report(.holdings(plan: plan, tasks, start: start, sequence: number)),
                .report(
                    .heartbeat(plan: plan, Heartbeat(start: start, sequence: number, claimedTasks: tasks))),
                .report(.finished(plan: plan, result, took: .zero, start: start, holdSequence: number)),
                .order(.grant(Grant(plan: plan, request: number, tasks: tasks, secondsPerCost: 1))),
                .order(.damaged(plan: plan, result.task)), .report(.outputsKept(name)),
                .order(.keepOutputs(name)),
                .peer(.leaving(name, missing: [], drain: number)),
                .peer(.replicaConfirmed(name, round: number)))
            return JobMessage(
                job: known.id, run: any(known.state.run, header.state.run),
                term: any(known.term, header.term), body: body)
        }
    }

    @Test(arguments: OutputShape.allCases) func aNodeOutlivesFalseMessagesAboutItsJobs(shape: OutputShape)
        throws
    {
        let job = Scenario(shape, seed: 1)
        var (believed, plans) = (0, [Digest: JobPlan]())
        for round in 0..<UInt64(40) {
            job.simulation.run(for: .milliseconds(round == 0 ? 7000 : 700))
            for machine in job.world.machines {
                for plan in machine.node.jobs?.coordinators.values.compactMap(\.plan) ?? [] {
                    plans[plan.digest] = plan
                }
                for attempt in 0..<UInt64(2) {
                    let seed = round << 16 | attempt << 8 | UInt64(machine.index)
                    believed += try lie(
                        to: machine.node, at: machine.localTime(job.world.time), plans, seed: seed)
                }
            }
        }
        #expect(believed > 500, "the lies must get past the checks of their form")
    }

    /// Returns the number of changed headers. The other nodes are silent, so the node takes their jobs over.
    private func lie(to node: Node, at start: Instant, _ plans: [Digest: JobPlan], seed: UInt64) throws -> Int
    {
        var (node, now, changes) = (node, start, 0)
        var liar = Liar(chance: SeededGenerator(seed: seed), peers: node.membership.view.peers)
        func step(_ input: Input) {
            for effect in node.step(input, at: now) {
                if case .job(.changed) = effect { changes += 1 }
                guard case .job(.persist(let header, _, _)) = effect else { continue }
                step(.job(.persisted(header, plan: header.termState.plan.flatMap { plans[$0] })))
            }
        }
        if seed.isMultiple(of: 5) { step(.job(.drain(.begin(forced: false)))) }
        for _ in 0..<16 {
            let (sender, headers) = (liar.peer(), try unwrap(node.jobs).jobTable.all)
            guard sender.id != node.membership.me else { continue }
            let message = liar.message(about: headers[liar.chance.below(headers.count)])
            step(.frame(.job(message), from: sender.id, start: StartID(bits: sender.start)))
            let end = now + .milliseconds(liar.any(10, 10, 4000))
            while let due = node.nextDeadline, due < end {
                now = max(now + .milliseconds(1), due)
                step(.timer)
            }
        }
        return changes
    }
}
