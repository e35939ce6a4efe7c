import Foundation
import TestSupport
import Testing

@testable import HTTP

/// Tests the check that keeps URLs supplied by a server from reaching this machine or a private network.
@Suite(.tags(.sockets), .timeLimit(.minutes(1))) struct PublicAddressTests {
    @Test(arguments: [
        "127.0.0.1", "127.1", "0x7f000001", "10.1.2.3", "172.31.0.1", "192.168.1.5", "169.254.1.1",
        "100.64.0.1", "0.0.0.0", "224.0.0.1", "255.255.255.255", "[::1]", "[::]", "[fe80::1]", "[fd00::1]",
        "[::ffff:10.0.0.1]", "[64:ff9b::a00:1]", "[2002:7f00:1::]", "localhost", "web.localhost.",
    ])
    func privateAndSpecialHostsAreRejected(_ host: String) {
        #expect(!PublicAddress.mayBePublic(host))
    }

    @Test(arguments: [
        "1.1.1.1", "172.32.0.1", "192.167.1.1", "100.128.0.1", "[2606:4700::1111]", "[64:ff9b::101:101]",
        "files.example.org",
    ])
    func otherHostsAreAccepted(_ host: String) {
        #expect(PublicAddress.mayBePublic(host))
    }

    /// This check runs after name resolution, on the IP address of the connection.
    @Test func aSocketAddressIsJudgedByItsBytes() throws {
        func isPublic(_ host: String, _ family: Int32) throws -> Bool {
            var found: UnsafeMutablePointer<addrinfo>?
            var hints = addrinfo()
            hints.ai_flags = AI_NUMERICHOST
            try #require(getaddrinfo(host, "443", &hints, &found) == 0)
            let info = try unwrap(found)
            defer { freeaddrinfo(info) }
            expectEqual(info.pointee.ai_family, family)
            return PublicAddress.isPublic(
                socketAddress: UnsafeRawBufferPointer(
                    start: info.pointee.ai_addr, count: Int(info.pointee.ai_addrlen)))
        }
        #expect(try isPublic("8.8.8.8", AF_INET))
        #expect(try isPublic("2606:4700::1111", AF_INET6))
        #expect(try !isPublic("127.0.0.1", AF_INET))
        #expect(try !isPublic("::1", AF_INET6))
    }

    @Test func aRequestForPublicServersDoesNotReachThisMachine() async throws {
        let server = try MockServer { _ in .init(status: 200) }
        var request = HTTPRequest(server.address)
        request.usesProxy = false
        try await expectEqual(HTTPClient().send(request).status, 200)
        request.isForPublicServers = true
        await #expect(throws: HTTPError(.badAddress, "its address is not a public IP address")) {
            _ = try await HTTPClient().send(request)
        }
        expectEqual(server.requests.count, 1)
    }
}
