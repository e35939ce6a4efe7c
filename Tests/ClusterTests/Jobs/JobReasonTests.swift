import Testing

@testable import Cluster

@Suite struct JobReasonTests {
    /// An older node hands a header on with the texts alone.
    @Test func codesOutliveANodeThatDropsThem() {
        let term = Term(counter: 1, node: node(1), start: 1)
        var full = JobHeader(id: job(1), title: "", request: Digest(1, 2, 3, 4), term: term)
        full.reign.reason = JobReason("waiting", code: .waitingForNodes, nodes: [node(2)])
        full.note = JobReason("1 of 2 tasks failed", code: .tasksFailed, tally: .init(1, of: 2))
        var bare = full
        (bare.reign.reason, bare.note) = (JobReason(full.reign.reason.text), JobReason(full.note.text))
        #expect(bare.merged(with: full) == full && full.merged(with: bare) == full)
    }

    @Test func progressHindersNothing() {
        #expect(!JobReason("found 1 of 9 scenes", code: .findingScenes).hinders && !JobReason.none.hinders)
        #expect(JobReason("found 1 of 9 scenes").hinders)
    }
}
