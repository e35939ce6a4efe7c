import TestSupport
import Testing

@testable import Cluster

/// Tests which node downloads which bytes of a file.
struct DownloadClaimsTests {
    private typealias Answer = DownloadClaims.Answer
    private let all: Set<NodeID> = [node(1), node(2), node(3)]
    private let mega = 1 << 20

    @Test func aRangeIsDividedBetweenItsHoldersAndTheServer() {
        var claims = DownloadClaims()
        claims.record(mega..<2 * mega, on: node(1))
        let answers = (0..<3).map { claims.claim($0 * mega..<3 * mega, by: node(2), holders: all) }
        expectEqual(answers.map(\.end), [mega, 2 * mega, 3 * mega])
        expectEqual(answers.map(\.holder), [nil, node(1), nil])
        let third = claims.claim(0..<3 * mega, by: node(3), holders: all)
        expectEqual(third, Answer(end: mega, holder: node(2)))
    }

    /// These are the holder itself, and a holder that is gone.
    @Test(arguments: [(1, true), (2, false)] as [(UInt64, Bool)])
    func theServerSendsWhatNoOtherNodeCan(asker: UInt64, isAlive: Bool) {
        var claims = DownloadClaims()
        claims.record(0..<mega, on: node(1))
        let answer = claims.claim(0..<mega, by: node(asker), holders: isAlive ? all : [node(2)])
        expectEqual(answer, Answer(end: mega, holder: nil))
    }

    @Test func aSmallOverlapSplitsNoRequest() {
        var claims = DownloadClaims()
        claims.record(0..<mega, on: node(1))
        let edge = mega - 16384
        let (inside, across) = (
            claims.claim(edge..<mega, by: node(2), holders: all),
            claims.claim(edge..<2 * mega, by: node(2), holders: all)
        )
        expectEqual(inside, Answer(end: mega, holder: node(1)))
        expectEqual(across, Answer(end: 2 * mega, holder: nil))
    }
}
