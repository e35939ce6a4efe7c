import Foundation
import GRDB
import Synchronization

/// Commits the writes of several threads together: one sync of the disk serves all that came while the one
/// before went on.
final class JournalCommits: Sendable {
    /// What one thread waits for. Its end is touched by whoever has the turn.
    private final class Write: Sendable {
        let body: @Sendable (Database) throws -> Void
        let end = Mutex<Result<Void, any Error>?>(nil)

        init(_ body: @escaping @Sendable (Database) throws -> Void) { self.body = body }
    }

    private let database: DatabaseQueue
    private let waiting = Mutex<[Write]>([])
    private let turn = NSLock()

    init(_ database: DatabaseQueue) { self.database = database }

    /// Returns when the write is on the disk. Those of one thread keep their order.
    func write(_ body: @escaping @Sendable (Database) throws -> Void) throws {
        let write = Write(body)
        waiting.withLock { $0.append(write) }
        try turn.withLock {
            // Whoever had the turn before may have committed this one, too.
            if write.end.withLock({ $0 == nil }) { commit() }
            try write.end.withLock { $0 }?.get()
        }
    }

    private func commit() {
        let writes = waiting.withLock { waiting in
            defer { waiting = [] }
            return waiting
        }
        let together = Result {
            try database.write { database in for write in writes { try write.body(database) } }
        }
        for write in writes {
            // One that fails takes no other with it: each gets a transaction of its own.
            let isAlone = if case .failure = together { writes.count > 1 } else { false }
            let end = isAlone ? Result { try database.write(write.body) } : together
            write.end.withLock { $0 = end }
        }
    }
}
