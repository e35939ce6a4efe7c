import Foundation
import NIOCore
import NIOPosix
import TestSupport
import Testing

@testable import Transport

/// Tests finding the Unix user who owns the other end of a loopback socket.
@Suite(.tags(.sockets)) struct SocketOwnerTests {
    private let group = MultiThreadedEventLoopGroup.singleton

    @Test func aConnectionHasAnOwnerUntilItIsClosed() async throws {
        let server = try await ServerBootstrap(group: group).bind(host: "127.0.0.1", port: 0).get()
        let there = try unwrap(server.localAddress)
        let client = try await ClientBootstrap(group: group).connect(to: there).get()
        let here = try unwrap(client.localAddress)
        expectEqual(SocketOwner.ofListener(there), geteuid())
        expectEqual(SocketOwner.ofConnection(from: here, to: there), geteuid())
        // The kernel lists a closed socket as owned by root, which must not count.
        try await client.close()
        expectEqual(SocketOwner.ofConnection(from: here, to: there), nil)
        try await server.close()
        expectEqual(SocketOwner.ofListener(there), nil)
        expectTrue(!SocketOwner.isOwnOrRoot(nil) && !SocketOwner.isOwnOrRoot(geteuid() + 1))
    }

    @Test func aDatagramIsAttributedToItsSender() async throws {
        let socket = try await DatagramBootstrap(group: group).bind(host: "127.0.0.1", port: 0).get()
        let address = try unwrap(socket.localAddress)
        expectEqual(SocketOwner.ofSender(address), geteuid())
        expectEqual(
            SocketOwner.ofSender(try SocketAddress(ipAddress: "127.0.0.2", port: address.port ?? 0)), nil)
        try await socket.close()
    }
}
