import TestSupport
import Testing

@testable import Cluster

/// Tests the last phase of a job: its outputs are assembled, replicated and then published.
struct PublicationTests {
    private let peers = (1...3).map { Peer(id: NodeID(short: $0), start: 1) }
    private var publication = Publication()

    private mutating func advance(_ now: Instant, among peers: [Peer]) -> [Publication.Action] {
        let header = JobHeader(
            id: job(1), title: "", request: digest(9), term: Term(counter: 1, node: peers[0].id, start: 1))
        let record = ReplicatedRecord(of: header, start: 1, hasObjectStore: false, now: at(0))
        return publication.advance(record, PeerView(me: peers[0].id, peers: peers), now: now)
    }

    private mutating func assemble() {
        expectEqual(publication.begin(), [.assemble])
        expectEqual(publication.begin(), [])
        publication.assembled(digest(1), bytes: 1000)
    }

    @Test mutating func aSingleNodePublishesAtOnce() {
        assemble()
        expectEqual(
            advance(at(1), among: [peers[0]]), [.publish(outputs: digest(1), replicas: [peers[0].id])])
    }

    @Test mutating func theManifestWaitsForAReplicaHoweverLongItTakes() {
        assemble()
        expectEqual(advance(at(1), among: peers), [])
        publication.replicated(digest(2), by: peers[2])
        expectEqual(advance(at(31), among: peers), [])
        publication.replicated(digest(1), by: peers[1])
        expectEqual(
            advance(at(32), among: peers),
            [
                .publish(outputs: digest(1), replicas: [peers[0].id, peers[1].id])
            ])
    }

    @Test mutating func aSuspectIsWaitedForAndANodeWithoutSpaceIsNot() {
        var nodes = peers
        (nodes[1].status, nodes[2].freeBytes) = (.suspect, 999)
        assemble()
        expectEqual(advance(at(1), among: nodes), [])
        nodes[1].status = .dead
        expectEqual(advance(at(2), among: nodes), [.publish(outputs: digest(1), replicas: [peers[0].id])])
    }

    @Test mutating func anInterruptedAssemblyDoesNotCount() {
        _ = publication.begin()
        publication.interrupt()
        publication.assembled(digest(1), bytes: 1)
        expectEqual(advance(at(1), among: peers), [])
        expectEqual(publication.begin(), [.assemble])
    }

    @Test mutating func aFailedAssemblyIsTriedAgain() {
        _ = publication.begin()
        expectEqual(publication.failed(reason: "disk full", now: at(0)), [])
        expectEqual(publication.nextDeadline, at(1))
        expectEqual(advance(at(1), among: peers), [.assemble])
        expectEqual(publication.failed(reason: "disk full", now: at(2)), [])
        expectEqual(publication.nextDeadline, at(4))
    }
}
