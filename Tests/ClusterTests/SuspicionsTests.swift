import Testing

@testable import Cluster

/// Tests the timeout after which a suspected node is declared dead, and how confirmations shorten it.
@Suite struct SuspicionsTests {
    let a = NodeID(short: 1), b = NodeID(short: 2), c = NodeID(short: 3), d = NodeID(short: 4),
        x = NodeID(short: 9)
    let version = Version(epoch: 1, incarnation: 0)

    private func at(_ seconds: Double) -> Instant { .zero + .seconds(seconds) }

    @Test func onlyRecentRefutationsByManyMembersShowAnOverload() {
        var refutations = FalseSuspicions()
        for _ in 0..<100 { refutations.refuted(by: a, at: .zero) }
        #expect(refutations.level == 0)
        for member in 1...100 {
            refutations.refuted(by: NodeID(short: UInt64(member)), at: at(member > 12 ? 0 : 10))
        }
        #expect(refutations.level == 5)
        refutations.advance(to: at(20))
        #expect(refutations.level == 2)
        refutations.advance(to: at(30))
        #expect(refutations.level == 0)
    }

    @Test func aClusterOfTwoUsesTheMinimumTimeout() {
        var suspicions = Suspicions(Configuration())
        suspicions.liveMembers(1)
        #expect(
            suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: false, at: .zero) == true)
        #expect(suspicions.nextDeadline == at(5))
        #expect(suspicions.expired(at(4.9)).map(\.0) == [])
        #expect(suspicions.expired(at(5)).map(\.0) == [x])
        #expect(suspicions.nextDeadline == .never)
    }

    @Test func eachConfirmationShortensTheTimeByItsLogarithm() {
        var suspicions = Suspicions(Configuration())
        suspicions.liveMembers(10)
        #expect(
            suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: false, at: .zero) == true)
        #expect(suspicions.nextDeadline == at(20))
        #expect(
            suspicions.suspect(x, version, by: Suspecters(b), age: .zero, refused: false, at: at(1)) == true)
        #expect(suspicions.nextDeadline == at(12.5))
        #expect(
            suspicions.suspect(x, version, by: Suspecters(b), age: .zero, refused: false, at: at(2)) == false)
        #expect(
            suspicions.suspect(x, version, by: Suspecters(c), age: .zero, refused: false, at: at(2)) == true)
        #expect(
            suspicions.suspect(x, version, by: Suspecters(d), age: .zero, refused: false, at: at(3)) == true)
        #expect(suspicions.nextDeadline == at(5))
    }

    @Test func fewerLiveMembersAskForFewerConfirmations() {
        var suspicions = Suspicions(Configuration())
        suspicions.liveMembers(5)
        #expect(suspicions.needed == 2)
        _ = suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: false, at: .zero)
        suspicions.liveMembers(2)
        #expect(suspicions.needed == 0)
        #expect(suspicions.nextDeadline == at(5))
    }

    @Test func theTimeoutCountsFromTheFirstSuspicion() {
        var suspicions = Suspicions(Configuration())
        _ = suspicions.suspect(x, version, by: Suspecters(a), age: .seconds(3), refused: false, at: at(10))
        #expect(suspicions.nextDeadline == at(12))
    }

    @Test func aRefusalShortensAndAFrameLengthensAgain() {
        var suspicions = Suspicions(Configuration())
        _ = suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: true, at: .zero)
        #expect(suspicions.nextDeadline == at(1))
        suspicions.heard(x)
        #expect(suspicions.nextDeadline == at(5))
    }

    @Test func localStallsExtendTheTimeoutByUpToTenSeconds() {
        var suspicions = Suspicions(Configuration())
        _ = suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: false, at: .zero)
        suspicions.extend(by: .seconds(7))
        #expect(suspicions.nextDeadline == at(12))
        suspicions.extend(by: .seconds(7))
        #expect(suspicions.nextDeadline == at(15))
    }
}
