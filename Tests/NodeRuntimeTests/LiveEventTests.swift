import Foundation
import TestSupport
import Testing

@testable import NodeState

/// Tests the JSON encoding of live job events, which nodes of different versions exchange.
struct LiveEventTests {
    private func read(_ text: String) throws -> LiveEvent {
        try JSONDecoder().decode(LiveEvent.self, from: Data(text.utf8))
    }

    @Test func anEventIsReadAsItWasWritten() throws {
        let update = TaskUpdate(task: 3, state: "failed", reason: "cannot read \"a/b.tif\"\n")
        let event = LiveEvent(id: LiveEventID(term: 2, number: 7), time: 1.25, what: .task(update))
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let text = String(decoding: try encoder.encode(event), as: UTF8.self)
        // Nodes of the first version forward `data` as a string, so it has to stay one.
        expectEqual(
            text,
            #"{"data":"{\"reason\":\"cannot read \\\"a/b.tif\\\"\\n\","#
                + #"\"state\":\"failed\",\"task\":3}","#
                + #""id":{"number":7,"term":2},"name":"task","time":1.25}"#)
        try expectEqual(read(text), event)
    }

    @Test func anUnknownEventFromANewerVersionIsDecoded() throws {
        let event = try read(#"{"data":"{\"x\":1}","id":{"number":7,"term":2},"name":"moon","time":2}"#)
        expectEqual(event.what, .other(name: "moon"))
    }
}
