import API
import TestSupport
import Testing

@testable import Client

/// Tests the client's parsing of node URLs, file names, server-sent events and job states.
struct NodeURLTests {
    @Test func addressesAreCompleted() throws {
        try expectEqual(NodeURL("http://vm1:8480").text, "http://vm1:8480")
        try expectEqual(NodeURL("vm1:9000").text, "http://vm1:9000")
        try expectEqual(NodeURL("vm1").text, "http://vm1:8480")
        try expectEqual(NodeURL("http://vm1").text, "http://vm1")
        try expectEqual(NodeURL("https://c.example.org/arbutus/").text, "https://c.example.org/arbutus")
        try expectEqual(NodeURL("[::1]:8480").text, "http://[::1]:8480")
    }

    @Test(arguments: ["", "ftp://vm1", "http://", "http://vm1:0", "http://a b", "http://vm1?x=1", "u@vm1"])
    func invalidURLsAreRejected(_ text: String) {
        #expect(throws: ClientError.badAddress(text)) { try NodeURL(text) }
    }

    @Test func namesFromTheNetworkStayInTheFolder() {
        for name in ["ndvi.tif", "ndvi.png.aux.xml", "a_b-1.json"] { #expect(JobFetch.isSafeFileName(name)) }
        for name in ["", ".hidden", "../x", "a/b", "a b", "a\u{1B}b", String(repeating: "x", count: 256)] {
            #expect(!JobFetch.isSafeFileName(name), "\(name)")
        }
    }

    @Test func eventsComeInPieces() {
        var reader = ServerSentEvents()
        let none = reader.parse("retry: 1000\n\nid: 1.2\nevent: sta".utf8)
        #expect(none.isEmpty)
        expectEqual(reader.lastID, "1.2")
        let events = reader.parse("te\r\ndata: {\"a\":1}\ndata: x\n\n: heartbeat\n\ndata:y\n\n".utf8)
        expectEqual(
            events,
            [
                ServerSentEvents.Event(name: "state", data: "{\"a\":1}\nx"),
                ServerSentEvents.Event(name: "message", data: "y"),
            ])
        expectEqual(reader.lastID, "1.2")
    }

    @Test func aStateEventMovesTheReport() {
        var report = JobReport(
            jobID: "", status: "running", title: "", state: "running", phase: "planning", run: 1,
            coordinator: "a", keepers: [], holders: [])
        let isAccepted = report.applyStateEvent("{}")
        #expect(!isAccepted)
        let json =
            "{\"state\":\"running\",\"phase\":\"running\",\"note\":\"\",\"run\":2,\"coordinator\":\"b\","
            + "\"count\":8,\"done\":2,\"secondsLeft\":[3,9]}"
        let isTaken = report.applyStateEvent(json)
        #expect(isTaken)
        expectTrue(report.tasksPercent == 25 && report.run == 2 && report.coordinator == "b")
        expectTrue(report.message == nil && report.ending == nil)
    }

    @Test func endings() {
        func ending(_ state: String, _ phase: String) -> JobReport.Ending? {
            JobReport(
                jobID: "", status: "", title: "", state: state, phase: phase, run: 1, coordinator: "",
                keepers: [], holders: []
            ).ending
        }
        expectEqual(ending("running", "planning"), nil)
        expectEqual(ending("complete", "ended"), .done)
        expectEqual(ending("partial", "ended"), .partial)
        expectEqual(ending("partial", "running"), nil)
        expectEqual(ending("cancelled", "ended"), .failed)
        expectEqual(ending("failed", "ended"), .failed)
    }
}
