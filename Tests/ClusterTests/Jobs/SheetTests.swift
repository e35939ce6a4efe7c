import TestSupport
import Testing

@testable import Cluster

/// Tests sheets, the child jobs that a large mosaic is cut into. Only its header links a sheet to the parent
/// job.
struct SheetTests {
    private let term = Term(counter: 1, node: node(1), start: 1)
    private let parentJob = JobID(high: 5, low: 0x10000)

    private func header(_ id: JobID, origin: ChildOrigin? = nil, isLive: Bool = false) -> JobHeader {
        JobHeader(
            id: id, title: "t", request: digest(1), termState: TermState(term: term),
            state: RunState(
                run: .first, outcome: isLive ? .running : .complete(outputs: digest(5)), author: term),
            outputReplicas: isLive ? [] : [node(1)], origin: origin)
    }

    private func origin(_ number: Int) -> ChildOrigin {
        ChildOrigin(parent: parentJob, number: number, key: .sheet(digest(UInt64(number))), run: .first)
    }

    @Test func deletingAJobSparesUnrelatedJobsWithConsecutiveIDs() {
        var table = JobTable()
        let (next, sheet) = (JobID(high: 5, low: 0x10001), JobID(high: 9, low: 9))
        for header in [header(parentJob), header(next), header(sheet, origin: origin(1))] {
            _ = table.update(header, now: at(0))
        }
        _ = table.delete(parentJob, now: at(1))
        expectEqual(table.all.filter { !$0.isDeleted }.map(\.id), [next])
    }

    @Test func mergingRestoresFieldsThatAnOlderReleaseDidNotStore() {
        var full = header(JobID(high: 5, low: 0x10001), origin: origin(1))
        full.termState.sheets = SheetTally(ended: 1, count: 2)
        let guessed = ChildOrigin(parent: parentJob, number: 1, key: .sheet(Digest(0, 0, 0, 0)), run: .first)
        for relayed in [header(full.id), header(full.id, origin: guessed)] {
            #expect(relayed.comparisonHash != full.comparisonHash)
            expectTrue(relayed.merged(with: full) == full && full.merged(with: relayed) == full)
        }
    }

    @Test func onlyTheStartANewCoordinatorAndTheEndOfASheetAreMilestones() {
        let running = header(JobID(high: 9, low: 9), origin: origin(1), isLive: true)
        var takenOver = running
        takenOver.termState = TermState(term: Term(counter: 2, node: node(2), start: 1))
        var relay = HeaderRelay()
        let found = [running, running, takenOver, takenOver, header(running.id)].map { relay.isMilestone($0) }
        expectEqual(found, [true, false, true, false, true])
    }

    @Test func aSheetExpiresWithItsParentJob() {
        var table = JobTable()
        let sheet = JobID(high: 9, low: 9)
        _ = table.update(header(parentJob), finishedFor: .seconds(86_400), now: at(0))
        _ = table.update(header(sheet, origin: origin(1)), finishedFor: .seconds(100 * 86_400), now: at(0))
        table.keepEnded(for: .seconds(50 * 86_400), now: at(0))
        for second in [600.0, 660, 720] { _ = table.advance(now: at(second)) }
        expectEqual(table.children(of: parentJob).map(\.id), [sheet])
    }
}
