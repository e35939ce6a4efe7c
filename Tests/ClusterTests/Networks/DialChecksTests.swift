import TestSupport
import Testing

@testable import Cluster

/// Node 1 with a runtime that signs its records. The test plays the peers, each at `hostN:1`.
private struct LocalNode {
    private static let start = StartID(bits: 1)
    private static let key = KeyID(bits: 1)
    private var state: Node
    private var now = Instant.zero
    private var incarnation: UInt32 = 0

    /// - Parameter address: the configured address, or an empty one to use that which peers observe.
    init(at address: String = "host1:1") {
        state = Node(
            Membership.Identity(
                id: node(1), start: Self.start, address: Address(address),
                engine: Self.engineState(Reachability())),
            persisted: Persisted(epoch: 0, peers: [], keys: KeyTable(first: Self.key, secret: [1])),
            seeds: [], generator: SeededGenerator(seed: 1))
        step(.start)
        step(.persisted(1))
    }

    var membership: Membership { state.membership }

    /// The findings in the node's newest record.
    var announced: Reachability? { membership.record?.reachability }

    @discardableResult
    mutating func step(_ input: Input) -> [Effect] {
        let effects = state.step(input, at: now)
        var later: [Effect] = []
        for case .sign(let claim) in effects { later += step(.signed(AliveRecord(claim: claim, sealed: []))) }
        return effects + later
    }

    /// Runs the timers of so many seconds, in which these peers answer all probes.
    @discardableResult
    mutating func pass(_ seconds: Double, answering peers: [UInt64]) -> [Effect] {
        let end = now + .seconds(seconds)
        var effects: [Effect] = []
        while let deadline = state.nextDeadline, deadline <= end {
            now = max(now, deadline)
            effects += step(.timer)
            for peer in peers { effects += hear(peer) }
        }
        now = end
        return effects
    }

    /// Brings up a link to a peer, and delivers its hello.
    ///
    /// - Parameters:
    ///   - isDialled: whether this node has opened the link.
    ///   - source: the other end of the link, if it is not the address in the peer's record.
    @discardableResult
    mutating func meet(
        _ peer: UInt64, _ findings: Reachability? = Reachability(), isDialled: Bool = false,
        from source: Address? = nil
    ) -> [Effect] {
        let record = record(of: peer, findings)
        let target: DialTarget? = isDialled ? .seed(record.address) : nil
        step(.linkUp(record.id, Self.start, seenAt: source ?? record.address, target: target))
        let hello = Frame.hello(
            record, membership.root, keys: membership.keys.table.digest, ofYou: nil,
            seenAt: Address("host1:1"))
        return receive(hello, from: peer)
    }

    /// Delivers a new record of a peer.
    @discardableResult
    mutating func learn(_ peer: UInt64, _ findings: Reachability) -> [Effect] {
        let record = record(of: peer, findings)
        return receive(.packet(.gossip, [.alive(record)]), from: 2)
    }

    /// Delivers a frame, which answers a probe of its sender.
    @discardableResult
    mutating func hear(_ peer: UInt64) -> [Effect] { receive(.packet(.gossip, []), from: peer) }

    @discardableResult
    mutating func receive(_ frame: Frame, from peer: UInt64) -> [Effect] {
        step(.frame(frame, from: node(peer), start: Self.start))
    }

    mutating func receiveDatagram(of peer: UInt64, from source: String) {
        let datagram = Datagram(sender: node(peer), start: Self.start, target: node(1), message: .gossip)
        step(.datagram(datagram, from: Address(source)))
    }

    private mutating func record(of peer: UInt64, _ findings: Reachability?) -> AliveRecord {
        incarnation += 1
        let claim = AliveClaim(
            id: node(peer), start: Self.start, version: Version(epoch: 1, incarnation: incarnation),
            address: Address("host\(peer):1"), keys: [Self.key], engine: Self.engineState(findings))
        return AliveRecord(claim: claim, sealed: [])
    }

    private static func engineState(_ findings: Reachability?) -> EngineState {
        var state = EngineState(fingerprint: engine, slots: 1)
        state.reachability = findings
        return state
    }
}

/// Tests how a node finds out which connections fail, and follows a change of address.
struct DialChecksTests {
    private let peer = node(2)
    private let address = Address("host2:1")
    private var testDial: Effect { .testAddress(address, of: peer) }

    private var observed: Reachability {
        var findings = Reachability()
        findings.isAddressObserved = true
        return findings
    }

    /// Returns a node that node 2 has dialled, and whose test of that node has ended so.
    private func seed(tested failure: DialFailure?, _ findings: Reachability = Reachability()) -> LocalNode {
        var local = LocalNode()
        let effects = local.meet(2, findings)
        #expect(effects.contains(testDial))
        local.step(.addressTested(address, of: peer, failure))
        return local
    }

    // MARK: Dialling others

    @Test func aJoinerThatAnswersItsTestIsDialledForData() {
        var local = seed(tested: nil)
        local.hear(2)
        expectEqual(local.announced, Reachability())
        expectEqual(local.membership.bulkRoute(to: peer), .dial(address, mayDialBack: true))
        local.step(.linkLost(peer, .closed))
        expectEqual(local.membership.bulkRoute(to: peer), .dial(address, mayDialBack: false))
    }

    @Test func aPeerIsListedOnceItAnswersAProbeAfterAFailedTest() {
        var local = seed(tested: .timedOut)
        expectEqual(local.announced, Reachability())
        local.hear(2)
        expectEqual(local.announced, .listing([2]))
        #expect(local.membership.isConnected(to: peer))
        expectEqual(local.membership.bulkRoute(to: peer), .dialBack)
        local.step(.linkLost(peer, .closed))
        expectEqual(local.membership.bulkRoute(to: peer), .later)
    }

    @Test func aPeerThatHasDiedIsNotListed() {
        var local = seed(tested: .refused)
        local.pass(2, answering: [])
        expectEqual(local.membership.table[peer]?.status, .suspect)
        expectEqual(local.announced, Reachability())
    }

    @Test func aFailedDialLeadsOnlyToATest() {
        var local = seed(tested: nil)
        local.step(.bulkDialFailed(peer, .timedOut))
        let effects = local.pass(2, answering: [2])
        expectEqual(effects.count { $0 == testDial }, 1)
        expectEqual(local.announced, Reachability())
    }

    @Test func aListedPeerIsTestedAgainAndCleared() {
        var local = seed(tested: .refused)
        local.hear(2)
        expectEqual(local.announced, .listing([2], .refused))
        let effects = local.pass(7, answering: [2])
        #expect(effects.contains(testDial))
        local.step(.addressTested(address, of: peer, nil))
        expectEqual(local.announced, Reachability())
    }

    @Test func aLinkThatDropsLargePacketsIsListedAndClosed() {
        var local = seed(tested: nil)
        local.step(.bulkDialFailed(peer, .stalled))
        let effects = local.hear(2)
        #expect(effects.contains(.closeLink(peer)))
        expectEqual(local.announced, .listing([2], .largePackets))
    }

    @Test func anOverloadedNodeTestsAStalledDialFirst() {
        var membership = seed(tested: nil).membership
        membership.health.wasLate()
        membership.noteFailedDial(of: peer, .stalled)
        expectEqual(membership.dials.steps[peer], .due)
    }

    @Test func aDialOnlyPeerTakesNoRoomInTheRecord() {
        var local = seed(tested: .timedOut)
        local.hear(2)
        local.learn(2, .dialOnly)
        expectEqual(local.announced, Reachability())
        expectEqual(local.membership.bulkRoute(to: peer), .dialBack)
    }

    @Test func aDialOnlyPeerIsTestedAgain() {
        var local = seed(tested: .timedOut)
        local.learn(2, .dialOnly)
        let effects = local.pass(2, answering: [2])
        #expect(effects.contains(testDial))
    }

    // MARK: Being dialled

    @Test func aNodeThatItsSeedCannotDialIsDialOnlyAndOpensItsLinks() {
        var local = LocalNode()
        local.meet(2, isDialled: true)
        local.learn(3, Reachability())
        local.learn(4, .dialOnly)
        let effects = local.learn(2, .listing([1]))
        expectEqual(local.announced, .dialOnly)
        let dials = effects.filter { if case .dial = $0 { true } else { false } }
        expectEqual(dials, [.dial(.member(node(3), Address("host3:1")))])
        expectEqual(local.membership.bulkRoute(to: node(4)), .impossible)
        local.step(.bulkLinkAccepted(node(3)))
        expectEqual(local.announced, Reachability())
    }

    @Test func aDialOnlyNodeAnnouncesThatOverItsLink() {
        var local = LocalNode()
        local.meet(2, isDialled: true)
        local.learn(2, .listing([1]))
        let effects = local.pass(0.5, answering: [2])
        let isAnnounced = effects.contains { effect in
            guard case .sendFrame(.packet(.gossip, let rumours), to: peer) = effect else { return false }
            return rumours.contains { $0.subject == node(1) }
        }
        #expect(isAnnounced)
    }

    @Test func aNodeThatAnotherPeerHasDialledIsNotDialOnly() {
        var local = LocalNode()
        local.meet(2, isDialled: true)
        local.meet(3)
        local.learn(2, .listing([1]))
        expectEqual(local.announced, Reachability())
    }

    @Test func droppedLargePacketsDoNotMakeANodeDialOnly() {
        var local = LocalNode()
        local.meet(2, isDialled: true)
        let effects = local.learn(2, .listing([1], .largePackets))
        expectEqual(local.announced, Reachability())
        #expect(effects.contains(testDial))
    }

    @Test func aNodeDialsBackOnRequest() {
        var local = LocalNode()
        local.meet(2, isDialled: true)
        let effects = local.receive(.dialling(.dialBack), from: 2)
        expectEqual(effects, [.dialBack(peer, at: address)])
    }

    // MARK: A new address

    @Test func aPeerThatAnswersOnlyAtAnotherHostIsToldSo() {
        var local = seed(tested: nil, observed)
        local.receiveDatagram(of: 2, from: "host2:1")
        local.receiveDatagram(of: 2, from: "moved:9")
        let new = Address("moved:1")
        var effects = local.pass(2, answering: [2])
        #expect(effects.contains(testDial))
        effects = local.step(.addressTested(address, of: peer, .timedOut))
        expectEqual(effects, [.testAddress(new, of: peer)])
        effects = local.step(.addressTested(new, of: peer, nil))
        expectEqual(effects, [.closeLink(peer), .dial(.member(peer, new))])
        effects = local.step(.linkUp(peer, StartID(bits: 1), seenAt: new, target: .member(peer, new)))
        expectEqual(effects.last, .sendFrame(.dialling(.reached(at: new)), to: peer))
    }

    @Test func aPeerThatMovedWhileItSeemedDeadIsTested() throws {
        var local = seed(tested: nil, observed)
        local.receiveDatagram(of: 2, from: "host2:1")
        let version = try unwrap(local.membership.table[peer]?.version)
        local.receive(.packet(.gossip, [.dead(peer, version)]), from: 2)
        local.receiveDatagram(of: 2, from: "moved:1")
        local.learn(2, observed)
        local.receiveDatagram(of: 2, from: "moved:1")
        let effects = local.pass(2, answering: [2])
        #expect(effects.contains(testDial))
    }

    @Test func aDialOnlyPeerIsTestedWhereItsLinkComesFrom() {
        var local = LocalNode()
        var findings = observed
        findings.isDialOnly = true
        local.meet(2, findings, from: Address("moved:9"))
        let effects = local.step(.addressTested(address, of: peer, .timedOut))
        expectEqual(effects, [.testAddress(Address("moved:1"), of: peer)])
    }

    @Test func aMachineOnTwoNetworksHasNotMoved() {
        var local = seed(tested: nil, observed)
        local.receiveDatagram(of: 2, from: "second:1")
        let effects = local.pass(2, answering: [2])
        #expect(!effects.contains(testDial))
    }

    @Test(arguments: [("", "moved:1"), ("host1:1", "host1:1")])
    func aNewAddressIsAnnouncedUnlessOneIsConfigured(configured: String, expected: String) {
        var local = LocalNode(at: configured)
        local.meet(2)
        expectEqual(local.membership.record?.address, Address("host1:1"))
        local.receive(.dialling(.reached(at: Address("moved:1"))), from: 2)
        expectEqual(local.membership.record?.address, Address(expected))
    }
}
