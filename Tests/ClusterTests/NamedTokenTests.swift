import TestSupport
import Testing

@testable import Cluster

/// Tests how named access tokens are issued, revoked and merged between the key tables of two nodes.
struct NamedTokenTests {
    @Test func aRevokedTokenDoesNotComeBackWithAnOlderTable() throws {
        var local = KeyTable(first: KeyID(bits: 1), secret: [1])
        let tokens = [UInt64(1), 2].map { NamedToken(hash: Digest($0, 0, 0, 0), name: "lab", role: .submit) }
        try local.issue(tokens[0])
        var stale = local
        #expect(throws: KeyRefusal.tokenExists("lab")) { try stale.issue(tokens[1]) }
        try local.revoke("lab")
        #expect(local.digest != stale.digest)
        try local.issue(tokens[1])
        let changed = [local.unite(stale), stale.unite(local)]
        expectTrue(
            changed == [false, true] && local == stale && stale.tokens.map(\.isRevoked) == [true, false])
    }
}
