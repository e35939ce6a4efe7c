import Cluster
import Foundation
import Journals
import NodeState
import NodeWork
import Threads
import Wire

/// A change of the cluster's state that a user has requested. Nodes ask each other whether they have it.
enum StateChange: Codable, Sendable {
    /// The key table has this digest.
    case keys(digest: UInt64)
    /// The job has reached this run, and its end if `hasEnded` is set.
    case job(id: String, run: UInt32, hasEnded: Bool)
    /// A name has the change that led to this encoded record.
    case name(record: Data)

    /// How far a change has come on one node.
    enum Status: Codable, Equatable, Sendable {
        case pending
        /// The node knows of the change, but has not stored it in its journal.
        case known
        case stored
        case failed(reason: String)
    }

    /// Returns the status on this node. Blocks for the disk, and for a second if the change has not arrived.
    func status(_ loop: NodeLoop, _ journal: Journal, _ records: JobRecordWriter) -> Status {
        func awaiting(_ isStored: @escaping @Sendable (Node) -> Bool) -> Status {
            guard loop.waitForState({ isStored($0) ? true : nil }) == nil else { return .stored }
            return journal.failure(since: loop.clock.now - .seconds(8)).map { .failed(reason: "\($0)") }
                ?? .pending
        }
        switch self {
        case .keys(let digest):
            return awaiting { $0.membership.keys.table.digest == digest && !$0.membership.isWritingKeys }
        case .name(let bytes):
            // A record that cannot be read is never confirmed.
            guard let record = try? WireNames.decode(Array(bytes)) else { return .pending }
            return awaiting {
                $0.names[record.name]?.includes(record) == true && $0.hasStored(name: record.name)
            }
        case .job(let id, let run, let hasEnded):
            let reached = loop.waitForState { node in
                JobID(id).flatMap { node.jobs?.jobTable[$0] }.flatMap { header in
                    let number = header.state.run.number
                    return number > run || number == run && !(hasEnded && header.isLive) ? header : nil
                }
            }
            guard let header = reached else { return .pending }
            let isStored = BlockingFuture<Bool>()
            records.queue(of: header.id).async {
                isStored.resolve(Result { try records.confirmStored(header) })
            }
            do {
                return try loop.clock.wait(for: isStored, atMost: .seconds(5)).map { $0 ? .stored : .known }
                    ?? .pending
            } catch {
                return .failed(reason: "\(error)")
            }
        }
    }
}
