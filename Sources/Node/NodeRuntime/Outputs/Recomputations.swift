import Blobs
import Cluster
import Engine
import Foundation
import Raster
import Synchronization

/// Renders tasks again for `verify`, apart from the node's work: one at a time, in a store of its own that
/// forgets each blob at once, so that nothing made before can answer.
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

    private let shell: JobShell
    private let folder: String
    private let states = Mutex<[Name: Status]>([:])
    private let bench = Mutex<(store: BlobStore, pool: TaskPool)?>(nil)

    /// Recomputations that are remembered at most; others are refused until these were told.
    private static let most = 1024

    /// - Parameter folder: of the store; made when it is needed.
    init(_ shell: JobShell, folder: String) { (self.shell, self.folder) = (shell, folder) }

    /// Begins to render the task, or tells how far it is; how it ended is told once.
    ///
    /// - Parameter node: has the plan.
    /// - Throws: a sentence: nobody has the plan, the disk is full.
    func status(_ job: JobID, _ plan: Digest, _ task: TaskID, from node: NodeID) throws -> Status {
        let name = Name(plan: plan, task: task)
        let known: Status? = try states.withLock { states in
            if let state = states[name] {
                if state != .running { states[name] = nil }
                return state
            }
            guard states.count < Self.most else {
                throw RuntimeError("this node is verifying too many tasks; ask again later")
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
        let known = try shell.contents.plan(name.plan, of: job, from: [node])
        guard known.engine.keys.indices.contains(name.task.index) else {
            throw RuntimeError("job \(job) has no task \(name.task)")
        }
        let bench = try bench.withLock { known in
            let bench = try known ?? makeBench()
            known = bench
            return bench
        }
        // Opened for each task: scene blocks that were decoded before answer nothing either.
        bench.pool.start(name.task.index, of: try shell.openApart(known)) { [self] outcome in
            let status: Status
            switch outcome {
            case .finished(let entry, _):
                bench.store.forget(entry.key)
                status = .done(digest: "\(entry.digest)")
            case .unreadable(let failures, _):
                status = .failed(reason: failures.map(\.description).joined(separator: "; "))
            case .failed(let reason), .noRoom(let reason): status = .failed(reason: reason)
            case .stopped: status = .failed(reason: "the node is stopping")
            }
            states.withLock { $0[name] = status }
        }
    }

    private func makeBench() throws -> (store: BlobStore, pool: TaskPool) {
        let store = try BlobStore(folder: folder, limit: 1 << 30)
        store.collect(everything: true)
        return (store, TaskPool(threads: 1, store: store))
    }

    /// Stops what runs.
    func shutDown() { bench.withLock { $0 }?.pool.shutDown() }
}
