import HummingbirdCore
import Logging
import NIOCore
import NIOEmbedded
import TestSupport
import Testing

@testable import Web

/// Tests that an accepted connection is either served once or closed.
@Suite(.tags(.sockets)) struct WebConnectionsTests {
    private func arrival(at channel: NIOAsyncTestingChannel) async throws -> WebConnections.PendingConnection
    {
        let connections = WebConnections(http: .init(responder: { _, _, _ in }))
        return try await channel.testingEventLoop.executeInContext {
            connections.setup(channel: channel, logger: Logger(label: "test"))
        }.get()
    }

    @Test func aConnectionThatNobodyTakesIsClosed() async throws {
        let channel = NIOAsyncTestingChannel()
        _ = try await arrival(at: channel)
        try await channel.closeFuture.get()
        #expect(!channel.isActive)
    }

    @Test func aConnectionIsServedOnce() async throws {
        let channel = NIOAsyncTestingChannel()
        let arrival = try await arrival(at: channel)
        let connection = try unwrap(arrival.take())
        #expect(arrival.take() == nil)
        try await connection.executeThenClose { _, _ in }
    }
}
