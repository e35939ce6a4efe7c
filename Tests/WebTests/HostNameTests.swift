import TestSupport
import Testing

@testable import Web

/// Tests parsing and comparing host names and origins, and recognising loopback addresses.
@Suite(.tags(.sockets)) struct HostNameTests {
    @Test(arguments: [
        "localhost", "LocalHost", "localhost.", "node.localhost", "127.0.0.1", "127.8.9.10", "127.1",
        "127.0.0.1.",
        "0x7f000001", "::1", "[::1]", "[0:0:0:0:0:0:0:1]", "[::ffff:127.0.0.1]",
    ])
    func loopbackHasManyNames(name: String) throws {
        #expect(try unwrap(HostName(name)).isLoopback)
    }

    @Test(arguments: [
        "vm1", "evil.example", "localhost.evil.example", "127.0.0.1.evil.example", "127.evil.example",
        "notlocalhost", "0.0.0.0", "128.0.0.1", "192.168.1.5", "::", "fe80::1", "[::2]",
    ])
    func otherHostsAreNotLoopback(name: String) throws {
        try expectEqual(unwrap(HostName(name)).isLoopback, false)
    }

    @Test(arguments: [
        "", ".", "a..b", ".a", "a b", "a:80", "[::1]:80", "[vm1]", "[::1", "a/b", "a@b", "*", "ä", "http://a",
        "%61",
    ])
    func invalidHostsAreRejected(text: String) { expectEqual(HostName(text), nil) }

    @Test func spellingsOfOneHostAreEqual() {
        expectEqual(HostName("Arbutus.Example.ORG."), HostName("arbutus.example.org"))
        expectEqual(HostName("[FE80::0:1]"), HostName("fe80::1"))
        #expect(HostName("vm1") != HostName("vm2"))
    }

    @Test func authoritiesHaveAPortOrNone() {
        expectEqual(Authority("vm1:8480")?.port, 8480)
        expectEqual(Authority("vm1")?.port, nil)
        expectEqual(Authority("vm1:")?.port, nil)
        expectEqual(Authority("[::1]:8480")?.port, 8480)
        expectEqual(Authority("[::1]:8480")?.name, "[::1]")
        for wrong in [
            "", ":80", "vm1:0", "vm1:65536", "vm1:x", "vm1:+80", "::1:80", "[::1]80", "a@vm1:80", "vm1:80/",
        ] {
            #expect(Authority(wrong) == nil, "\(wrong)")
        }
    }

    @Test func originsAreEqualWithTheUsualPort() {
        expectEqual(PageOrigin("https://maps.example"), PageOrigin("HTTPS://Maps.Example:443"))
        #expect(PageOrigin("http://maps.example") != PageOrigin("https://maps.example"))
        for wrong in [
            "null", "", "maps.example", "file://", "https://", "https://a/b", "ftp://a",
            "https://a, https://b",
        ] {
            expectEqual(PageOrigin(wrong), nil, "\(wrong)")
        }
    }
}
