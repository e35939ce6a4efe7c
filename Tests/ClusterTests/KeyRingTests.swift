import TestSupport
import Testing

@testable import Cluster

/// Tests the rotation of cluster keys: installing, using and retiring keys, and banning nodes.
struct KeyRingTests {
    let a = NodeID(short: 1), b = NodeID(short: 2), c = NodeID(short: 3)
    let old = KeyID(bits: 1), new = KeyID(bits: 2)

    private func member(_ id: NodeID, _ status: MemberStatus, _ keys: [KeyID]) -> KeyRing.MemberKeys {
        KeyRing.MemberKeys(id: id, status: status, keys: keys)
    }

    @Test func aKeyIsUsedOnceEveryLiveNodeHoldsIt() throws {
        var ring = KeyRing(me: a, table: KeyTable(first: old, secret: [1]))
        #expect(throws: KeyRefusal.unknown(new)) { try ring.decide(.use(new), members: []) }
        try ring.decide(.install(new, secret: [2]), members: [])
        #expect(throws: KeyRefusal.notHeldBy(new, [b])) {
            try ring.decide(.use(new), members: [member(b, .suspect, [old]), member(c, .dead, [old])])
        }
        try ring.decide(.use(new), members: [member(b, .alive, [old, new]), member(c, .dead, [old])])
        expectEqual(ring.table.use.key, new)
    }

    @Test func aKeyIsNotRetiredWhileAMemberLacksItsSuccessor() throws {
        var ring = KeyRing(me: a, table: KeyTable(first: old, secret: [1]))
        #expect(throws: KeyRefusal.inUse(old)) { try ring.decide(.retire(old, forced: true), members: []) }
        try ring.decide(.install(new, secret: [2]), members: [])
        try ring.decide(.use(new), members: [])
        let members = [member(b, .dead, [old]), member(c, .left, [old])]
        #expect(throws: KeyRefusal.notHeldBy(new, [b])) {
            try ring.decide(.retire(old, forced: false), members: members)
        }
        try ring.decide(.retire(old, forced: true), members: members)
        expectEqual(ring.table.held, [new])
        #expect(throws: KeyRefusal.alreadyRetired(old)) {
            try ring.decide(.install(old, secret: [1]), members: [])
        }
    }

    @Test func denyingANodeRestrictsTheOldKeyAndUsesANewOne() throws {
        var ring = KeyRing(me: a, table: KeyTable(first: old, secret: [1]))
        try ring.decide(.deny(b, newKey: new, secret: [2]), members: [member(b, .alive, [old])])
        #expect(ring.table.isDenied(b))
        expectEqual(ring.table.use.key, new)
        expectEqual(ring.table[old]?.state, .narrowed)
        #expect(throws: KeyRefusal.ourselves) {
            try ring.decide(.deny(a, newKey: new, secret: [2]), members: [])
        }
    }

    /// A denied node knows the old key, so no datagram is decrypted with it any more.
    @Test func aNarrowedKeyIsNotUsedAgain() throws {
        var ring = KeyRing(me: a, table: KeyTable(first: old, secret: [1]))
        try ring.decide(.deny(c, newKey: new, secret: [2]), members: [])
        #expect(throws: KeyRefusal.narrowed(old)) {
            try ring.decide(.use(old), members: [member(b, .alive, [old, new])])
        }
        #expect(throws: KeyRefusal.known(new)) {
            try ring.decide(.deny(b, newKey: new, secret: [2]), members: [])
        }
        try ring.decide(.deny(c, newKey: new, secret: [2]), members: [])
        expectEqual(ring.table.keyInUse, new)
    }

    /// The two sides of a network partition decide independently. After merging, they agree on a usable key.
    @Test(arguments: [true, false]) func aKeyThatTheOtherSideRevokedIsReplaced(isDenial: Bool) throws {
        let third = KeyID(bits: 3)
        var (here, there) = (
            KeyRing(me: a, table: KeyTable(first: old, secret: [1])),
            KeyRing(me: b, table: KeyTable(first: old, secret: [1]))
        )
        for key in isDenial ? [new] : [new, third] {
            try here.decide(.install(key, secret: [UInt8(key.bits)]), members: [])
            try there.decide(.install(key, secret: [UInt8(key.bits)]), members: [])
        }
        for _ in 0..<4 { try here.decide(.use(new), members: []) }
        if isDenial {
            try there.decide(.deny(c, newKey: third, secret: [3]), members: [])
        } else {
            try there.decide(.retire(new, forced: true), members: [])
        }
        let theirs = there.table
        _ = there.unite(here.table)
        _ = here.unite(theirs)
        expectEqual(here.table, there.table)
        expectEqual(here.table.keyInUse, third)
        expectEqual(here.table[third]?.state, .installed)
        let changed = here.unite(there.table)
        #expect(!changed)
    }

    /// The latest decision wins, in whatever order three tables are merged.
    @Test func aRetiredKeyInUseOverturnsNoLaterDecision() throws {
        let keys = (1...3).map { KeyID(bits: $0) }
        func table(_ used: Int, round: UInt32, by author: NodeID, retired: Int? = nil) throws -> KeyTable {
            let all = keys.enumerated().map { index, key in
                ClusterKey(id: key, secret: [1], state: index == retired ? .retired : .installed)
            }
            let use = KeyTable.Use(key: keys[used], round: round, author: author)
            return try unwrap(KeyTable(keys: all, use: use, denied: []))
        }
        let tables = [
            try table(1, round: 5, by: c), try table(0, round: 1, by: b, retired: 1),
            try table(0, round: 6, by: a),
        ]
        for order in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
            var united = tables[order[0]]
            for next in order.dropFirst() { _ = united.unite(tables[next]) }
            expectEqual(united.keyInUse, keys[0])
        }
    }

    @Test func mergingTablesIsOrderIndependent() throws {
        var left = KeyRing(me: a, table: KeyTable(first: old, secret: [1]))
        var right = KeyRing(me: b, table: KeyTable(first: old, secret: [1]))
        try left.decide(.install(new, secret: [2]), members: [])
        try left.decide(.use(new), members: [])
        try left.decide(.retire(old, forced: true), members: [])
        try right.decide(.deny(c, newKey: KeyID(bits: 3), secret: [3]), members: [])
        let (one, two) = (left.table, right.table)
        expectEqual(left.unite(two), true)
        expectEqual(right.unite(one), true)
        expectEqual(left.table, right.table)
        expectEqual(left.table.digest, right.table.digest)
        expectEqual(left.table.held, [new, KeyID(bits: 3)])
        let again = left.unite(two)
        #expect(!again)
    }
}
