import Foundation
import Synchronization

/// Implements group commit for the journal: writes that arrive during one disk sync share the next
/// transaction.
final class JournalCommits: Sendable {
    typealias Body = @Sendable (DatabaseConnection) throws -> Void

    /// A pending write. The thread that holds `commitLock` sets its outcome.
    private final class Write: Sendable {
        let body: Body
        let outcome = Mutex<Result<Void, any Error>?>(nil)

        init(_ body: @escaping Body) { self.body = body }
    }

    private let database: Database
    private let waiting = Mutex<[Write]>([])
    private let commitLock = NSLock()

    init(_ database: Database) { self.database = database }

    /// Returns when the write is on disk. The writes of one thread keep their order.
    func write(_ body: @escaping Body) throws {
        let write = Write(body)
        waiting.withLock { $0.append(write) }
        try commitLock.withLock {
            // Another thread may have committed this write while we waited for the lock.
            if write.outcome.withLock({ $0 == nil }) { commit() }
            try write.outcome.withLock { $0 }?.get()
        }
    }

    private func commit() {
        let writes = waiting.withLock { waiting in
            defer { waiting = [] }
            return waiting
        }
        let batch = Result {
            try database.write { connection in for write in writes { try write.body(connection) } }
        }
        for write in writes {
            // If the batch fails, each write is retried separately, so that one bad write does not fail the
            // rest.
            let needsRetry = if case .failure = batch { writes.count > 1 } else { false }
            let outcome = needsRetry ? Result { try database.write(write.body) } : batch
            write.outcome.withLock { $0 = outcome }
        }
    }
}
