import Testing

@testable import Cluster

/// Sheets belong to their whole by what their headers say, and by nothing else.
@Suite struct SheetTests {
    private let term = Term(counter: 1, node: node(1), start: 1)
    private let whole = JobID(high: 5, low: 0x10000)

    private func header(_ id: JobID, sheet: SheetOrigin? = nil, isLive: Bool = false) -> JobHeader {
        JobHeader(
            id: id, title: "t", request: digest(1), reign: Reign(term: term),
            state: RunState(
                run: .first, manifest: isLive ? .running : .complete(outputs: digest(5)), author: term),
            outputHolders: isLive ? [] : [node(1)], sheet: sheet)
    }

    private func origin(_ number: Int) -> SheetOrigin {
        SheetOrigin(whole: whole, number: number, key: digest(UInt64(number)), run: .first)
    }

    private func view(hasLegacyNode: Bool) -> PeerView {
        var other = Peer(id: node(2), start: 1, fingerprint: digest(2))
        other.isLegacy = hasLegacyNode
        return PeerView(me: node(1), peers: [Peer(id: node(1), start: 1, fingerprint: digest(2)), other])
    }

    @Test func deletingAJobLeavesThoseWhoseIdsCountUp() {
        var book = JobTable()
        let (next, sheet) = (JobID(high: 5, low: 0x10001), JobID(high: 9, low: 9))
        for header in [header(whole), header(next), header(sheet, sheet: origin(1))] {
            _ = book.update(header, now: at(0))
        }
        _ = book.delete(whole, now: at(1))
        #expect(book.all.filter { !$0.isDeleted }.map(\.id) == [next])
    }

    @Test func whatAnOlderNodeLeavesOutComesBack() {
        var full = header(JobID(high: 5, low: 0x10001), sheet: origin(1))
        full.reign.sheets = SheetTally(ended: 1, count: 2)
        let guessed = SheetOrigin(legacy: full.id, title: "Graz, July, sheet 0, 0")
        #expect(guessed == SheetOrigin(whole: whole, number: 1, key: nil, run: .first))
        #expect(SheetOrigin(legacy: full.id, title: "plot 1, 2") == nil)
        for relayed in [header(full.id), header(full.id, sheet: guessed)] {
            #expect(relayed.word != full.word)
            #expect(relayed.merged(with: full) == full && full.merged(with: relayed) == full)
        }
    }

    @Test func aSheetIsAsOldAsItsWhole() {
        var book = JobTable()
        let sheet = JobID(high: 9, low: 9)
        _ = book.update(header(whole), finishedFor: .seconds(86_400), now: at(0))
        _ = book.update(header(sheet, sheet: origin(1)), finishedFor: .seconds(100 * 86_400), now: at(0))
        book.keepEnded(for: .seconds(50 * 86_400), now: at(0))
        for second in [600.0, 660, 720] { _ = book.advance(now: at(second)) }
        #expect(book.sheets(of: whole).map(\.id) == [sheet])
    }

    /// Beside an older node a sheet gets the id by which that one finds it, unless a user's job has it.
    @Test(arguments: [true, false]) func sheetsTakeIdsThatAreFree(hasLegacyNode: Bool) {
        var book = JobTable()
        _ = book.update(header(JobID(high: 5, low: 0x10001)), now: at(0))
        var dealer = SheetDealer()
        let sheets = (1...5).map { PlannedSheet(number: $0, key: digest(UInt64($0))) }
        let plan = JobPlan(digest: digest(1), fingerprint: digest(2), tasks: [], sheets: sheets)
        let (running, view) = (header(whole, isLive: true), view(hasLegacyNode: hasLegacyNode))
        let orders = dealer.look(at: plan, of: running, book, view, now: at(0)).orders
        #expect(orders.map(\.sheet.number) == [1, 2], "one for each node")
        #expect(orders.map { $0.id.high == 5 } == [false, hasLegacyNode])
        #expect(dealer.look(at: plan, of: running, book, view, now: at(1)).orders.isEmpty)
        let again = dealer.look(at: plan, of: running, book, view, now: at(5)).orders
        #expect(again.map(\.id) == orders.map(\.id))
        #expect(zip(again, orders).allSatisfy { $0.node != $1.node })
    }
}
