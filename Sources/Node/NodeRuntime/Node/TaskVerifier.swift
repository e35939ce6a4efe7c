public import API
import Cluster
import Foundation
import Logging
public import NodeState
import NodeWork
import Threads
import Transfers
import Wire

/// Implements `verify`, which recomputes a sample of a finished job's tasks on different nodes, and compares
/// their digests with those in the published `provenance.json`.
public struct TaskVerifier: Sendable {
    let node: ClusterNode

    /// The task results that `provenance.json` lists.
    private struct Published: Decodable {
        struct Blob: Decodable {
            let task: Int
            let digest: String
            let failures: [String]
        }

        let tasks: [Blob]
    }

    /// A prepared verification, with the sampled tasks and the nodes that can recompute them.
    public struct Verification: Sendable {
        fileprivate let job: JobID
        fileprivate let plan: Digest
        fileprivate let digests: [Int: String]
        /// The node that computed each task originally.
        fileprivate let computedBy: [Int: NodeID]
        fileprivate let checkers: [NodeID]
        /// The randomly sampled tasks.
        public let tasks: [Int]
        /// The number of the job's tasks that have a result.
        public let total: Int
    }

    /// Samples the tasks of a verification and looks for nodes that can recompute them.
    ///
    /// - Parameter share: the fraction of tasks, above 0 and at most 1; at least one is drawn.
    /// - Throws: `RuntimeError`: the job has no outputs, or there is no other node with its engine.
    public func verification(of job: JobView, share: Double) async throws -> Verification {
        let header = job.header
        guard let plan = header.termState.plan, job.outputs != nil else {
            throw RuntimeError(job.lackOfOutputs)
        }
        guard let bytes = try await node.smallOutput("provenance.json", of: job) else {
            throw RuntimeError("job \(header.id) has no provenance.json to compare with; resume the job")
        }
        let published: Published
        do { published = try JSONDecoder().decode(Published.self, from: Data(bytes)) } catch {
            throw RuntimeError("the provenance.json of job \(header.id) is damaged: \(error); resume the job")
        }
        let succeeded = published.tasks.filter(\.failures.isEmpty)
        let tasks = header.termState.plan.flatMap { try? node.shell.contents.plan($0, of: header.id) }?.plan
        let capableNodes = await node.loop.readState { node in
            (node.jobs?.view.peers ?? []).filter { peer in
                peer.status == .alive && peer.fingerprint == header.termState.fingerprint
                    && tasks?.canRun(on: peer) != false && node.membership.isConnected(to: peer.id)
            }.map(\.id)
        }
        guard capableNodes.contains(where: { $0 != node.id }) else {
            throw RuntimeError(
                "no other reachable node has the engine version of job \(header.id); start one to verify it"
            )
        }
        try await fetchPlan(plan, of: header)
        var computedBy: [Int: NodeID] = [:]
        for worker in await node.members().filter(\.status.isPresent).map(\.id) + [node.id] {
            for task in await computedTasks(of: header.id, by: worker).tasks {
                computedBy[task.index] = worker
            }
        }
        let count = max(1, Int((Double(succeeded.count) * min(1, share)).rounded(.up)))
        let sampled = succeeded.shuffled().prefix(count).sorted { $0.task < $1.task }
        return Verification(
            job: header.id, plan: plan,
            digests: Dictionary(sampled.map { ($0.task, $0.digest) }) { first, _ in first },
            computedBy: computedBy,
            checkers: capableNodes, tasks: sampled.map(\.task), total: succeeded.count)
    }

    /// Recomputes the sampled tasks and compares their results.
    ///
    /// - Parameter report: called for each task, one at a time.
    public func verify(
        _ verification: Verification, report: (VerifiedTask) async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            var queues: [NodeID: [Int]] = [:]
            for (number, task) in verification.tasks.enumerated() {
                let others = verification.checkers.filter { $0 != verification.computedBy[task] }
                guard !others.isEmpty else {
                    try await report(
                        verification.failed(
                            task, "no second node is available to recompute the task"))
                    continue
                }
                queues[others[number % others.count], default: []].append(task)
            }
            let results = AsyncStream<VerifiedTask>.makeStream()
            for (checker, tasks) in queues {
                group.addTask {
                    for task in tasks {
                        results.continuation.yield(await self.check(task, of: verification, on: checker))
                    }
                }
            }
            let expected = queues.values.reduce(0) { $0 + $1.count }
            if expected == 0 { results.continuation.finish() }
            var receivedCount = 0
            for await task in results.stream {
                try await report(task)
                receivedCount += 1
                if receivedCount == expected { break }
            }
        }
    }

    private func check(_ task: Int, of verification: Verification, on checker: NodeID) async -> VerifiedTask {
        let end = node.clock.now + .seconds(900)
        do {
            while node.clock.now < end {
                let status = try await render(verification, task, on: checker)
                switch status {
                case .running: try await node.clock.sleep(for: .milliseconds(200))
                case .failed(let reason): return verification.failed(task, reason, checker)
                case .done(let digest):
                    let isEqual = verification.digests[task] == digest
                    if !isEqual {
                        node.setup.logger.error(
                            "a recomputed task differs from the published one",
                            metadata: [
                                "job": "\(verification.job)", "task": "\(task)", "checker": "\(checker)",
                            ])
                    }
                    return VerifiedTask(
                        task: task, maker: verification.computedBy[task].map { "\($0)" },
                        checker: "\(checker)", isEqual: isEqual, reason: nil)
                }
            }
            return verification.failed(task, "not recomputed within 15 minutes", checker)
        } catch {
            return verification.failed(task, "\(error)", checker)
        }
    }

    private func render(_ verification: Verification, _ task: Int, on checker: NodeID) async throws
        -> Recomputations.Status
    {
        let job = verification.job
        let plan = verification.plan
        guard checker == node.id else {
            let answer = try await node.resources.peers.instruct(
                checker, .render(job, plan: plan, TaskID(task)))
            return try JSONDecoder().decode(Recomputations.Status.self, from: answer)
        }
        return try await onOperations {
            try node.recomputations.status(job, plan, TaskID(task), from: node.id)
        }
    }

    /// Fetches the plan into this node's journal, from which the verifying nodes download it.
    private func fetchPlan(_ plan: Digest, of header: JobHeader) async throws {
        let nodes = ([header.term.node] + header.termState.recordReplicas + header.outputReplicas).filter {
            $0 != node.id
        }
        try await onOperations { _ = try node.shell.contents.plan(plan, of: header.id, from: nodes) }
    }

    /// Returns the tasks that a node reports having computed, or none if it does not answer.
    private func computedTasks(of job: JobID, by worker: NodeID) async -> TaskSet {
        if worker == node.id { return node.computedTasks.tasks(of: job) }
        do {
            let answer = try await node.resources.peers.instruct(worker, .made(job))
            return TaskSet(decoding: Array(answer), count: JobPlan.maxTasks) ?? TaskSet()
        } catch {
            node.setup.logger.debug("node \(worker) did not return its result of job \(job): \(error)")
            return TaskSet()
        }
    }

    /// Runs blocking work on the node's operations queue.
    private func onOperations<T: Sendable>(_ body: @escaping @Sendable () throws -> T) async throws -> T {
        try await withCheckedThrowingContinuation { continuation in
            node.threads.operations.async { continuation.resume(with: Result(catching: body)) }
        }
    }
}

extension TaskVerifier.Verification {
    fileprivate func failed(_ task: Int, _ reason: String, _ checker: NodeID? = nil) -> VerifiedTask {
        VerifiedTask(
            task: task, maker: computedBy[task].map { "\($0)" }, checker: checker.map { "\($0)" },
            isEqual: nil,
            reason: reason)
    }
}
