import TestSupport
import Testing

@testable import Cluster

/// Tests that a node whose release is older than `Release.oldestAllowed` never counts as a member.
struct OutdatedNodeTests {
    private let me = node(1)
    private let member = node(2)
    private let old = node(3)

    private func state(isOld: Bool = false, fingerprint: Digest = engine) -> EngineState {
        var state = EngineState(fingerprint: fingerprint, slots: 1)
        state.protocolNumber = isOld ? 6 : 7
        return state
    }

    /// Returns a record whose start id equals its epoch.
    private func record(_ id: NodeID, epoch: UInt32 = 1, _ state: EngineState?) -> AliveRecord {
        let claim = AliveClaim(
            id: id, start: StartID(bits: UInt64(epoch)), version: Version(epoch: epoch, incarnation: 0),
            address: Address("host\(id.short):1"), keys: [KeyID(bits: 1)], engine: state)
        return AliveRecord(claim: claim, sealed: [])
    }

    private func running(peers: [AliveRecord] = []) -> Node {
        let own = record(me, state())
        var node = Node(
            Membership.Identity(id: me, start: own.start, address: own.address, engine: own.claim.engine),
            persisted: Persisted(epoch: 0, peers: peers, keys: KeyTable(first: KeyID(bits: 1), secret: [1])),
            seeds: [], generator: SeededGenerator(seed: 1))
        for input in [Input.start, .persisted(1), .signed(own)] { _ = node.step(input, at: .zero) }
        return node
    }

    private func datagram(_ message: Datagram.Message, _ rumours: [Rumour] = [], from sender: AliveRecord)
        -> Input
    {
        .datagram(
            Datagram(sender: sender.id, start: sender.start, target: me, message: message, rumours: rumours),
            from: sender.address)
    }

    private func frame(_ frame: Frame, from sender: AliveRecord) -> Input {
        .frame(frame, from: sender.id, start: sender.start)
    }

    private func hello(_ sender: AliveRecord) -> Input {
        frame(
            .hello(sender, MemberTable.Root(high: 0, low: 0), keys: 0, ofYou: nil, seenAt: nil), from: sender)
    }

    /// Returns a node that has a member with another engine, as in the middle of an upgrade.
    private func runningBesideAMember() -> (Node, AliveRecord) {
        let previous = record(member, state(fingerprint: digest(6)))
        var node = running()
        _ = node.step(datagram(.gossip, [.alive(previous)], from: previous), at: .zero)
        return (node, previous)
    }

    @Test func itsLinksAreClosedAndItIsReportedOnce() {
        var node = running()
        let outdated = record(old, state(isOld: true))
        expectEqual(node.step(hello(outdated), at: .zero), [.refusedOutdated(outdated), .closeLink(old)])
        expectEqual(node.step(hello(outdated), at: .zero), [.closeLink(old)])
        let restarted = record(old, epoch: 2, state(isOld: true))
        expectEqual(node.step(hello(restarted), at: .zero), [.closeLink(old)])
        expectTrue(node.membership.table.count == 0 && node.membership.outdatedNodes == [restarted])
    }

    @Test func noMemberCanIntroduceIt() {
        var (node, previous) = runningBesideAMember()
        let outdated = record(old, state(isOld: true))
        func table(_ status: MemberStatus) -> Input {
            let entry = TableEntry(record: outdated, version: outdated.version, status: status)
            return frame(.entries([entry], wanted: []), from: previous)
        }
        expectEqual(node.step(table(.dead), at: .zero), [], "a dead node needs no warning")
        expectEqual(node.step(table(.alive), at: .zero), [.refusedOutdated(outdated)])
        expectEqual(node.step(datagram(.gossip, [.alive(outdated)], from: previous), at: .zero), [])
        expectEqual(node.membership.view.peers.map(\.id), [me, member])
    }

    @Test func itIsNotHeardAndGetsAnswersOnlyWhileAMemberMayBelieveIt() {
        var (node, previous) = runningBesideAMember()
        let outdated = record(old, state(isOld: true))
        _ = node.step(hello(outdated), at: .zero)
        let death = Rumour.dead(member, previous.version)
        let ack = Datagram(sender: me, start: StartID(bits: 1), target: old, message: .ack(7))
        expectEqual(
            node.step(datagram(.ping(7), [death], from: outdated), at: .zero),
            [.sendDatagram(ack, to: outdated.address)])
        expectEqual(node.membership.table[member]?.status, .alive)
        let upgraded = record(member, epoch: 2, state())
        _ = node.step(datagram(.gossip, [.alive(upgraded)], from: upgraded), at: .zero)
        expectEqual(node.step(datagram(.ping(8), from: outdated), at: .zero), [])
    }

    @Test func aDowngradedMemberIsDeadUntilItIsUpgraded() {
        var (node, previous) = runningBesideAMember()
        func hear(_ rumour: Rumour) -> MemberStatus? {
            _ = node.step(datagram(.gossip, [rumour], from: previous), at: .zero)
            return node.membership.table[old]?.status
        }
        let downgraded = record(old, epoch: 2, state(isOld: true))
        expectEqual(hear(.alive(record(old, state()))), .alive)
        expectEqual(hear(.alive(downgraded)), .dead)
        let suspicion = Rumour.suspect(
            old, downgraded.version, by: Suspecters(member), age: .zero, refused: false)
        expectEqual(hear(suspicion), .dead)
        expectEqual(hear(.alive(record(old, epoch: 3, state()))), .alive)
        expectEqual(hear(.alive(downgraded)), .alive, "the record is from before the upgrade")
        expectEqual(node.membership.outdatedNodes, [])
    }

    @Test func aRecordWithoutAnEngineIsAdmittedUntilItHasOne() {
        var node = running()
        _ = node.step(hello(record(old, nil)), at: .zero)
        expectEqual(node.membership.table[old]?.status, .alive)
        expectEqual(
            node.step(hello(record(old, epoch: 2, state(isOld: true))), at: .zero).last, .closeLink(old))
        expectEqual(node.membership.table[old]?.status, .dead)
    }

    /// The stored record may be from before the peer's upgrade.
    @Test(arguments: [false, true]) func aPeerFromTheJournalIsDialledAndJudgedByItsAnswer(isOld: Bool) {
        let stored = record(old, state(isOld: true))
        var node = running(peers: [stored])
        let target = DialTarget.member(old, stored.address)
        #expect(node.step(.timer, at: .zero).contains(.dial(target)))
        expectEqual(node.membership.outdatedNodes, [])
        let answer = record(old, epoch: 2, state(isOld: isOld))
        _ = node.step(.linkUp(old, answer.start, seenAt: answer.address, target: target), at: .zero)
        _ = node.step(hello(answer), at: .zero)
        expectEqual(node.membership.table[old]?.status, (isOld ? nil : .alive))
        expectEqual(node.membership.seeksOutdatedNode, isOld)
    }

    @Test func itIsForgottenOnceItFallsSilent() {
        var node = running()
        let outdated = record(old, state(isOld: true))
        _ = node.step(hello(outdated), at: .zero)
        _ = node.step(datagram(.ping(1), from: outdated), at: at(200))
        _ = node.step(.timer, at: at(400))
        expectEqual(node.membership.outdatedNodes, [outdated])
        _ = node.step(.timer, at: at(500))
        expectEqual(node.membership.outdatedNodes, [])
    }
}
