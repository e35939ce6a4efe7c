import Testing

@testable import Cluster

@Suite struct CredentialHostsTests {
    @Test func aRemovedHostReturnsOnlyWhenItIsNamedAgain() throws {
        var here = KeyTable(first: KeyID(bits: 1), secret: [1])
        here.hosts.add(["https://a", "https://b"])
        var away = here
        try here.hosts.remove("https://a")
        #expect(here.digest != away.digest)
        let changed = [here.unite(away), away.unite(here)]
        #expect(changed == [false, true] && away.hosts.listed == ["https://b"])
        away.hosts.add(["https://a"])
        _ = here.unite(away)
        #expect(here == away && here.hosts.listed == ["https://a", "https://b"])
        #expect(throws: KeyRefusal.unknownHost("https://c")) { try here.hosts.remove("https://c") }
    }

    @Test func fullListsConverge() {
        var (first, second) = (CredentialHosts(), CredentialHosts())
        first.add((0..<600).map { "https://\(2 * $0)" })
        second.add((0..<600).map { "https://\(2 * $0 + 1)" })
        let before = first
        first.unite(second)
        second.unite(before)
        #expect(first == second && first.isPlausible)
    }
}
