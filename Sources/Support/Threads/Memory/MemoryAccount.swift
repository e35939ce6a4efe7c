import Foundation
import Synchronization

/// The memory that one piece of work has reserved: rendering a task, assembling output files, or planning a
/// job. Code that is about to allocate much finds the account of its thread. Without a limit, all of this
/// does nothing.
public final class MemoryAccount: Sendable {
    @TaskLocal static var current: MemoryAccount?

    /// Small reservations are taken from the budget in steps of this size.
    private static let step = 1 << 20
    /// Work that nobody can cancel, such as an HTTP request, waits for this long.
    private static let maxWait = Duration.seconds(30)

    private let budget: MemoryBudget
    private let number: Int
    private let exclusiveLock = NSLock()
    private let isStopped: @Sendable (_ waited: Duration) -> Bool
    private let state = Mutex<(used: Int, granted: Int, refusal: MemoryShortage?)>((0, 0, nil))

    private init(_ budget: MemoryBudget, isStopped: @escaping @Sendable (Duration) -> Bool) {
        self.budget = budget
        number = budget.nextNumber()
        self.isStopped = isStopped
    }

    /// Runs work with an account of its own. If it has to give way to older work, it is run again.
    ///
    /// - Throws: `MemoryShortage` if a reservation was refused, even if `body` has caught that error.
    public static func run<Value>(
        _ kind: WorkKind, in budget: MemoryBudget = .shared, isStopped: (@Sendable () -> Bool)? = nil,
        _ body: () throws -> Value
    ) throws -> Value {
        guard budget.limit != nil else { return try body() }
        while true {
            let account = MemoryAccount(budget) { isStopped?() ?? ($0 > maxWait || Inquiry.isStopped) }
            let number = account.number
            budget.change { $0.accounts[number] = .init(kind: kind) }
            // The account is suspended while its thread is blocked in a read, which may never return.
            let result = Waits.observing { wait in
                budget.change { $0.suspend(number, wait?.isForInput == true) }
            } during: {
                $current.withValue(account) { Result(catching: body) }
            }
            budget.change { $0.accounts[number] = nil }
            guard let refusal = account.state.withLock({ $0.refusal }) else { return try result.get() }
            guard refusal.kind == .contended, isStopped?() == false else { throw refusal }
        }
    }

    /// Reserves bytes until the enclosing `holding` or `run` ends, and waits for them if necessary.
    ///
    /// - Parameter purpose: names the work in messages, such as "loading model crop".
    public static func reserve(_ bytes: Int, for purpose: @autoclosure () -> String) throws(MemoryShortage) {
        guard let account = current else { return }
        let (missing, refusal) = account.state.withLock {
            $0.used += bytes
            return ($0.used - $0.granted, $0.refusal)
        }
        if let refusal { throw refusal }
        guard missing > 0 else { return }
        let more = max(missing, step)
        let purpose = purpose()
        let start = ContinuousClock.now
        defer { Waits.announce(nil) }
        do throws(MemoryShortage) {
            try account.budget.reserve(more, for: purpose, in: account.number) {
                Waits.announce(.memory(bytes: more, purpose: purpose))
                return !account.isStopped(.now - start)
            }
            account.state.withLock { $0.granted += more }
        } catch {
            account.state.withLock { $0.refusal = $0.refusal ?? error }
            throw error
        }
    }

    /// The bytes that the current work could still reserve if it were alone. It is 0 outside an account.
    public static var headroom: Int {
        current.map { account in
            max(0, account.budget.capacity - account.state.withLock { $0.granted } - step)
        } ?? 0
    }

    /// Works like `holding`, but lets only one of the threads that share an account run `body` at a time.
    public static func holdingInTurn<Value>(_ bytes: Int, for purpose: String, _ body: () throws -> Value)
        throws -> Value
    {
        guard let account = current else { return try holding(bytes, for: purpose, body) }
        return try account.exclusiveLock.withLock { try holding(bytes, for: purpose, body) }
    }

    /// Reserves the same amount as the current task has for a helper thread, without waiting.
    ///
    /// - Returns: the function that releases it, or nil if the memory is not free.
    static func reserveForLentThread() -> (@Sendable () -> Void)? {
        guard let account = current else { return {} }
        let budget = account.budget
        let bytes = account.state.withLock { $0.granted }
        guard let number = budget.openIfFree(bytes, helping: account.number) else { return nil }
        return { budget.change { $0.accounts[number] = nil } }
    }

    /// Reserves bytes while `body` runs, and then returns them together with all that `body` has reserved.
    public static func holding<Value>(_ bytes: Int, for purpose: String, _ body: () throws -> Value) throws
        -> Value
    {
        func reserving() throws -> Value {
            try reserve(bytes, for: purpose)
            return try body()
        }
        guard let account = current else { return try run(.preparation, reserving) }
        let before = account.state.withLock { $0 }
        defer {
            account.state.withLock {
                $0.used = before.used
                $0.granted = before.granted
            }
            account.budget.change { $0.accounts[account.number]?.bytes = before.granted }
        }
        return try reserving()
    }
}
