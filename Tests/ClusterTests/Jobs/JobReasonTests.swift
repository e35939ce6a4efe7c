import TestSupport
import Testing

@testable import Cluster

/// Tests `JobReason`, the message and machine-readable code that say why a job waits or has failed.
struct JobReasonTests {
    /// An older release stored a header with the messages but without their codes.
    @Test func codesOutliveANodeThatDropsThem() {
        let term = Term(counter: 1, node: node(1), start: 1)
        var full = JobHeader(id: job(1), title: "", request: Digest(1, 2, 3, 4), term: term)
        full.termState.reason = JobReason("waiting", code: .waitingForNodes, nodes: [node(2)])
        full.note = JobReason("1 of 2 tasks failed", code: .tasksFailed, tally: .init(1, of: 2))
        var bare = full
        (bare.termState.reason, bare.note) = (
            JobReason(full.termState.reason.text), JobReason(full.note.text)
        )
        expectTrue(bare.merged(with: full) == full && full.merged(with: bare) == full)
    }

    @Test func aProgressMessageIsNotAnObstacle() {
        expectTrue(
            !JobReason("found 1 of 9 scenes", code: .findingScenes).blocksWork && !JobReason.none.blocksWork)
        #expect(JobReason("found 1 of 9 scenes").blocksWork)
    }
}
