import Basics
public import Cluster
public import Engine
import Foundation
public import NodeState
import NodeWork
import Plans
import Threads
import Transfers

/// The state of the cluster and the job, as seen by a command that embeds a node for that job.
public struct SingleJobState: Sendable {
    /// The other nodes that are online.
    public var present: Set<NodeID> = []
    /// All other nodes that this node has seen, including offline ones.
    public var met: Set<NodeID> = []
    /// Whether the first connection attempt to every seed node has ended.
    public var hasHeardSeeds = false
    /// The job, or nil until the node learns of it.
    public var job: JobView?
    /// The progress, or nil unless this node coordinates the job and has its plan.
    public var progress: RenderProgress?
    /// Whether the job requires different program or library versions from this node's.
    public var hasOtherEngine = false
    /// Whether the job failed before any task produced a result.
    public var failedWithoutResults = false
}

/// The operations of short-lived nodes: compute-only guests, and nodes that a command embeds for one job.
public struct SingleJobNode: Sendable {
    let loop: NodeLoop
    let contents: JobContents
    let tally: NodeCounters
    let clock: NodeClock

    /// Connects to these seed addresses, which replace those of earlier calls.
    public func dial(_ seeds: [Address]) { loop.post(.seedsFound(seeds)) }

    /// Returns this node's view of a job and of the cluster.
    public func state(of id: JobID) async -> SingleJobState {
        var (state, resultLog) = await loop.readState { node in
            var state = SingleJobState()
            let rows = node.membership.table.rows
            state.present = Set(rows.filter(\.status.isPresent).map(\.id))
            state.met = Set(rows.map(\.id))
            state.hasHeardSeeds = node.membership.hasHeardSeeds
            state.job = node.jobs?.jobTable[id].map { JobView($0) }
            let engine = node.jobs?.jobTable[id]?.termState.fingerprint
            state.hasOtherEngine = engine != nil && engine != node.jobs?.view.localPeer.fingerprint
            return (state, node.jobs?.coordinators[id]?.done)
        }
        state.failedWithoutResults = state.job?.header.state.outcome == .partial(done: 0, outputs: nil)
        guard let done = resultLog,
            let tasks = contents.plan(inMemory: done.plan)?.renderPlan.plan.tasks
        else { return state }
        var progress = RenderProgress()
        progress.tasksTotal = tasks.count
        progress.tasksDone = done.done.count
        progress.pixelsTotal = tasks.reduce(0) { $0 + $1.window.count }
        progress.pixelsDone = done.done.tasks.reduce(0) { $0 + tasks[$1.index].window.count }
        state.progress = progress
        return state
    }

    /// Waits until the node has been idle for `span`.
    ///
    /// - Throws: `CancellationError`.
    public func idle(for span: Duration) async throws {
        var since = clock.now
        var taskCounts = tally.counts.tasks
        while clock.now - since < span {
            try await clock.sleep(for: min(span / 4, .seconds(1)))
            let isIdle =
                loop.readStateBlocking { $0.jobs?.duties.isIdle ?? true } == true
            let latest = tally.counts.tasks
            if !isIdle || latest != taskCounts { since = clock.now }
            taskCounts = latest
        }
    }
}
