import TestSupport
import Testing

@testable import Cluster

/// Tests the limit on the concurrent requests of all nodes to a host.
struct PermitsTests {
    private let a = NodeID(short: 1)
    private let b = NodeID(short: 2)
    private let c = NodeID(short: 3)
    private let host = HostID(name: "archive.example")

    private func time(_ seconds: Double) -> Instant { .zero + .seconds(seconds) }

    private func stamp(_ seconds: Double) -> ReportStamp {
        ReportStamp(start: StartID(bits: 7), sent: time(seconds))
    }

    private func report(_ seconds: Double, running: [UInt64] = [], waiting: [UInt64] = []) -> PermitMessage {
        let requests = (running + waiting).map {
            PermitRequest(ticket: $0, host: host, isRunning: running.contains($0))
        }
        return .report(stamp(seconds), requests)
    }

    private func grant(_ seconds: Double, _ tickets: [UInt64], to node: NodeID) -> PermitAction {
        .send(.grant(stamp(seconds), tickets: tickets), to: node)
    }

    /// Returns a node that has joined at time zero a cluster whose arbiter is `a`, and whose limit is one.
    private func member(_ id: NodeID) -> Permits {
        var permits = Permits(me: id, start: StartID(bits: 7), expectsPeers: true)
        _ = permits.viewChanged(PermitView(arbiter: a, limits: [host: 1], hasPeers: true), now: .zero)
        return permits
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>)
    func theLimitHoldsWhileNodesJoinDieRestartAndPause(seed: UInt64) {
        let limit = 1 + Int(seed % 4)
        var world = PermitWorld(seed: seed, nodes: 5, limit: limit)
        for _ in 0..<4 {
            world.run(for: .seconds(11))
            world.injectFault()
        }
        world.run(for: .seconds(15))
        world.run(for: .seconds(45), isBusy: false)
        expectEqual(world.mostAtOnce, limit)
        expectTrue(world.isAtRest && world.cutOffCount == 0)
    }

    @Test func manyNodesShareFewConnectionsWithoutStarving() {
        var world = PermitWorld(seed: 1, nodes: 12, limit: 4)
        world.run(for: .seconds(40))
        world.run(for: .seconds(20), isBusy: false)
        expectTrue(world.mostAtOnce == 4 && world.isAtRest)
        #expect(world.longestWait < .seconds(15))
    }

    @Test func aLoneNodeWaitsOnlyForItsOwnRequests() {
        var node = Permits(me: a, start: StartID(bits: 7), expectsPeers: false)
        let view = PermitView(arbiter: a, limits: [host: 1], hasPeers: false)
        expectEqual(node.viewChanged(view, now: .zero), [.limitsChanged([host: 1])])
        expectEqual(node.nextDeadline, .never)
        expectEqual(node.handle(.requested(ticket: 1, host), now: .zero), [.start(ticket: 1)])
        expectEqual(node.handle(.requested(ticket: 2, host), now: .zero), [])
        expectEqual(node.handle(.ended(ticket: 1), now: .zero), [.start(ticket: 2)])
        // The node may have met a cluster in which requests are running.
        expectEqual(
            node.viewChanged(PermitView(arbiter: a, limits: [host: 1], hasPeers: true), now: time(9)), [])
        expectEqual(node.handle(.ended(ticket: 2), now: time(9)), [])
        expectEqual(node.handle(.requested(ticket: 3, host), now: time(11.5)), [])
        expectEqual(node.advance(now: time(12)), [.start(ticket: 3)])
    }

    @Test func nodesTakeTurnsAndAFreePermitIsPassedOnAtOnce() {
        var arbiter = member(a)
        expectEqual(
            arbiter.received(report(4, waiting: [1, 2]), from: b, now: time(4)), [grant(4, [1], to: b)])
        expectEqual(arbiter.received(report(4, waiting: [1]), from: c, now: time(4)), [grant(4, [], to: c)])
        expectEqual(
            arbiter.received(report(5, waiting: [2, 3]), from: b, now: time(5)), [grant(5, [2], to: b)])
        expectEqual(
            arbiter.received(report(5.5, waiting: [3]), from: b, now: time(5.5)),
            [
                grant(5.5, [], to: b), grant(4, [1], to: c),
            ])
    }

    @Test func aPermitEndsWithItsReportsAndNotWithItsAge() {
        var arbiter = member(a)
        for second in stride(from: 4.0, through: 20, by: 4) {
            _ = arbiter.received(report(second, running: [1]), from: b, now: time(second))
        }
        expectEqual(
            arbiter.received(report(24, waiting: [1]), from: c, now: time(24)), [grant(24, [], to: c)])
        expectEqual(arbiter.nextDeadline, time(25))
        expectEqual(arbiter.advance(now: time(25)), [grant(24, [1], to: c)])
    }

    @Test func aGrantThatWaitedDuringAPauseIsVoid() {
        var node = member(b)
        expectEqual(
            node.handle(.requested(ticket: 1, host), now: time(4)), [.send(report(4, waiting: [1]), to: a)])
        node.resumed(after: .seconds(60), now: time(64))
        expectEqual(node.received(.grant(stamp(4), tickets: [1]), from: a, now: time(64)), [])
        expectEqual(node.advance(now: time(64)), [.send(report(64, waiting: [1]), to: a)])
        expectEqual(node.received(.grant(stamp(64), tickets: [1]), from: c, now: time(64)), [])
        expectEqual(
            node.received(.grant(stamp(64), tickets: [1]), from: a, now: time(64)), [.start(ticket: 1)])
    }

    @Test func aNodeThatCannotReachTheArbiterSendsOneRequestAtATime() {
        var node = member(b)
        for ticket: UInt64 in 1...3 { _ = node.handle(.requested(ticket: ticket, host), now: .zero) }
        expectEqual(node.advance(now: time(29)), [.send(report(29, waiting: [1, 2, 3]), to: a)])
        expectEqual(
            node.advance(now: time(30)),
            [
                .cutOff(from: a), .start(ticket: 1), .send(report(30, running: [1]), to: a),
            ])
        expectEqual(
            node.handle(.ended(ticket: 1), now: time(31)),
            [
                .start(ticket: 2), .send(report(31, running: [2]), to: a),
            ])
        expectEqual(node.received(.grant(stamp(31), tickets: []), from: a, now: time(31)), [])
        expectEqual(node.handle(.ended(ticket: 2), now: time(32)), [.send(report(32, waiting: [3]), to: a)])
    }
}
