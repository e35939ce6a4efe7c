import Foundation
import TestClock
import TestSupport
import Testing

@testable import Threads

/// Tests the decisions about inquiries, and the queue that carries them out.
struct InquiryTests {
    private struct Generator: RandomNumberGenerator {
        var state: UInt64

        mutating func next() -> UInt64 {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return state ^ state >> 29
        }
    }

    private let server = Wait.read(source: "archive")

    /// Random inquiries begin, wait, advance and go. The timer fires only at the deadlines that were asked
    /// for.
    @Test(arguments: 0..<20) func randomInquiriesKeepTheRules(seed: UInt64) {
        var generator = Generator(state: seed)
        func pick<T>(_ values: T...) -> T { values.randomElement(using: &generator)! }
        var (turns, now) = (InquiryTurns(functionSlots: 4), Duration.zero)
        var (open, running) = (Set<Int>(), Set<Int>())
        func check(_ actions: [InquiryTurns.Action]) {
            for action in actions {
                switch action {
                case .start(let id): expectTrue(open.contains(id) && running.insert(id).inserted)
                case .show(let id, _): #expect(open.contains(id))
                case .fail(let id, _): #expect(open.remove(id) != nil)
                }
            }
            expectEqual(Set(turns.items.map(\.id)), open)
            let functions = turns.items.filter(\.runsFunction)
            #expect(functions.count <= 4)
            #expect(Dictionary(grouping: functions, by: \.user).values.allSatisfy { $0.count <= 2 })
            // Nothing is queued unless work of its own user is using the cores.
            for item in turns.items where item.started == nil && !item.needsFunction {
                #expect(
                    turns.items.contains {
                        ($0.kind, $0.user) == (item.kind, item.user) && $0.started != nil
                            && ($0.wait == nil || now - $0.since < InquiryTurns.slotTime)
                    })
            }
            for item in turns.items where now - item.since >= .seconds(2) {
                expectEqual(item.shown, item.wait)
            }
        }
        func pass(_ span: Duration) {
            let end = now + span
            while let deadline = turns.nextDeadline, deadline <= end {
                now = deadline
                check(turns.advance(now: now))
            }
            now = end
            check([])
        }
        for step in 0..<300 {
            pass(pick(.zero, .zero, .milliseconds(30), .milliseconds(300), .seconds(3)))
            var id = open.intersection(running).sorted().randomElement(using: &generator) ?? -1
            let added = InquiryTurns.Event.added(
                pick(.request, .request, .submission, .check), user: pick("ann", "bob", "eve"),
                session: pick(nil, nil, "map"))
            let wait: Wait? = pick(nil, server, .retry(host: "archive", reason: "503"), .function)
            let event = pick(
                added, added, .waits(pick(1, 2), wait), .waits(1, wait), .advanced, .needsFunction,
                .observed(pick(nil, .read(source: "/disk"))), pick(.cancelled, .finished))
            switch event {
            case .added:
                id = step
                open.insert(id)
            case .needsFunction: running.remove(id)
            case .finished: open.remove(id)
            default: break
            }
            check(turns.handle(event, of: id, now: now))
        }
        while let id = turns.items.first(where: { $0.started != nil })?.id {
            open.remove(id)
            check(turns.handle(.finished, of: id, now: now))
        }
        expectTrue(open.isEmpty && turns.nextDeadline == nil)
    }

    @Test func aSearchFailsForItsSilenceAndNotForItsAge() {
        var turns = InquiryTurns(functionSlots: 1)
        _ = turns.handle(.added(.check, user: "", session: nil), of: 1, now: .zero)
        for page in 0..<100 {
            _ = turns.handle(.waits(page, server), of: 1, now: .seconds(50 * page))
            expectEqual(turns.advance(now: .seconds(50 * page + 49)), [.show(1, server)])
            expectEqual(
                turns.handle(.waits(page, nil), of: 1, now: .seconds(50 * page + 50)), [.show(1, nil)])
        }
        let retry = Wait.retry(host: "archive", reason: "503")
        _ = turns.handle(.waits(0, server), of: 1, now: .seconds(5000))
        expectEqual(turns.handle(.waits(0, retry), of: 1, now: .seconds(5599)), [.show(1, retry)])
        expectEqual(turns.advance(now: .seconds(5600)), [.fail(1, .stalled(retry))])
    }

    @Test func aUserPastTheLimitIsRefusedAndOthersAreNot() {
        var turns = InquiryTurns(functionSlots: 1)
        func add(_ id: Int, _ kind: InquiryTurns.Kind, _ user: String) -> [InquiryTurns.Action] {
            turns.handle(.added(kind, user: user, session: nil), of: id, now: .zero)
        }
        expectEqual((0..<64).flatMap { add($0, .request, "ann") }, (0..<4).map { .start($0) })
        expectEqual(add(64, .request, "ann"), [.fail(64, .busy)])
        expectEqual(add(65, .submission, "ann"), [.start(65)])
        expectEqual(add(66, .request, "bob"), [.start(66)])
        expectEqual(add(67, .request, "bob"), [])
        _ = turns.handle(.finished, of: 0, now: .zero)
        expectEqual(turns.handle(.finished, of: 1, now: .zero), [.start(67)])
    }

    @Test func aFunctionThatHangsGivesWayOnlyToAnotherUser() {
        var turns = InquiryTurns(functionSlots: 1)
        func call(_ id: Int, _ user: String, at now: Duration) -> [InquiryTurns.Action] {
            _ = turns.handle(.added(.request, user: user, session: nil), of: id, now: now)
            return turns.handle(.needsFunction, of: id, now: now)
        }
        expectEqual(call(1, "ann", at: .zero), [.start(1)])
        _ = turns.handle(.waits(0, .function), of: 1, now: .zero)
        expectEqual(call(2, "ann", at: .seconds(100)), [])
        _ = turns.handle(.cancelled, of: 2, now: .seconds(100))
        expectEqual(call(3, "bob", at: .seconds(100)), [.fail(1, .stalled(.function)), .start(3)])
    }

    /// The long plans end only after the short one.
    @Test func longPlansDoNotBlockAShortOne() {
        let time = TestClock()
        let (queue, ended) = (InquiryQueue(functionSlots: 1, clock: time.clock), Monitor<[Int]>([]))
        for job in [1, 2, 3, 0] {
            queue.start(for: .init(.plan)) { _ in
                ended.wait { $0.isEmpty && job > 0 ? nil : () }
            } done: { _ in
                ended.change { $0.append(job) }
            }
            time.advance(by: InquiryTurns.slotTime)
        }
        expectEqual(ended.wait { $0.count == 4 ? $0[0] : nil }, 0)
        queue.shutDown()
    }

    @Test func anOwnerThatGoesEndsEveryKindOfWait() {
        let queue = InquiryQueue(functionSlots: 1, clock: TestClock().clock)
        let (owner, events) = (StopSignal(), Monitor<[String]>([]))
        let (stream, sink) = AsyncStream<Int>.makeStream()
        let waits: [@Sendable () -> Void] = [
            { Inquiry.sleep(seconds: 3600) }, { _ = Monitor(0).waitUnlessStopped { _ -> Int? in nil } },
            { _ = try? BlockingFuture.run { await stream.first { _ in true } } },
        ]
        for wait in waits {
            queue.start(for: .init(.request, stop: owner)) { _ in
                events.change { $0.append("began") }
                wait()
                events.change { $0.append("returned") }
            } done: { result in
                #expect(throws: InquiryFailure.cancelled) { try result.get() }
                events.change { $0.append("done") }
            }
        }
        events.wait { $0.count == 3 ? () : nil }
        owner.set()
        queue.shutDown()
        sink.finish()
        expectEqual(events.withLock { $0.count }, 9)
    }
}
