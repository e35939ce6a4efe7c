import Cluster
import Logging
import NodeDisk
import NodeWork
import ObjectStorage
import Synchronization
import Threads

/// Keeps a link in object storage for each name whose current version this node stores.
final class NameLinks: Sendable {
    private static let retry = Duration.seconds(60)

    /// A name, with the jobs whose copies make up its current version.
    typealias Version = (name: NameStatus, results: [JobID])

    /// The last link that was begun for each name, and when it is tried again unless it was written.
    private let begun = Mutex<[String: (link: NameLink, retry: NodeClock.Instant?)]>([:])
    private let store: StoreFolder
    private let removesCopies: Bool
    private let resources: NodeResources

    init(_ store: StoreFolder, removesCopies: Bool, _ resources: NodeResources) {
        self.store = store
        self.removesCopies = removesCopies
        self.resources = resources
    }

    /// Returns the work that brings the links up to date. It blocks.
    ///
    /// - Parameter deleted: see `NameLink.write`.
    func dueWork(
        for versions: [Version], isCopied: (JobID) -> Bool,
        deleted: @escaping @Sendable (JobID) throws -> [JobID]
    ) -> [@Sendable () -> Void] {
        var work: [@Sendable () -> Void] = []
        let (now, me) = (resources.clock.now, resources.localID)
        for (name, results) in versions where name.currentJob?.outputReplicas.contains(me) == true {
            let (key, last) = (name.record.name, begun.withLock { $0[name.record.name] })
            guard results.allSatisfy(isCopied), let link = NameLink(name),
                last?.retry.map({ $0 <= now }) ?? (last?.link != link)
            else { continue }
            begun.withLock { $0[key] = (link, now + Self.retry) }
            work.append { [self] in
                attempt(key) {
                    try link.write(
                        to: store, mark: "\(me)", scratch: resources.outputs.workFolder(),
                        removesCopies: removesCopies, deleted: deleted)
                    begun.withLock { $0[key] = (link, nil) }
                }
            }
        }
        let present = Set(versions.map(\.name.record.name))
        for (key, last) in begun.withLock({ $0 }) where !present.contains(key) && last.retry ?? now <= now {
            begun.withLock { $0[key]?.retry = now + Self.retry }
            work.append { [self] in
                attempt(key) {
                    try last.link.remove(from: store)
                    begun.withLock { $0[key] = nil }
                }
            }
        }
        return work
    }

    private func attempt(_ name: String, _ change: () throws -> Void) {
        do { try change() } catch {
            resources.logger.warning("cannot update the name \(name) in \(store.address): \(error)")
        }
    }
}
