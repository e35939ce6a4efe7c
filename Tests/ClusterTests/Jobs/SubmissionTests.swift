import TestSupport
import Testing

@testable import Cluster

/// Tests the submission of one job ID at two nodes at once. Node 2 has the higher term, so its job wins.
struct SubmissionTests {
    /// Returns a node that has accepted a request and persisted its term.
    func accepted(by me: UInt64, _ request: Digest) throws -> NodeJobs {
        var machine = NodeJobs(view: view(3, me: me), slots: 1)
        _ = machine.submit(job(1), title: "t", request: request, now: at(0))
        let header = try unwrap(machine.coordinators[job(1)]?.header)
        _ = machine.persisted(header, plan: nil, now: at(0.1))
        return machine
    }

    /// Delivers the other node's job header.
    func tell(_ machine: inout NodeJobs, of header: JobHeader) -> [JobAction] {
        let aged = AgedHeader(header: header, finishedFor: .zero)
        return machine.received(.headers([aged]), from: header.term.node, now: at(0.2))
    }

    @Test func identicalRequestsBecomeOneJobAndAreAcknowledgedAtOnce() throws {
        var (low, high) = (try accepted(by: 1, digest(1)), try accepted(by: 2, digest(1)))
        let (lost, won) = (try unwrap(low.jobTable[job(1)]), try unwrap(high.jobTable[job(1)]))
        let actions = tell(&low, of: won)
        #expect(actions.contains(.acknowledged(job(1), request: digest(1), copies: 1)))
        #expect(low.coordinators.isEmpty)
        // The winner's client still waits for a replica, as usual.
        let answer = tell(&high, of: lost)
        expectEqual(answer, [])
        expectEqual(high.coordinators.count, 1)
    }

    @Test func aConflictingRequestIsRefusedAtOnceAndItsRecordReplaced() throws {
        var (low, high) = (try accepted(by: 1, digest(1)), try accepted(by: 2, digest(2)))
        let (lost, won) = (try unwrap(low.jobTable[job(1)]), try unwrap(high.jobTable[job(1)]))
        let actions = tell(&low, of: won)
        #expect(actions.contains(.refused(job(1), request: digest(1), .idTaken(job(1)))))
        #expect(actions.contains(.persist(won, contentFrom: node(2))))
        expectEqual(low.jobTable[job(1)], won)
        let answer = tell(&high, of: lost)
        expectEqual(answer, [])
        expectEqual(high.jobTable[job(1)], won)
        // A late write confirmation creates no record of the losing job.
        expectEqual(low.persisted(lost, plan: nil, now: at(0.3)), [])
        expectEqual(low.replicaReport(job(1)), .notKept(reason: "no record here"))
    }

    /// The first request is still on its way to the disk, and no header is known.
    @Test func aConflictingRequestAtTheSameNodeIsRefusedAtOnce() {
        var machine = NodeJobs(view: view(3), slots: 1)
        _ = machine.submit(job(1), title: "t", request: digest(1), now: at(0))
        expectEqual(machine.submit(job(1), title: "t", request: digest(1), now: at(0)), [])
        expectEqual(
            machine.submit(job(1), title: "t", request: digest(2), now: at(0)),
            [.refused(job(1), request: digest(2), .idTaken(job(1)))])
    }
}
