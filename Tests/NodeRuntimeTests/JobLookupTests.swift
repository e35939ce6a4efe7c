import Cluster
import Requests
import TestSupport
import Testing

@testable import NodeRuntime
@testable import NodeState

/// Tests that a node can be asked about a job before gossip has brought it there.
@Suite(.tags(.sockets)) struct JobLookupTests {
    @Test(.timeLimit(.minutes(3))) func aNodeWaitsForAJobThatAPeerAccepts() async throws {
        let group = try NodeGroup()
        let (id, hour) = (JobID.new(), Duration.seconds(3600))
        let a = try await group.start("a")
        #expect(await a.job(id, waitingUpTo: hour) == nil, "a node without peers answers at once")
        let b = try await group.start("b")
        try await group.waitForMembers()
        #expect(await b.job(id, waitingUpTo: .milliseconds(100)) == nil)

        async let found = b.job(id, waitingUpTo: hour)
        var request = MosaicRequest()
        request.scenes = [try TestScene.write("\(group.folder)/scene", columns: 64, rows: 64)]
        request.indices = ["ndvi"]
        _ = try await a.submit(request, id: id)
        #expect(await found?.id == id)
        #expect(await b.job(id, waitingUpTo: hour, forEnd: true)?.state == .complete)
        await group.stop()
    }
}
