import TestSupport
import Testing

@testable import Cluster

/// Tests the ids of child jobs, and how the coordinator of their parent places them.
struct ChildJobTests {
    private let term = Term(counter: 1, node: node(1), start: 1)
    private let parentID = JobID(high: 5, low: 6)
    private let twoNodes = PeerView(
        me: node(1), peers: [1, 2].map { Peer(id: node($0), start: 1, fingerprint: engine) })

    private func parent(run: UInt32 = 1, _ outcome: RunOutcome = .running) -> JobHeader {
        JobHeader(
            id: parentID, title: "t", request: digest(1), termState: TermState(term: term),
            state: RunState(run: RunID(run), outcome: outcome, author: term))
    }

    /// Returns a complete child whose files are on node 1.
    private func child(_ key: ChildKey, number: Int = 1, run: UInt32 = 1) -> JobHeader {
        let origin = ChildOrigin(parent: parentID, number: number, key: key, run: RunID(run))
        return JobHeader(
            id: origin.id(attempt: 0), title: "t", request: digest(1), termState: TermState(term: term),
            state: RunState(run: .first, outcome: .complete(outputs: digest(5)), author: term),
            outputReplicas: [node(1)], origin: origin)
    }

    private func table(_ headers: [JobHeader]) -> JobTable {
        var table = JobTable()
        for header in headers { _ = table.update(header, now: at(0)) }
        return table
    }

    private func plan(sheets count: Int) -> JobPlan {
        let sheets = (1...count).map { PlannedSheet(number: $0, key: digest(UInt64($0))) }
        return JobPlan(digest: digest(1), fingerprint: engine, tasks: [], sheets: sheets)
    }

    /// A plan of four tasks in two partitions.
    private var partitionedPlan: JobPlan {
        var plan = testPlan(4)
        plan.partitions = [TaskSet(0, 2), TaskSet(2, 4)].map { PlannedPartition(tasks: $0, bytes: 100) }
        return plan
    }

    private func key(ofPartition number: Int, missing: TaskSet = TaskSet()) -> PartitionKey {
        PartitionKey(plan: partitionedPlan.digest, number: number, count: 2, missing: missing)
    }

    private func review(
        _ assigner: inout ChildAssigner, _ jobs: [JobHeader] = [], givenUp: TaskSet = TaskSet(),
        at seconds: Double
    ) -> [(order: JobMessage.Order, home: NodeID)] {
        var deaths = PhaseDeaths()
        assigner.update(from: table(jobs), of: parent(), givenUp: givenUp, twoNodes)
        return assigner.assign(
            of: parent(), table(jobs), PlanResults(of: assigner.plan, known: nil), givenUp: givenUp,
            deaths: &deaths, twoNodes, now: at(seconds))
    }

    /// The expected values come from the code of release 0.6.0.
    @Test func idsAndHashesAreThoseOfThePreviousRelease() {
        let sheet = ChildOrigin(parent: parentID, number: 2, key: .sheet(Digest(1, 2, 3, 4)), run: RunID(3))
        expectEqual("\(sheet.id(attempt: 0))", "95b735bd5374619faa9fb85211bf6cf9")
        expectEqual("\(sheet.id(attempt: 1))", "325c349c221a5429680774993f57f196")
        expectEqual(sheet.comparisonHash, 0xeb5f_2385_da60_0b24)
        let legacy = ChildOrigin(parent: parentID, number: 2, key: .sheet(Digest(0, 0, 0, 0)), run: .first)
        expectEqual(legacy.comparisonHash, 0xc8e4_bed6_2930_a7b2)
        for (missing, id) in [
            (TaskSet(), "3b4eabb788f5d3ae0015604baec1acc7"),
            (TaskSet(3, 5), "3b4eabb788f5d3aea2b7e6b6976b88c1"),
        ] {
            let key = PartitionKey(plan: Digest(1, 2, 3, 4), number: 2, count: 12, missing: missing)
            let partition = ChildOrigin(parent: parentID, number: 2, key: .partition(key), run: RunID(3))
            expectEqual("\(partition.partitionID(outputs: Digest(7, 8, 9, 10)))", id)
            expectEqual(partition.comparisonHash, 0x8374_a8c2_b36a_e001)
        }
    }

    @Test func aPartitionIsNoVariantOfTheSheetWithItsNumber() {
        let sheet = child(.sheet(digest(1)))
        let partition = child(.partition(key(ofPartition: 1)))
        let table = table([parent(), sheet, partition])
        expectEqual(table.children(.sheet, of: parentID), [sheet])
        expectEqual(table.children(.partition, of: parentID), [partition])
        expectEqual(table.variants(of: sheet), [sheet])
    }

    @Test func aSheetThatIsNotBegunGoesToAnotherNodeUnderTheSameID() {
        let plan = plan(sheets: 5)
        var assigner = ChildAssigner(.sheet, of: plan)
        let first = ChildOrigin(parent: parentID, number: 1, key: .sheet(digest(1)), run: .first)
        // Another job has the first choice of an id.
        let other = JobHeader(id: first.id(attempt: 0), title: "t", request: digest(2), term: term)
        let orders = review(&assigner, [other], at: 0)
        expectEqual(
            orders.map(\.order),
            [
                .takeSheet(first.id(attempt: 1), plan.sheets[0], plan: plan.digest),
                .takeSheet(child(.sheet(digest(2)), number: 2).id, plan.sheets[1], plan: plan.digest),
            ])
        #expect(review(&assigner, [other], at: 4).isEmpty)
        let again = review(&assigner, [other], at: 5)
        expectEqual(again.map(\.order), orders.map(\.order))
        expectEqual(again.map(\.home), orders.reversed().map(\.home))
    }

    @Test func aPartitionWaitsForItsTasksAndIsOrderedUntilItsFilesAppear() {
        var assigner = ChildAssigner(.partition, of: partitionedPlan)
        #expect(review(&assigner, givenUp: TaskSet(0, 1), at: 0).isEmpty)
        let givenUp = TaskSet(0, 2)
        let order = PartitionOrder(
            plan: partitionedPlan.digest, number: 1, count: 2, missing: givenUp, sources: [:],
            replica: node(2))
        expectEqual(review(&assigner, givenUp: givenUp, at: 1).map(\.order), [.assemble(order)])
        #expect(review(&assigner, givenUp: givenUp, at: 2).isEmpty)
        expectEqual(review(&assigner, givenUp: givenUp, at: 3).map(\.home), [node(1)])
        // The home node has not confirmed for ten seconds.
        expectEqual(review(&assigner, givenUp: givenUp, at: 11).map(\.home), [node(2)])
        let first = child(.partition(order.key))
        #expect(review(&assigner, [first], givenUp: givenUp, at: 14).isEmpty)
        expectTrue(assigner.finished == nil && assigner.missing == givenUp)
        let second = child(.partition(key(ofPartition: 2)), number: 2)
        #expect(review(&assigner, [first, second], givenUp: givenUp, at: 15).isEmpty)
        expectTrue(assigner.finished == [first, second] && assigner.assembledTasks == TaskSet(2, 4))
    }

    @Test func filesOfAnEarlierRunStayUntilTheJobIsComplete() {
        let earlier = [child(.sheet(digest(9))), child(.partition(key(ofPartition: 1)))]
        let table = table(earlier + [child(.sheet(digest(1)), run: 2)])
        var assigner = ChildAssigner(.sheet, of: plan(sheets: 1))
        assigner.update(from: table, of: parent(run: 2), givenUp: TaskSet(), twoNodes)
        expectEqual(assigner.obsoleteJobs(of: parent(run: 2), hasPublished: false, table), [])
        let partial = parent(run: 2, .partial(done: 1, outputs: digest(6)))
        expectEqual(assigner.obsoleteJobs(of: partial, hasPublished: true, table), [])
        let complete = parent(run: 2, .complete(outputs: digest(6)))
        expectEqual(
            assigner.obsoleteJobs(of: complete, hasPublished: true, table), earlier.map(\.id).sorted())
    }
}
