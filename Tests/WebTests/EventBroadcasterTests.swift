import Foundation
import Hummingbird
import TestSupport
import Testing
import Threads

@testable import Web

/// Tests broadcasting events to few clients, and batching them for many.
@Suite(.tags(.sockets)) struct EventBroadcasterTests {
    /// Collects a client's writes until one ends with `last`.
    private func received(_ client: EventClient, until last: String) async -> [String] {
        var texts: [String] = []
        for await bytes in client.stream {
            texts.append(String(buffer: bytes))
            if texts.last?.hasSuffix(last) == true { break }
        }
        return texts
    }

    @Test func fewClientsGetEachEventAtOnce() async {
        let broadcaster = EventBroadcaster(clock: .system)
        let client = broadcaster.join(ByteBuffer(string: "begin;"))
        for text in ["a;", "b;", "c;"] { broadcaster.publish(ByteBuffer(string: text)) }
        await expectEqual(received(client, until: "c;"), ["begin;", "a;", "b;", "c;"])
    }

    @Test(.timeLimit(.minutes(1))) func manyClientsGetBatchesInOrder() async {
        let broadcaster = EventBroadcaster(clock: .system)
        let clients = (0..<EventBroadcaster.batchingThreshold).map { _ in broadcaster.join(nil) }
        for text in ["a;", "b;", "c;"] { broadcaster.publish(ByteBuffer(string: text)) }
        await expectEqual(received(clients[7], until: "c;"), ["a;b;c;"])
        broadcaster.publish(ByteBuffer(string: "d;"))
        // A late client starts from the current state, and must not get earlier events.
        let late = broadcaster.join(ByteBuffer(string: "begin;"))
        broadcaster.publish(ByteBuffer(string: "e;"))
        broadcaster.finish()
        await expectEqual(received(late, until: "e;"), ["begin;", "e;"])
        await expectEqual(received(clients[8], until: "e;"), ["a;b;c;", "d;", "e;"])
    }
}
