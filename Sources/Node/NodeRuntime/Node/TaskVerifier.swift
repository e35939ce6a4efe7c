public import API
import Cluster
import Engine
import Foundation
import Logging
import Wire

/// `verify`: some tasks of a finished job are rendered again on other nodes than those that made them, and
/// the digests are compared with those in the published `provenance.json`.
public struct TaskVerifier: Sendable {
    let node: ClusterNode

    /// The blobs of tasks as `provenance.json` tells of them.
    private struct Published: Decodable {
        struct Blob: Decodable {
            let task: Int
            let digest: String
            let failures: [String]
        }

        let tasks: [Blob]
    }

    /// A verification that can begin.
    public struct Verification: Sendable {
        fileprivate let job: JobID
        fileprivate let plan: Digest
        fileprivate let digests: [Int: String]
        fileprivate let makers: [Int: NodeID]
        fileprivate let checkers: [NodeID]
        /// The tasks that were drawn.
        public let tasks: [Int]
        /// Tasks of the job that have a result.
        public let total: Int
    }

    /// Draws the tasks of a verification and looks for nodes that can make them again.
    ///
    /// - Parameter share: of the tasks, above 0 and at most 1; at least one is drawn.
    /// - Throws: `RuntimeError`: the job has no outputs, or there is no other node with its engine.
    public func verification(of job: JobView, share: Double) async throws -> Verification {
        let header = job.header
        guard let plan = header.reign.plan, job.outputs != nil else {
            throw RuntimeError(job.lackOfOutputs)
        }
        guard let bytes = try await node.smallOutput("provenance.json", of: job) else {
            throw RuntimeError("job \(header.id) has no provenance.json to compare with; resume the job")
        }
        let published: Published
        do { published = try JSONDecoder().decode(Published.self, from: Data(bytes)) } catch {
            throw RuntimeError("the provenance.json of job \(header.id) is damaged: \(error); resume the job")
        }
        let whole = published.tasks.filter(\.failures.isEmpty)
        let able = await node.look { node in
            (node.jobs?.view.peers ?? []).filter { peer in
                peer.standing == .alive && peer.fingerprint == header.reign.fingerprint
            }.map(\.id)
        }
        guard able.contains(where: { $0 != node.id }) else {
            throw RuntimeError(
                "no other reachable node has the engine of job \(header.id); start one to verify the job")
        }
        try await knowPlan(plan, of: header)
        var makers: [Int: NodeID] = [:]
        for maker in await node.members().filter(\.standing.isPresent).map(\.id) + [node.id] {
            for task in await made(header.id, by: maker).tasks { makers[task.index] = maker }
        }
        let count = max(1, Int((Double(whole.count) * min(1, share)).rounded(.up)))
        let drawn = whole.shuffled().prefix(count).sorted { $0.task < $1.task }
        return Verification(
            job: header.id, plan: plan,
            digests: Dictionary(drawn.map { ($0.task, $0.digest) }) { first, _ in first }, makers: makers,
            checkers: able, tasks: drawn.map(\.task), total: whole.count)
    }

    /// Has the tasks made again.
    ///
    /// - Parameter report: called for each task, one at a time.
    public func verify(
        _ verification: Verification, report: (VerifiedTask) async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            var queues: [NodeID: [Int]] = [:]
            for (number, task) in verification.tasks.enumerated() {
                let others = verification.checkers.filter { $0 != verification.makers[task] }
                guard !others.isEmpty else {
                    try await report(
                        verification.failed(task, "only the node that computed it can compute it"))
                    continue
                }
                queues[others[number % others.count], default: []].append(task)
            }
            let told = AsyncStream<VerifiedTask>.makeStream()
            for (checker, tasks) in queues {
                group.addTask {
                    for task in tasks {
                        told.continuation.yield(await self.check(task, of: verification, on: checker))
                    }
                }
            }
            let expected = queues.values.reduce(0) { $0 + $1.count }
            if expected == 0 { told.continuation.finish() }
            var heard = 0
            for await task in told.stream {
                try await report(task)
                heard += 1
                if heard == expected { break }
            }
        }
    }

    private func check(_ task: Int, of verification: Verification, on checker: NodeID) async -> VerifiedTask {
        let end = ContinuousClock.now + .seconds(900)
        do {
            while ContinuousClock.now < end {
                let status = try await render(verification, task, on: checker)
                switch status {
                case .running: try await Task.sleep(for: .milliseconds(200))
                case .failed(let reason): return verification.failed(task, reason, checker)
                case .done(let digest):
                    let isEqual = verification.digests[task] == digest
                    if !isEqual {
                        node.logger.error(
                            "a recomputed task differs from the published one",
                            metadata: [
                                "job": "\(verification.job)", "task": "\(task)", "checker": "\(checker)",
                            ])
                    }
                    return VerifiedTask(
                        task: task, maker: verification.makers[task].map { "\($0)" },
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
        let (job, plan) = (verification.job, verification.plan)
        guard checker == node.id else {
            let answer = try await node.orders.instruct(checker, .render(job, plan: plan, TaskID(task)))
            return try JSONDecoder().decode(Recomputations.Status.self, from: answer)
        }
        return try await onOperations {
            try node.recomputations.status(job, plan, TaskID(task), from: node.id)
        }
    }

    /// Has the plan in this node's journal, from where the checkers take it.
    private func knowPlan(_ plan: Digest, of header: JobHeader) async throws {
        let nodes = ([header.term.node] + header.reign.keepers + header.outputHolders).filter {
            $0 != node.id
        }
        try await onOperations { _ = try node.shell.contents.plan(plan, of: header.id, from: nodes) }
    }

    /// What a node remembers to have made; nothing when it does not answer.
    private func made(_ job: JobID, by maker: NodeID) async -> TaskSet {
        if maker == node.id { return node.madeLog.tasks(of: job) }
        do {
            let answer = try await node.orders.instruct(maker, .made(job))
            return TaskSet(decoding: Array(answer), count: JobPlan.maxTasks) ?? TaskSet()
        } catch {
            node.logger.debug("node \(maker) did not return its result of job \(job): \(error)")
            return TaskSet()
        }
    }

    /// Runs what may wait on a thread that may.
    private func onOperations<T: Sendable>(_ body: @escaping @Sendable () throws -> T) async throws -> T {
        try await withCheckedThrowingContinuation { continuation in
            node.operations.async { continuation.resume(with: Result(catching: body)) }
        }
    }
}

extension TaskVerifier.Verification {
    fileprivate func failed(_ task: Int, _ reason: String, _ checker: NodeID? = nil) -> VerifiedTask {
        VerifiedTask(
            task: task, maker: makers[task].map { "\($0)" }, checker: checker.map { "\($0)" }, isEqual: nil,
            reason: reason)
    }
}
