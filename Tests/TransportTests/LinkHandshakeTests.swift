import Cipher
import Cluster
import Sodium
import TestSupport
import Testing

@testable import Transport

/// Tests the handshake that authenticates two nodes and derives their session keys, without sockets.
struct LinkHandshakeTests {
    @Test func bothSidesDeriveTheSameKeys() throws {
        var handshake = HandshakePair(Fixture.endpoint(1, start: 11), Fixture.endpoint(2, start: 22))
        handshake.run()
        let caller = try unwrap(handshake.callerOutcome.session)
        let answerer = try unwrap(handshake.answererOutcome.session)
        expectEqual(caller.peer.id, Fixture.identity(2).id)
        expectEqual(caller.peer.start, StartID(bits: 22))
        expectEqual(answerer.peer.id, Fixture.identity(1).id)
        expectEqual(answerer.peer.start, StartID(bits: 11))
        expectEqual(caller.transcript, answerer.transcript)
        #expect((caller.isCaller, answerer.isCaller) == (true, false))
        expectEqual(caller.key, Fixture.keyA)
        var (sending, receiving) = (caller.sending, answerer.receiving)
        let sealed = try sending.encrypt([1, 2, 3], header: [9])
        try expectEqual(receiving.decrypt(sealed[...], header: [9]), [1, 2, 3])
        // The sizes are: preamble 16, length 2, message 32 + 16; status 4, length 2, message 32 + 48 + 46 +
        // 16; length 2, message 48 + 62.
        expectEqual(handshake.flights.map(\.count), [66, 148, 112])
    }

    @Test(arguments: [false, true], [false, true])
    func framesUseAESOnlyIfBothOfferIt(callerOffers: Bool, answererOffers: Bool) throws {
        func terms(_ offers: Bool) -> LinkTerms {
            LinkTerms(versions: 1...1, features: offers ? LinkTerms.aesFrames : 0)
        }
        var handshake = HandshakePair(
            Fixture.endpoint(1, terms: terms(callerOffers)), Fixture.endpoint(2, terms: terms(answererOffers))
        )
        handshake.run()
        let caller = try unwrap(handshake.callerOutcome.session)
        let answerer = try unwrap(handshake.answererOutcome.session)
        for var (sending, receiving) in [
            (caller.sending, answerer.receiving), (answerer.sending, caller.receiving),
        ] {
            expectEqual(sending.algorithm, (callerOffers && answererOffers ? .aesGCM : .chaChaPoly))
            sending.rekey()
            receiving.rekey()
            let sealed = try sending.encrypt([1, 2, 3], header: [9])
            try expectEqual(receiving.decrypt(sealed[...], header: [9]), [1, 2, 3])
        }
    }

    @Test func aHandshakeMayArriveByteByByteAndBeFollowedByFrames() throws {
        var handshake = HandshakePair(Fixture.endpoint(1), Fixture.endpoint(2), purpose: .bulk)
        var answer: [UInt8] = []
        for byte in handshake.callerOutcome.sent {
            answer += Outcome(handshake.answerer.received([byte])).sent
        }
        var proof: [UInt8] = []
        for byte in answer { proof += Outcome(handshake.caller.received([byte])).sent }
        let outcome = Outcome(handshake.answerer.received(proof + [7, 8, 9]))
        expectEqual(outcome.rest, [7, 8, 9])
        try expectEqual(unwrap(outcome.session).purpose, .bulk)
    }

    @Test func aCallerTriesItsOtherKeys() throws {
        var handshake = HandshakePair(
            Fixture.endpoint(1, Fixture.tableAB), Fixture.endpoint(2, Fixture.tableB))
        handshake.run()
        expectEqual(handshake.callerOutcome.session?.key, Fixture.keyB)
        expectEqual(handshake.answererOutcome.session?.key, Fixture.keyB)
        expectEqual(handshake.flights[1], [LinkHandshake.Status.unknownKey.rawValue, 1, 1, 0])
    }

    @Test func withoutACommonKeyThereIsNoLink() {
        var handshake = HandshakePair(
            Fixture.endpoint(1, Fixture.tableA), Fixture.endpoint(2, Fixture.tableB))
        handshake.run()
        expectEqual(handshake.callerOutcome.failure, .noCommonKey)
        #expect(handshake.answererOutcome.session == nil)
    }

    @Test func anotherSecretUnderTheSameNameOpensNothing() {
        let other = KeyTable(first: Fixture.keyA, secret: Fixture.secretB)
        var handshake = HandshakePair(Fixture.endpoint(1, other), Fixture.endpoint(2))
        handshake.run()
        expectEqual(handshake.answererOutcome.failure, .noise(.notAuthentic))
        expectEqual(handshake.flights.count, 1, "a stranger gets no answer that costs a key agreement")
    }

    @Test func neighbouringVersionsTalkAndOthersAreToldWhy() {
        let (old, new) = (
            LinkTerms(versions: 1...2, features: 0b011), LinkTerms(versions: 2...3, features: 0b110)
        )
        var handshake = HandshakePair(Fixture.endpoint(1, terms: old), Fixture.endpoint(2, terms: new))
        handshake.run()
        expectEqual(handshake.callerOutcome.session?.version, 2)
        expectEqual(handshake.answererOutcome.session?.version, 2)
        expectEqual(handshake.callerOutcome.session?.features, 0b010)
        expectEqual(handshake.answererOutcome.session?.features, 0b010)

        let newest = LinkTerms(versions: 3...4, features: 0)
        var failed = HandshakePair(Fixture.endpoint(1, terms: old), Fixture.endpoint(2, terms: newest))
        failed.run()
        expectEqual(failed.callerOutcome.failure, .noCommonVersion(3...4))
        #expect(failed.answererOutcome.session == nil)
    }

    /// Corrupts each byte of each handshake message in turn. Neither its receiver nor the responder may get a
    /// session.
    @Test func aChangedByteBreaksTheHandshake() {
        var lengths = HandshakePair(Fixture.endpoint(1), Fixture.endpoint(2))
        lengths.run()
        for (flight, bytes) in lengths.flights.enumerated() {
            for index in bytes.indices {
                var handshake = HandshakePair(Fixture.endpoint(1), Fixture.endpoint(2))
                handshake.run { number, bytes in if number == flight { bytes[index] ^= 0x40 } }
                let receiver = flight % 2 == 0 ? handshake.answererOutcome : handshake.callerOutcome
                // The versions after the status only inform a refused caller, and are not authenticated.
                if flight == 1, index == 1 || index == 2 { continue }
                #expect(receiver.session == nil, "flight \(flight), byte \(index)")
                #expect(handshake.answererOutcome.session == nil, "flight \(flight), byte \(index)")
            }
        }
    }

    @Test func flightsCutShortLeadToNothing() {
        for flight in 0..<3 {
            var handshake = HandshakePair(Fixture.endpoint(1), Fixture.endpoint(2))
            handshake.run { number, bytes in if number == flight { bytes.removeLast() } }
            #expect(handshake.answererOutcome.session == nil)
            expectEqual(handshake.flights.count, flight + 1, "nothing is answered before it is complete")
        }
    }

    @Test func aReplayedCallerProvesNothing() {
        var first = HandshakePair(Fixture.endpoint(1), Fixture.endpoint(2))
        first.run()
        var answerer = LinkHandshake(answeringAs: Fixture.endpoint(2))
        let answer = Outcome(answerer.received(first.flights[0]))
        expectTrue(answer.sent.count == 148 && answer.sent != first.flights[1])
        expectEqual(Outcome(answerer.received(first.flights[2])).failure, .noise(.notAuthentic))
    }

    @Test func flightsOutOfOrderAreRefused() {
        var first = HandshakePair(Fixture.endpoint(1), Fixture.endpoint(2))
        first.run()
        var answerer = LinkHandshake(answeringAs: Fixture.endpoint(2))
        expectEqual(Outcome(answerer.received(first.flights[2])).failure, .otherProtocol)
        var (caller, _) = LinkHandshake.call(as: Fixture.endpoint(1), purpose: .control)
        expectEqual(Outcome(caller.received(first.flights[1])).failure, .noise(.notAuthentic))
    }

    /// The caller proves one static key and shows another's Ed25519 key.
    @Test func aStolenNodeKeyIsFound() throws {
        let preamble = Preamble(terms: .current, key: Fixture.keyA)
        let secret = try unwrap(SealingKeys(Fixture.tableA)[Fixture.keyA]).link.withBytes { Array($0) }
        var thief = NoiseHandshake(
            isInitiator: true, prologue: preamble.prologue, staticKey: Fixture.identity(3).agreementKey,
            sharedSecret: secret)
        var answerer = LinkHandshake(answeringAs: Fixture.endpoint(2))
        let first = try thief.write([])
        let answer = Outcome(answerer.received(preamble.bytes + [0, UInt8(first.count)] + first)).sent
        _ = try thief.read(Array(answer.dropFirst(6)))
        let claim = Introduction(
            publicKey: Fixture.identity(1).publicKey, start: StartID(bits: 1), version: 1, purpose: .control,
            features: LinkTerms.current.features)
        let proof = try thief.write(claim.bytes)
        expectEqual(Outcome(answerer.received([0, UInt8(proof.count)] + proof)).failure, .falseIdentity)
    }

    @Test func meetingOurselvesIsNoticed() {
        var same = HandshakePair(Fixture.endpoint(1, start: 5), Fixture.endpoint(1, start: 5))
        same.run()
        expectEqual(same.callerOutcome.failure, .ourselves)
        var clone = HandshakePair(Fixture.endpoint(1, start: 5), Fixture.endpoint(1, start: 6))
        clone.run()
        expectEqual(clone.callerOutcome.failure, .otherStart(StartID(bits: 6)))
    }

    @Test func aDeniedNodeIsNotAdmittedAndANarrowedKeyAdmitsMembersOnly() throws {
        let (denied, member, stranger) = (
            Fixture.identity(1).id, Fixture.identity(3).id, Fixture.identity(4).id
        )
        let answerer = Fixture.endpoint(2, try Fixture.denied(denied), members: [denied, member])
        var first = HandshakePair(Fixture.endpoint(1), answerer)
        first.run()
        expectEqual(first.answererOutcome.failure, .notAdmitted(denied, Fixture.keyA))
        var second = HandshakePair(Fixture.endpoint(3), answerer)
        second.run()
        expectEqual(second.answererOutcome.session?.peer.id, member)
        var third = HandshakePair(Fixture.endpoint(4), answerer)
        third.run()
        expectEqual(third.answererOutcome.failure, .notAdmitted(stranger, Fixture.keyA))
    }

    @Test func otherProtocolsAndLongMessagesAreRefusedEarly() {
        var web = LinkHandshake(answeringAs: Fixture.endpoint(2))
        expectEqual(Outcome(web.received(Array("GET / HTTP/1.1\r\n".utf8))).failure, .otherProtocol)
        var long = LinkHandshake(answeringAs: Fixture.endpoint(2))
        let preamble = Preamble(terms: .current, key: Fixture.keyA).bytes
        expectEqual(Outcome(long.received(preamble + [0xff, 0xff])).failure, .malformed)
        var (caller, _) = LinkHandshake.call(as: Fixture.endpoint(1), purpose: .control)
        expectEqual(Outcome(caller.received(LinkHandshake.busyAnswer(.current))).failure, .busy)
    }

    @Test func aCallerMayNameOnlySoManyKeys() {
        var answerer = LinkHandshake(answeringAs: Fixture.endpoint(2))
        var outcome = Outcome([])
        for number in 0..<LinkHandshake.maxTries {
            let preamble = Preamble(terms: .current, key: KeyID(bits: 100 + UInt32(number)))
            outcome = Outcome(answerer.received(preamble.bytes + [0, 1, 0]))
        }
        expectEqual(outcome.failure, .noCommonKey)
    }
}
