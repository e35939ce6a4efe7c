import TestSupport
import Testing

@testable import Cluster

/// Tests the protocol state machine of one node by feeding it messages and timer events.
struct NodeTests {
    let me = NodeID(short: 1), b = NodeID(short: 2)
    let peerAddress = Address("b:1")
    let key = KeyID(bits: 1)

    private func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }

    private func record(
        _ id: NodeID, _ epoch: UInt32, _ incarnation: UInt32, start: UInt64 = 5, at address: String = "b:1",
        keys: [KeyID]? = nil
    ) -> AliveRecord {
        let version = Version(epoch: epoch, incarnation: incarnation)
        let claim = AliveClaim(
            id: id, start: StartID(bits: start), version: version, address: Address(address),
            keys: keys ?? [key])
        return AliveRecord(claim: claim, sealed: [])
    }

    private func gossip(_ rumours: [Rumour]) -> Input {
        let datagram = Datagram(
            sender: b, start: StartID(bits: 5), target: me, message: .gossip, rumours: rumours)
        return .datagram(datagram, from: peerAddress)
    }

    /// Returns a started node, which has persisted its epoch and signed its membership record.
    private func running(
        epoch: UInt32 = 0, at address: String = "a:1", _ configuration: Configuration = Configuration()
    ) -> Node {
        let persisted = Persisted(epoch: epoch, peers: [], keys: KeyTable(first: key, secret: [1]))
        let identity = Membership.Identity(id: me, start: StartID(bits: 9), address: Address(address))
        var node = Node(
            identity, persisted: persisted, seeds: [], configuration: configuration,
            generator: SeededGenerator(seed: 1))
        expectEqual(node.step(.start, at: .zero), [.persist(.epoch(epoch + 1), ticket: 1)])
        guard case .sign(let claim)? = node.step(.persisted(1), at: .zero).first else {
            Issue.record("the epoch on disk should lead to a signature")
            return node
        }
        expectEqual(claim.version, Version(epoch: epoch + 1, incarnation: 0))
        // Without seeds there is none to try: the node is ready at once.
        let effects = node.step(.signed(AliveRecord(claim: claim, sealed: [])), at: .zero)
        expectEqual(effects, [.ready])
        return node
    }

    /// A peer that cannot accept our record would answer each correction at once, so a stale rumour about us
    /// is corrected only once per gossip round.
    @Test func aStaleRumourIsCorrectedOncePerRound() {
        var node = running()
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(1))
        let old = Rumour.suspect(
            me, Version(epoch: 0, incarnation: 3), by: Suspecters(b), age: .zero, refused: false)
        func answers(_ effects: [Effect]) -> Int {
            effects.count {
                guard case .sendDatagram(let datagram, _) = $0, datagram.message == .gossip else {
                    return false
                }
                return datagram.rumours.contains { $0.subject == me && $0.status == .alive }
            }
        }
        expectEqual(answers(node.step(gossip([old]), at: at(10))), 1)
        expectEqual(answers(node.step(gossip([old]), at: at(12))), 0)
        expectEqual(answers(node.step(gossip([old]), at: at(209))), 0)
        expectEqual(answers(node.step(gossip([old]), at: at(210))), 1)
    }

    @Test func nothingIsSentBeforeTheEpochIsOnDisk() {
        let persisted = Persisted(epoch: 3, peers: [], keys: KeyTable(first: key, secret: [1]))
        let identity = Membership.Identity(id: me, start: StartID(bits: 9), address: Address("a:1"))
        var node = Node(
            identity, persisted: persisted, seeds: [peerAddress], generator: SeededGenerator(seed: 1))
        expectEqual(node.step(.start, at: .zero), [.persist(.epoch(4), ticket: 1)])
        expectEqual(node.nextDeadline, nil)
        let ping = Datagram(sender: b, start: StartID(bits: 5), target: me, message: .ping(1))
        expectEqual(node.step(.datagram(ping, from: peerAddress), at: at(1)), [])
        expectEqual(node.step(.persistFailed(1), at: at(2)), [])
        expectEqual(node.step(.timer, at: at(1002)), [.persist(.epoch(4), ticket: 2)])
    }

    @Test func aPingIsAnsweredWithItsNonce() {
        var node = running()
        let ping = Datagram(sender: b, start: StartID(bits: 5), target: me, message: .ping(77))
        let ack = Datagram(sender: me, start: StartID(bits: 9), target: b, message: .ack(77))
        expectEqual(
            node.step(.datagram(ping, from: peerAddress), at: at(1)), [.sendDatagram(ack, to: peerAddress)])
    }

    /// The runtime reports links that it closed on our request, and may have closed a newer link than we
    /// knew. The link then counts as down, but a dial in progress continues.
    @Test func closingALinkDoesNotCancelTheNextDial() throws {
        var node = running()
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(1))
        func link() -> LinkState? { node.membership.table[b]?.link }
        let start = StartID(bits: 5)
        _ = node.step(.linkUp(b, start, seenAt: peerAddress, target: nil), at: at(10))
        expectEqual(link(), .accepted)
        _ = node.step(.linkLost(b, .closed), at: at(11))
        expectEqual(link(), LinkState.none)
        let isSent = node.membership.sendFrame(.buckets([]), to: b)
        #expect(!isSent)
        expectEqual(link(), .dialling)
        _ = node.step(.linkLost(b, .closed), at: at(12))
        expectEqual(link(), .dialling)
        _ = node.step(.linkUp(b, start, seenAt: peerAddress, target: .member(b, peerAddress)), at: at(13))
        expectEqual(link(), .dialled)
    }

    /// If UDP is blocked, probes go over TCP (Members.md, Probes), and gossip with them, until a datagram
    /// comes again.
    @Test func aPeerThatAnswersOnlyOverTCPIsContactedOverTCP() throws {
        var node = running()
        let bStart = StartID(bits: 5)
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(1))
        _ = node.step(.linkUp(b, bStart, seenAt: peerAddress, target: nil), at: at(2))
        var asked: [UInt64] = []
        var overLink: [UInt64] = []
        for moment in stride(from: 50, through: 3_000, by: 50) {
            for effect in node.step(.timer, at: at(moment)) {
                if case .sendDatagram(let datagram, _) = effect, case .ping(let nonce) = datagram.message {
                    asked.append(nonce)
                }
                if case .sendFrame(.packet(.ping(let nonce), _), b) = effect { overLink.append(nonce) }
            }
            if overLink.isEmpty { continue }
            let answer = Frame.packet(.ack(overLink[0]), [])
            _ = node.step(.frame(answer, from: b, start: bStart), at: at(moment + 1))
            break
        }
        #expect(asked.contains(try unwrap(overLink.first)))
        expectEqual(node.membership.table[b]?.prefersLink, true)
        _ = node.step(gossip([]), at: at(3_500))
        expectEqual(node.membership.table[b]?.prefersLink, false)
    }

    /// A restored snapshot or a clone of a node is told over its link which process we know. If UDP is
    /// blocked, it has no other way to find out.
    @Test func anotherStartIsToldOverItsLink() {
        var node = running()
        let known = record(b, 2, 0)
        _ = node.step(gossip([.alive(known)]), at: at(1))
        let other = StartID(bits: 77)
        _ = node.step(.linkUp(b, other, seenAt: peerAddress, target: nil), at: at(10))
        func told(_ milliseconds: Int, by start: StartID) -> Int {
            let ping = Frame.packet(.ping(1), [])
            return node.step(.frame(ping, from: b, start: start), at: at(milliseconds)).count {
                $0 == .sendFrame(.packet(.gossip, [.alive(known)]), to: b)
            }
        }
        expectEqual(told(1000, by: other), 1)
        expectEqual(told(1100, by: other), 0, "once a gossip round")
        expectEqual(told(1200, by: other), 1)
        expectEqual(told(1400, by: known.start), 0)
    }

    /// A header changes when the mosaic is replicated, for example. The job's end time stays, also on disk.
    @Test func aHeaderThatChangesLaterKeepsTheTimeOfItsEnd() {
        var node = running()
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(1))
        _ = node.step(.linkUp(b, StartID(bits: 5), seenAt: peerAddress, target: nil), at: at(2))
        let term = Term(counter: 1, node: b, start: 5)
        let state = RunState(run: .first, outcome: .complete(outputs: digest(5)), author: term)
        var header = JobHeader(
            id: job(1), title: "t", request: digest(1), termState: TermState(term: term), state: state,
            outputReplicas: [b])
        _ = node.step(
            .job(
                .restore(
                    header, plan: nil, done: [], blobs: [], hasOutputs: false, finishedFor: .seconds(1000))),
            at: at(3))
        header.termState.revision += 1
        header.outputReplicas.append(NodeID(short: 3))
        let keep = JobMessage(job: job(1), run: .first, term: term, body: .order(.keep(header)))
        let effects = node.step(.frame(.job(keep), from: b, start: StartID(bits: 5)), at: at(5003))
        #expect(effects.contains(.job(.persist(header, contentFrom: nil, finishedFor: .seconds(1005)))))
    }

    /// Another node lives at the address that we have of `b`: its name is looked up anew, but a storm of such
    /// answers does not become a storm of lookups.
    @Test func notMeLeadsToALookup() {
        var node = running()
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(1))
        func told(_ wanted: NodeID, _ milliseconds: Int) -> [Effect] {
            let answer = Datagram(
                sender: NodeID(short: 3), start: StartID(bits: 6), target: me, message: .notMe(wanted))
            return node.step(.datagram(answer, from: peerAddress), at: at(milliseconds)).filter {
                if case .lookUp = $0 { true } else { false }
            }
        }
        expectEqual(told(b, 10), [.lookUp(peerAddress)])
        expectEqual(told(b, 11), [])
        expectEqual(told(NodeID(short: 4), 12), [], "nobody knows node 4")
        expectEqual(told(b, 5009), [])
        expectEqual(told(b, 5010), [.lookUp(peerAddress)])
    }

    /// A ping for another node is answered with `notMe`, which itself is never answered.
    @Test func aPingForAnotherNodeIsToldSo() {
        var node = running()
        let other = NodeID(short: 7)
        let ping = Datagram(sender: b, start: StartID(bits: 5), target: other, message: .ping(1))
        let answer = Datagram(sender: me, start: StartID(bits: 9), target: b, message: .notMe(other))
        expectEqual(
            node.step(.datagram(ping, from: peerAddress), at: at(1)),
            [
                .dropped(b, .wrongTarget), .sendDatagram(answer, to: peerAddress),
            ])
        let again = Datagram(sender: b, start: StartID(bits: 5), target: other, message: .notMe(me))
        expectEqual(node.step(.datagram(again, from: peerAddress), at: at(2)), [.dropped(b, .wrongTarget)])
    }

    @Test func theDeadComeBackOnlyByAHigherRecordOfTheirOwn() {
        var node = running()
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(1))
        _ = node.step(gossip([.dead(b, Version(epoch: 1, incarnation: 0))]), at: at(2))
        expectEqual(node.membership.table[b]?.status, .dead)
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(3))
        expectEqual(node.membership.table[b]?.status, .dead)
        _ = node.step(gossip([.alive(record(b, 1, 1))]), at: at(4))
        expectEqual(node.membership.table[b]?.status, .alive)
    }

    /// Another node may declare a member dead before its shutdown notice arrives.
    @Test func aShutdownIsDistinguishedFromACrash() throws {
        var node = running()
        let (c, d) = (NodeID(short: 3), NodeID(short: 4))
        let first = Version(epoch: 1, incarnation: 0)
        let all = [record(b, 1, 0), record(c, 1, 0, at: "c:1"), record(d, 1, 0, at: "d:1")]
        _ = node.step(gossip(all.map { .alive($0) }), at: at(1))
        _ = node.step(gossip([.dead(c, first), .dead(d, first, hasShutDown: true)]), at: at(2))
        expectEqual(node.membership.table[c]?.hasShutDown, false)
        expectEqual(node.membership.table[d]?.hasShutDown, true)
        _ = node.step(gossip([.dead(c, first, hasShutDown: true)]), at: at(3))
        _ = node.step(gossip([.dead(c, first)]), at: at(4))
        expectEqual(node.membership.table[c]?.hasShutDown, true)
        let slot = try unwrap(node.membership.table.slot(of: c))
        expectEqual(node.membership.rumour(about: slot), .dead(c, first, hasShutDown: true))
        _ = node.step(gossip([.dead(b, first, hasShutDown: true)]), at: at(5))
        expectEqual(node.membership.table[b]?.hasShutDown, true)
        _ = node.step(gossip([.alive(record(b, 2, 0))]), at: at(6))
        expectEqual(node.membership.table[b]?.hasShutDown, false)
    }

    /// A node that comes back with an empty data folder is a new one at its old address.
    @Test func aDeadNodeWhoseAddressIsReusedIsForgottenSoon() {
        var node = running()
        let (old, other) = (NodeID(short: 3), NodeID(short: 4))
        let first = Version(epoch: 1, incarnation: 0)
        _ = node.step(gossip([.alive(record(old, 1, 0)), .alive(record(other, 1, 0, at: "d:1"))]), at: at(1))
        _ = node.step(gossip([.dead(old, first), .dead(other, first)]), at: at(2))
        expectEqual(node.membership.replaced, [])
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(3))
        expectEqual(node.membership.replaced, [old])
        for moment in stride(from: 50, through: 121_000, by: 50) {
            _ = node.step(.timer, at: at(moment))
            // b answers all along.
            _ = node.step(gossip([.alive(record(b, 1, UInt32(moment)))]), at: at(moment))
        }
        expectEqual(node.membership.table[old], nil)
        expectEqual(node.membership.table[other]?.status, .dead)
    }

    /// A replaced node never returns, so it does not matter that it lacks the new key.
    @Test func noKeyWaitsForANodeThatWasReplaced() {
        var node = running()
        let (old, new) = (NodeID(short: 3), KeyID(bits: 77))
        _ = node.step(gossip([.alive(record(old, 1, 0))]), at: at(1))
        _ = node.step(gossip([.dead(old, Version(epoch: 1, incarnation: 0))]), at: at(2))
        _ = node.step(.keys(.install(new, secret: [2])), at: at(3))
        _ = node.step(.keys(.use(new)), at: at(3))
        let refusal = Effect.keysRefused(.notHeldBy(new, [old]))
        #expect(node.step(.keys(.retire(key, forced: false)), at: at(3)).contains(refusal))
        _ = node.step(gossip([.alive(record(b, 1, 0, keys: [key, new]))]), at: at(4))
        _ = node.step(.keys(.retire(key, forced: false)), at: at(4))
        expectEqual(node.membership.keys.table.held, [new])
    }

    /// Two of four are gone: a host that refuses connections can be reached, so no network is cut.
    @Test(arguments: [(DialFailure.refused, false), (.timedOut, true)])
    func silenceMeansAPartitionAndRefusalDoesNot(failure: DialFailure, isCutOff: Bool) {
        var node = running()
        let gone = [(NodeID(short: 3), "c:1"), (NodeID(short: 4), "d:1")]
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(1))
        for (id, address) in gone {
            _ = node.step(gossip([.alive(record(id, 1, 0, at: address))]), at: at(1))
            _ = node.step(gossip([.dead(id, Version(epoch: 1, incarnation: 0))]), at: at(2))
        }
        expectEqual(node.membership.suspectedPartition, nil, "nothing is known of their hosts yet")
        for (id, address) in gone {
            _ = node.step(.dialFailed(.member(id, Address(address)), failure), at: at(3_000))
        }
        let expected = SuspectedPartition(silent: 2, expected: 4)
        expectEqual(node.membership.suspectedPartition, (isCutOff ? expected : nil))
        _ = node.step(
            gossip([.dead(gone[0].0, Version(epoch: 1, incarnation: 0), hasShutDown: true)]), at: at(3_001))
        expectEqual(node.membership.suspectedPartition, nil, "who shut down is not missed")
    }

    /// Two nodes that were apart for days keep only tombstones of each other. A node that learns of its
    /// tombstone raises its incarnation, although it does not know the sender.
    @Test func aNodeRefutesItsTombstoneFromAnUnknownPeer() {
        var configuration = Configuration()
        configuration.forgetDead = .seconds(10)
        var node = running(epoch: 0, configuration)
        _ = node.step(gossip([.alive(record(b, 1, 0))]), at: at(1))
        _ = node.step(gossip([.dead(b, Version(epoch: 1, incarnation: 0))]), at: at(2))
        // Dead members are purged once a minute.
        for moment in stride(from: 50, through: 61_000, by: 50) { _ = node.step(.timer, at: at(moment)) }
        expectEqual(node.membership.table[b], nil)
        let start = StartID(bits: 5)
        _ = node.step(.linkUp(b, start, seenAt: peerAddress, target: nil), at: at(61_001))
        let hello = Frame.hello(
            record(b, 1, 0), MemberTable.Root(high: 0, low: 0), keys: node.membership.keys.table.digest,
            ofYou: .dead(me, Version(epoch: 1, incarnation: 0)), seenAt: nil)
        let effects = node.step(.frame(hello, from: b, start: start), at: at(61_002))
        let claims = effects.compactMap { if case .sign(let claim) = $0 { claim.version } else { nil } }
        expectEqual(claims, [Version(epoch: 1, incarnation: 1)])
        expectEqual(node.membership.table[b], nil, "its record is not above its tombstone yet")
    }

    @Test func aSuspicionOfUsIsRefutedWithAHigherIncarnation() {
        var node = running()
        let doubt = Rumour.suspect(
            me, Version(epoch: 1, incarnation: 4), by: Suspecters(b), age: .zero, refused: false)
        let effects = node.step(gossip([doubt]), at: at(1))
        guard case .sign(let claim)? = effects.first else {
            Issue.record("expected a refutation, got \(effects)")
            return
        }
        expectEqual(claim.version, Version(epoch: 1, incarnation: 5))
        expectEqual(node.membership.health.score, 1)
    }

    @Test func absurdCountersAreDropped() {
        var node = running()
        let absurd = Rumour.dead(me, Version(epoch: .max, incarnation: .max))
        expectEqual(node.step(gossip([absurd]), at: at(1)), [.dropped(b, .implausible)])
    }

    @Test func anotherMachineDoesNotGetOurLoopbackAddress() {
        var node = running()
        let claim = AliveClaim(
            id: b, start: StartID(bits: 5), version: Version(epoch: 1, incarnation: 0),
            address: Address("127.0.1.1:7480"), keys: [key])
        let effects = node.step(gossip([.alive(AliveRecord(claim: claim, sealed: []))]), at: at(1))
        expectEqual(effects, [.dropped(b, .loopbackAddress)])
    }

    @Test func aSeedWithoutAnAddressAdmitsANodeOnLoopbackAndLaterOtherMachines() {
        var node = running(at: "")
        func greet(_ id: NodeID, at address: String, seeing seen: String) {
            let hello = Frame.hello(
                record(id, 1, 0, at: address), MemberTable.Root(high: 0, low: 0), keys: 0, ofYou: nil,
                seenAt: Address(seen))
            _ = node.step(.frame(hello, from: id, start: StartID(bits: 5)), at: at(1))
            expectEqual(node.membership.table[id]?.status, .alive)
        }
        greet(b, at: "127.0.0.1:2", seeing: "127.0.0.1:1")
        expectEqual(node.membership.address, Address("127.0.0.1:1"))
        greet(NodeID(short: 3), at: "c:1", seeing: "a:1")
        expectEqual(node.membership.address, Address("a:1"))
    }

    /// Settings were copied with the address of the first node.
    @Test func anAddressAtWhichAnotherNodeAnswersIsGivenUp() {
        var node = running()
        let (ours, seen) = (Address("a:1"), Address("a:2"))
        let other = record(b, 1, 0, at: ours.text)
        // A node that advertises our address is dialled at that address.
        #expect(node.step(gossip([.alive(other)]), at: at(1)).contains(.dial(.member(b, ours))))
        _ = node.step(.linkUp(b, other.start, seenAt: peerAddress, target: .member(b, ours)), at: at(2))
        expectEqual(
            node.membership.addressConflict, MistakenAddress(address: ours, other: b, isAnswered: true))
        let hello = Frame.hello(other, node.membership.table.root, keys: 0, ofYou: nil, seenAt: seen)
        let effects = node.step(.frame(hello, from: b, start: other.start), at: at(3))
        let claims = effects.compactMap { if case .sign(let claim) = $0 { claim.address } else { nil } }
        expectEqual(claims, [seen])
        expectEqual(node.membership.addressConflict?.instead, seen)
    }

    @Test func aRestoredSnapshotAdoptsAHigherEpoch() {
        var node = running(epoch: 6)
        let past = record(me, 9, 0, start: 4)
        let echoes = node.step(gossip([.alive(past)]), at: at(1))
        guard case .sendDatagram(let echo, peerAddress)? = echoes.first, case .echo = echo.message else {
            Issue.record("expected an echo to \(peerAddress), got \(echoes)")
            return
        }
        var effects: [Effect] = []
        for step in 1...60 { effects += node.step(.timer, at: at(1 + step * 100)) }
        #expect(effects.contains(.persist(.epoch(10), ticket: 2)))
    }

    @Test func aRumourCannotStopANodeByUsingUpItsEpochs() {
        var node = running(epoch: Version.highest - 1)
        let last = Version(epoch: Version.highest, incarnation: Version.highest)
        let effects = node.step(gossip([.dead(me, last)]), at: at(1))
        #expect(effects.contains(.persist(.epoch(Version.highest), ticket: 2)))
    }

    @Test func aLateTimerWorsensLocalHealth() throws {
        var node = running()
        let due = try unwrap(node.nextDeadline)
        _ = node.step(.timer, at: due + .milliseconds(251))
        expectEqual(node.membership.health.score, 1)
    }
}
