import Foundation
import TestSupport
import Testing

@testable import Threads

private let mib = 1 << 20

/// Tests how memory reservations are granted, delayed or refused under a process-wide limit.
struct MemoryBudgetTests {
    /// Returns the decisions of a ledger with 100 MiB available. Accounts are given in MiB and numbered from
    /// 0.
    private func verdicts(
        _ accounts: [(WorkKind, holds: Int, wants: Int)], suspended: Int? = nil, base: Int = 80
    ) -> [MemoryLedger.Verdict] {
        var ledger = MemoryLedger(limit: 212 * mib)
        ledger.updateBase(resident: base * mib)
        for (number, (kind, holds, wants)) in accounts.enumerated() {
            ledger.accounts[number] = .init(kind: kind, bytes: holds * mib, isSuspended: number == suspended)
            if wants > 0 {
                ledger.requests.append(.init(ticket: number, account: number, bytes: wants * mib))
            }
        }
        return ledger.requests.map { ledger.verdict(on: $0, hasReclaimed: true) }
    }

    @Test func aSmallRequestOvertakesOnlyRequestsBlockedByLongWork() {
        expectEqual(verdicts([(.task, 40, 0), (.preparation, 0, 90), (.task, 0, 30)]), [.wait, .wait])
        expectEqual(verdicts([(.assembly, 40, 0), (.preparation, 0, 90), (.task, 0, 30)]), [.wait, .grant])
    }

    @Test func aDeadlockRestartsTheYoungerWork() {
        expectEqual(
            verdicts([(.preparation, 40, 50), (.preparation, 40, 50)]), [.wait, .refuse(.contended)])
        expectEqual(verdicts([(.preparation, 40, 10), (.preparation, 40, 50)]), [.grant, .wait])
    }

    @Test func nothingWaitsForMemoryThatWillNeverBeReturned() {
        expectEqual(verdicts([(.task, 90, 0), (.task, 0, 90)], suspended: 0), [.grant])
        expectEqual(verdicts([(.task, 0, 90)], base: 180), [.grant])
        expectEqual(verdicts([(.preparation, 0, 90)], base: 180), [.refuse(.crowded)])
        expectEqual(verdicts([(.preparation, 50, 90)]), [.refuse(.tooLarge)])
    }

    @Test func aRefusalHasTheNumbersAndCannotBeSwallowed() {
        let budget = MemoryBudget { 80 * mib }
        budget.setLimit(256_000_000)
        let error = #expect(throws: MemoryShortage.self) {
            try MemoryAccount.run(.preparation, in: budget) {
                try? MemoryAccount.reserve(400_000_000, for: "a model")
            }
        }
        expectEqual(
            error?.description,
            "a model needs about 551 MB of memory, and the limit is 256 MB; raise `memory`")
        expectEqual(budget.reserved, 0)
    }

    @Test(arguments: [(code: 100, other: 80, fits: true), (code: 10, other: 170, fits: false)])
    func programCodeIsReleasedBeforePlanningIsRefused(code: Int, other: Int, fits: Bool) {
        let releases = Monitor(0)
        let budget = MemoryBudget(
            resident: { (other + (releases.withLock { $0 } == 0 ? code : 0)) * mib },
            releaseCode: { releases.withLock { $0 += 1 } })
        budget.setLimit(212 * mib)
        func plan(_ bytes: Int) -> Bool {
            let result: Void? = try? MemoryAccount.run(.preparation, in: budget) {
                try MemoryAccount.reserve(bytes, for: "a model")
            }
            return result != nil
        }
        expectTrue(plan(10 * mib) && releases.withLock { $0 } == 0)
        expectTrue(plan(90 * mib) == fits && releases.withLock { $0 } == 1)
    }

    @Test func manyThreadsFinishWithinTheLimitAndEmptyTheCache() {
        let memory = Monitor((used: 80 * mib, cached: 60 * mib, peak: 0))
        let budget = MemoryBudget { memory.withLock { $0.used + $0.cached } }
        budget.setLimit(212 * mib)
        budget.onShortage(.idle, of: memory) { memory, _ in memory.withLock { $0.cached = 0 } }
        let finished = Array(0..<200).parallelMap(threads: 12) { number in
            try? MemoryAccount.run(number % 2 == 0 ? .task : .preparation, in: budget, isStopped: { false }) {
                var held = 0
                defer { memory.withLock { [held] in $0.used -= held } }
                for bytes in [7, 13].map({ (1 + number * $0 % 50) * mib }) {
                    try MemoryAccount.reserve(bytes, for: "work")
                    held += bytes
                    memory.withLock {
                        $0.used += bytes
                        $0.peak = max($0.peak, $0.used + $0.cached)
                    }
                    Thread.sleep(forTimeInterval: 0.001)
                }
                return true
            }
        }
        let (_, cached, peak) = memory.withLock { $0 }
        expectTrue(finished.allSatisfy { $0 == true } && cached == 0 && peak <= 212 * mib)
    }
}
