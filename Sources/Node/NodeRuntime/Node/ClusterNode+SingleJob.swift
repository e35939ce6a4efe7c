public import Cluster
public import Engine
import Foundation
import Mosaic
import Synchronization

// For nodes that stay for a short time: guests, and those that a command runs for one job.

/// How a node stands to the job of its command.
public struct OwnedJobState: Sendable {
    /// The other nodes that are there.
    public var present: Set<NodeID> = []
    /// These, and those that were there.
    public var met: Set<NodeID> = []
    /// The first dial of every seed has ended.
    public var hasHeardSeeds = false
    /// Nil until the node hears of the job.
    public var job: JobView?
    /// Nil unless the node coordinates the job, and has its plan.
    public var progress: RenderProgress?
    /// The job runs on another engine than this node's.
    public var hasOtherEngine = false
    /// The job failed before any task gave a result.
    public var isFruitless = false
}

extension ClusterNode {
    /// Has the node dial these addresses, in the place of those that it was given before.
    public func dial(_ seeds: [Address]) { post(.seedsFound(seeds)) }

    /// How this node stands to a job.
    public func state(of id: JobID) async -> OwnedJobState {
        var (state, log) = await look { node in
            var state = OwnedJobState()
            let rows = node.membership.table.rows
            state.present = Set(rows.filter(\.standing.isPresent).map(\.id))
            state.met = Set(rows.map(\.id))
            state.hasHeardSeeds = node.membership.hasHeardSeeds
            state.job = node.jobs?.book[id].map { JobView($0) }
            let engine = node.jobs?.book[id]?.reign.fingerprint
            state.hasOtherEngine = engine != nil && engine != node.jobs?.view.own.fingerprint
            return (state, node.jobs?.coordinators[id]?.done)
        }
        state.isFruitless = state.job?.header.state.manifest == .partial(done: 0, outputs: nil)
        guard let done = log, let tasks = shell.contents.plan(inMemory: done.plan)?.engine.plan.tasks else {
            return state
        }
        var progress = RenderProgress()
        (progress.tasksTotal, progress.tasksDone) = (tasks.count, done.done.count)
        progress.pixelsTotal = tasks.reduce(0) { $0 + $1.window.count }
        progress.pixelsDone = done.done.tasks.reduce(0) { $0 + tasks[$1.index].window.count }
        state.progress = progress
        return state
    }

    /// Returns when the node has had nothing to do for so long.
    ///
    /// - Throws: `CancellationError`.
    public func idle(for span: Duration) async throws {
        var (since, ended) = (ContinuousClock.now, tally.counts.tasks)
        while .now - since < span {
            try await Task.sleep(for: min(span / 4, .seconds(1)))
            let isIdle = loop.lookNow { $0.jobs?.duties(now: MonotonicClock().now).isIdle ?? true } == true
            let now = tally.counts.tasks
            if !isIdle || now != ended { (since, ended) = (.now, now) }
        }
    }
}
