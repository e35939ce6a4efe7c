import TestSupport
import Testing

@testable import Cluster

/// Tests how nodes merge the cluster's list of hosts that may receive credentials.
struct CredentialHostsTests {
    @Test func aRemovedHostReturnsOnlyWhenItIsNamedAgain() throws {
        var local = KeyTable(first: KeyID(bits: 1), secret: [1])
        local.hosts.add(["https://a", "https://b"])
        var stale = local
        try local.hosts.remove("https://a")
        #expect(local.digest != stale.digest)
        let changed = [local.unite(stale), stale.unite(local)]
        expectTrue(changed == [false, true] && stale.hosts.listed == ["https://b"])
        stale.hosts.add(["https://a"])
        _ = local.unite(stale)
        expectTrue(local == stale && local.hosts.listed == ["https://a", "https://b"])
        #expect(throws: KeyRefusal.unknownHost("https://c")) { try local.hosts.remove("https://c") }
    }

    @Test func fullListsConverge() {
        var (first, second) = (CredentialHosts(), CredentialHosts())
        first.add((0..<600).map { "https://\(2 * $0)" })
        second.add((0..<600).map { "https://\(2 * $0 + 1)" })
        let before = first
        first.unite(second)
        second.unite(before)
        expectTrue(first == second && first.isPlausible)
    }
}
