import TestSupport
import Testing

@testable import Cluster

/// Tests the list of jobs whose results a job reads.
struct JobInputTests {
    private let input = JobID(high: 1, low: 1)

    private func header(_ id: JobID, _ outcome: RunOutcome, inputs: [JobID] = []) -> JobHeader {
        let term = Term(counter: 1, node: node(1), start: 1)
        var header = JobHeader(
            id: id, title: "t", request: digest(1), termState: TermState(term: term),
            state: RunState(run: .first, outcome: outcome, author: term), outputReplicas: [])
        header.inputs = inputs
        return header
    }

    @Test func anInputExpiresOnlyAfterItsReaderHasEnded() {
        var table = JobTable()
        let reader = JobID(high: 2, low: 2)
        _ = table.update(header(input, .complete(outputs: digest(5))), finishedFor: .seconds(9e6), now: at(0))
        _ = table.update(header(reader, .running, inputs: [input]), now: at(0))
        table.keepEnded(for: .seconds(86_400), now: at(0))
        for minute in 1...30 { _ = table.advance(now: at(60 * Double(minute))) }
        expectEqual(table[input]?.isDeleted, false)
        _ = table.update(header(reader, .cancelled, inputs: [input]), now: at(1800))
        for minute in 31...60 { _ = table.advance(now: at(60 * Double(minute))) }
        expectEqual(table[input]?.isDeleted, true)
    }

    @Test func mergingRestoresTheListThatAnOlderReleaseDrops() {
        let full = header(JobID(high: 2, low: 2), .running, inputs: [input])
        let relayed = header(full.id, .running)
        #expect(relayed.comparisonHash != full.comparisonHash)
        expectTrue(relayed.merged(with: full) == full && full.merged(with: relayed) == full)
    }
}
