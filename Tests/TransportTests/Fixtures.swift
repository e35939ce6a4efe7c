import Cluster
import Sodium

@testable import Transport

/// Provides fixed node identities and two cluster keys, A and B, for the transport tests.
enum Fixture {
    static let secretA = [UInt8](repeating: 0xa1, count: 32)
    static let secretB = [UInt8](repeating: 0xb2, count: 32)
    static let keyA = KeyID(bits: 0xa)
    static let keyB = KeyID(bits: 0xb)

    /// A key table with only key A.
    static var tableA: KeyTable { KeyTable(first: keyA, secret: secretA) }

    /// A key table with only key B.
    static var tableB: KeyTable { KeyTable(first: keyB, secret: secretB) }

    /// A key table with both keys, and A in use.
    static var tableAB: KeyTable {
        var table = tableA
        _ = table.unite(tableB)
        return KeyTable.using(keyA, table)
    }

    /// Returns the table after `node` was banned: B is in use, and A admits only known members.
    static func denied(_ node: NodeID) throws -> KeyTable {
        var ring = KeyRing(me: NodeID(short: 1), table: tableA)
        try ring.decide(.deny(node, newKey: keyB, secret: secretB), members: [])
        return ring.table
    }

    /// A node whose key is the same in every run.
    static func identity(_ number: UInt8) -> NodeIdentity {
        NodeIdentity(seed: Secret(copying: [UInt8](repeating: number, count: 32)))
    }

    /// The terms of release 0.6.0, whose handshake ends without padding frames.
    static let unpadded = LinkTerms(versions: 1...1, features: LinkTerms.resumableTransfers)

    static func endpoint(
        _ number: UInt8, start: UInt64 = 1, _ table: KeyTable = tableA, terms: LinkTerms = .current,
        members: Set<NodeID> = []
    ) -> LinkHandshake.LocalCredentials {
        LinkHandshake.LocalCredentials(
            identity: identity(number), start: StartID(bits: start),
            keys: SealingKeys(table, members: members),
            terms: terms)
    }
}

extension KeyTable {
    /// The table with another key in use.
    static func using(_ key: KeyID, _ table: KeyTable) -> KeyTable {
        guard table.use.key != key else { return table }
        var ring = KeyRing(me: NodeID(short: 1), table: table)
        do {
            try ring.decide(.use(key), members: [])
        } catch {
            preconditionFailure("\(error)")
        }
        return ring.table
    }
}

/// The actions of a handshake step, grouped by kind.
struct Outcome {
    var sent: [UInt8] = []
    var session: LinkSession?
    var rest: [UInt8] = []
    var failure: HandshakeFailure?

    init(_ actions: [LinkHandshake.Action]) {
        for action in actions {
            switch action {
            case .send(let bytes): sent += bytes
            case .established(let session, let rest): (self.session, self.rest) = (session, rest)
            case .failed(let failure): self.failure = failure
            }
        }
    }
}

/// Both sides of a handshake, and the bytes between them.
struct HandshakePair {
    var caller: LinkHandshake
    var answerer: LinkHandshake
    var callerOutcome = Outcome([])
    var answererOutcome = Outcome([])
    /// The messages of both sides, in the order in which they were sent.
    var flights: [[UInt8]] = []

    init(
        _ caller: LinkHandshake.LocalCredentials, _ answerer: LinkHandshake.LocalCredentials,
        purpose: LinkPurpose = .control
    ) {
        let (handshake, actions) = LinkHandshake.call(as: caller, purpose: purpose)
        self.caller = handshake
        self.answerer = LinkHandshake(answeringAs: answerer)
        callerOutcome = Outcome(actions)
        if !callerOutcome.sent.isEmpty { flights.append(callerOutcome.sent) }
    }

    /// Runs until neither side sends any more. `change` may corrupt a message in transit.
    mutating func run(_ change: (Int, inout [UInt8]) -> Void = { _, _ in }) {
        var towardsAnswerer = true
        var bytes = callerOutcome.sent
        var number = 0
        while !bytes.isEmpty {
            change(number, &bytes)
            let outcome = Outcome(towardsAnswerer ? answerer.received(bytes) : caller.received(bytes))
            if towardsAnswerer { answererOutcome = outcome } else { callerOutcome = outcome }
            bytes = outcome.sent
            if !bytes.isEmpty { flights.append(bytes) }
            towardsAnswerer.toggle()
            number += 1
        }
    }
}
