import TestSupport
import Testing

@testable import Cluster

/// Tests how a node takes the limits and the arbiter from the members' records, and sends its reports.
struct PermitLayerTests {
    private let me = node(5)
    private let host = HostID(name: "archive.example")

    private func record(_ id: NodeID, _ limits: [HostID: Int], isGuest: Bool = false) -> AliveRecord {
        var state = EngineState(fingerprint: engine, slots: 1)
        state.connectionLimits = limits
        state.isGuest = isGuest
        let claim = AliveClaim(
            id: id, start: StartID(bits: 1), version: Version(epoch: 1, incarnation: 0),
            address: Address("host\(id.short):1"), keys: [KeyID(bits: 1)], engine: state)
        return AliveRecord(claim: claim, sealed: [])
    }

    /// Returns a node without limits of its own.
    private func running() -> Node {
        let own = record(me, [:])
        var node = Node(
            Membership.Identity(id: me, start: own.start, address: own.address, engine: own.claim.engine),
            persisted: Persisted(epoch: 0, peers: [], keys: KeyTable(first: KeyID(bits: 1), secret: [1])),
            seeds: [], generator: SeededGenerator(seed: 1))
        for input in [Input.start, .persisted(1), .signed(own)] { _ = node.step(input, at: .zero) }
        return node
    }

    private func gossip(_ rumour: Rumour, from sender: AliveRecord) -> Input {
        .datagram(
            Datagram(sender: sender.id, start: sender.start, target: me, message: .gossip, rumours: [rumour]),
            from: sender.address)
    }

    @Test func theLowestLimitAppliesAndTheLowestRegularNodeIsTheArbiter() {
        var local = running()
        let guest = record(node(2), [host: 2], isGuest: true)
        let regular = record(node(3), [host: 4])
        #expect(
            local.step(gossip(.alive(guest), from: guest), at: .zero).contains(
                .permit(.limitsChanged([host: 2]))))
        _ = local.step(gossip(.alive(regular), from: regular), at: .zero)
        expectEqual(
            local.membership.permitView, PermitView(arbiter: regular.id, limits: [host: 2], hasPeers: true))
    }

    @Test func aReportIsSentOnceTheLinkIsUpAndItsGrantStartsTheRequest() throws {
        var local = running()
        let arbiter = record(node(3), [host: 4])
        _ = local.step(gossip(.alive(arbiter), from: arbiter), at: .zero)
        let target = DialTarget.member(arbiter.id, arbiter.address)
        _ = local.step(.permit(.requested(ticket: 9, host)), at: .zero)
        expectEqual(local.membership.table[arbiter.id]?.link, .dialling)
        _ = local.step(.linkUp(arbiter.id, arbiter.start, seenAt: arbiter.address, target: target), at: .zero)
        let hello = Frame.hello(arbiter, MemberTable.Root(high: 0, low: 0), keys: 0, ofYou: nil, seenAt: nil)
        let effects = local.step(.frame(hello, from: arbiter.id, start: arbiter.start), at: .zero)
        let stamps = effects.compactMap { effect -> ReportStamp? in
            guard case .sendFrame(.permits(.report(let stamp, _)), arbiter.id) = effect else { return nil }
            return stamp
        }
        let grant = Frame.permits(.grant(try unwrap(stamps.first), tickets: [9]))
        let answer = local.step(.frame(grant, from: arbiter.id, start: arbiter.start), at: .zero)
        #expect(answer.contains(.permit(.start(ticket: 9))))
        #expect(local.jobs == nil)
    }

    @Test func theTimeInWhichRequestsWaitIsCountedInParts() {
        var layer = PermitLayer(Permits(me: me, start: StartID(bits: 1), expectsPeers: true))
        expectEqual(layer.waitedTime(at: at(0)), nil)
        _ = layer.permits.handle(.requested(ticket: 1, host), now: at(10))
        expectEqual(layer.waitedTime(at: at(10)), nil)
        expectEqual(layer.waitedTime(at: at(10.5)), nil)
        expectEqual(layer.waitedTime(at: at(12)), .seconds(2))
        _ = layer.permits.handle(.ended(ticket: 1), now: at(12.5))
        expectEqual(layer.waitedTime(at: at(12.5)), .milliseconds(500))
        expectEqual(layer.waitedTime(at: at(20)), nil)
    }
}
