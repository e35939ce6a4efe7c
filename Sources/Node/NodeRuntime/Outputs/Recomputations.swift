import Basics
import Blobs
import Cluster
import Engine
import Foundation
import NodeState
import NodeWork
import Synchronization

/// Recomputes tasks for `verify`, one at a time and separately from the node's regular work. It uses its own
/// store and discards each result at once, so that no cached result can be reused.
final class Recomputations: Sendable {
    /// How far the recomputation of one task is.
    enum Status: Codable, Equatable, Sendable {
        case running
        /// The blob's digest in hexadecimal.
        case done(digest: String)
        case failed(reason: String)
    }

    private struct Name: Hashable {
        let plan: Digest
        let task: TaskID
    }

    private let contents: JobContents
    private let tasks: TaskRunner
    private let folder: String
    private let states = Mutex<[Name: Status]>([:])
    private let workspace = Mutex<(store: BlobStore, pool: TaskPool)?>(nil)

    /// The limit of tracked recomputations. Further ones are refused until results are collected.
    private static let maxTracked = 1024

    /// - Parameter folder: the folder of the store, which is created on demand.
    init(contents: JobContents, tasks: TaskRunner, folder: String) {
        self.contents = contents
        self.tasks = tasks
        self.folder = folder
    }

    /// Starts the task or returns its status. A final status is returned only once.
    ///
    /// - Parameter node: a node that has the plan.
    /// - Throws: an error if nobody has the plan, the disk is full.
    func status(_ job: JobID, _ plan: Digest, _ task: TaskID, from node: NodeID) throws -> Status {
        let name = Name(plan: plan, task: task)
        let known: Status? = try states.withLock { states in
            if let state = states[name] {
                if state != .running { states[name] = nil }
                return state
            }
            guard states.count < Self.maxTracked else {
                throw RuntimeError("this node is verifying too many tasks; try again later")
            }
            states[name] = .running
            return nil
        }
        if let known { return known }
        do { try begin(name, job, from: node) } catch {
            states.withLock { $0[name] = nil }
            throw error
        }
        return .running
    }

    private func begin(_ name: Name, _ job: JobID, from node: NodeID) throws {
        let known = try contents.plan(name.plan, of: job, from: [node])
        guard known.renderPlan.keys.indices.contains(name.task.index) else {
            throw RuntimeError("job \(job) has no task \(name.task)")
        }
        let workspace = try workspace.withLock { known in
            let workspace = try known ?? makeWorkspace()
            known = workspace
            return workspace
        }
        // The job is reopened for each task, so that no decoded blocks are reused either.
        workspace.pool.start(name.task.index, of: try tasks.openSeparately(known)) { [self] outcome in
            let status: Status
            switch outcome {
            case .finished(let entry, _):
                workspace.store.forget(entry.key)
                status = .done(digest: "\(entry.digest)")
            case .unreadable(let failures, _):
                status = .failed(reason: failures.map(\.description).joined(separator: "; "))
            case .failed(let reason), .diskFull(let reason): status = .failed(reason: reason)
            case .functionFailed(let failure): status = .failed(reason: "\(failure)")
            case .stopped: status = .failed(reason: "the node is stopping")
            }
            states.withLock { $0[name] = status }
        }
    }

    private func makeWorkspace() throws -> (store: BlobStore, pool: TaskPool) {
        let store = try BlobStore(folder: folder, limit: 1 << 30)
        store.collect(everything: true)
        return (store, TaskPool(threads: 1, store: store))
    }

    func shutDown() { workspace.withLock { $0 }?.pool.shutDown() }
}
