import TestSupport
import Testing

@testable import Cluster

/// Tests the timeout after which a suspected node is declared dead, and how confirmations shorten it.
struct SuspicionsTests {
    let a = NodeID(short: 1), b = NodeID(short: 2), c = NodeID(short: 3), d = NodeID(short: 4),
        x = NodeID(short: 9)
    let version = Version(epoch: 1, incarnation: 0)

    private func at(_ seconds: Double) -> Instant { .zero + .seconds(seconds) }

    @Test func onlyRecentRefutationsByManyMembersShowAnOverload() {
        var refutations = FalseSuspicions()
        for _ in 0..<100 { refutations.refuted(by: a, at: .zero) }
        expectEqual(refutations.level, 0)
        for member in 1...100 {
            refutations.refuted(by: NodeID(short: UInt64(member)), at: at(member > 12 ? 0 : 10))
        }
        expectEqual(refutations.level, 5)
        refutations.advance(to: at(20))
        expectEqual(refutations.level, 2)
        refutations.advance(to: at(30))
        expectEqual(refutations.level, 0)
    }

    @Test func aClusterOfTwoUsesTheMinimumTimeout() {
        var suspicions = Suspicions(Configuration())
        suspicions.liveMembers(1)
        expectEqual(
            suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: false, at: .zero), true)
        expectEqual(suspicions.nextDeadline, at(5))
        expectEqual(suspicions.expired(at(4.9)).map(\.0), [])
        expectEqual(suspicions.expired(at(5)).map(\.0), [x])
        expectEqual(suspicions.nextDeadline, .never)
    }

    @Test func eachConfirmationShortensTheTimeByItsLogarithm() {
        var suspicions = Suspicions(Configuration())
        suspicions.liveMembers(10)
        expectEqual(
            suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: false, at: .zero), true)
        expectEqual(suspicions.nextDeadline, at(20))
        expectEqual(
            suspicions.suspect(x, version, by: Suspecters(b), age: .zero, refused: false, at: at(1)), true)
        expectEqual(suspicions.nextDeadline, at(12.5))
        expectEqual(
            suspicions.suspect(x, version, by: Suspecters(b), age: .zero, refused: false, at: at(2)), false)
        expectEqual(
            suspicions.suspect(x, version, by: Suspecters(c), age: .zero, refused: false, at: at(2)), true)
        expectEqual(
            suspicions.suspect(x, version, by: Suspecters(d), age: .zero, refused: false, at: at(3)), true)
        expectEqual(suspicions.nextDeadline, at(5))
    }

    @Test func fewerLiveMembersAskForFewerConfirmations() {
        var suspicions = Suspicions(Configuration())
        suspicions.liveMembers(5)
        expectEqual(suspicions.needed, 2)
        _ = suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: false, at: .zero)
        suspicions.liveMembers(2)
        expectEqual(suspicions.needed, 0)
        expectEqual(suspicions.nextDeadline, at(5))
    }

    @Test func theTimeoutCountsFromTheFirstSuspicion() {
        var suspicions = Suspicions(Configuration())
        _ = suspicions.suspect(x, version, by: Suspecters(a), age: .seconds(3), refused: false, at: at(10))
        expectEqual(suspicions.nextDeadline, at(12))
    }

    @Test func aRefusalShortensAndAFrameLengthensAgain() {
        var suspicions = Suspicions(Configuration())
        _ = suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: true, at: .zero)
        expectEqual(suspicions.nextDeadline, at(1))
        suspicions.heard(x)
        expectEqual(suspicions.nextDeadline, at(5))
    }

    @Test func localStallsExtendTheTimeoutByUpToTenSeconds() {
        var suspicions = Suspicions(Configuration())
        _ = suspicions.suspect(x, version, by: Suspecters(a), age: .zero, refused: false, at: .zero)
        suspicions.extend(by: .seconds(7))
        expectEqual(suspicions.nextDeadline, at(12))
        suspicions.extend(by: .seconds(7))
        expectEqual(suspicions.nextDeadline, at(15))
    }
}
