import Foundation
public import Plans
import Requests
import Synchronization
import Threads

/// The Python processes of this program, at most one for each slot. A process serves one job, and is kept
/// between its tasks, because importing xarray takes longer than most chunks.
public final class PythonPool: Sendable {
    fileprivate struct IdleProcess {
        let process: FunctionProcess
        let session: ObjectIdentifier
        /// The memory limit of its last call, which also holds for threads that the function left running.
        let bytes: Int
    }

    private struct State {
        var idle: [IdleProcess] = []
        var busyCount = 0
        var isWatching = false
    }

    public let setup: PythonSetup
    private let slots: Int
    private let state = Mutex(State())

    public init(_ setup: PythonSetup, slots: Int) {
        self.setup = setup
        self.slots = slots
        MemoryBudget.shared.onShortage(.idle, of: self) { pool, _ in pool.drop { _ in true } }
    }

    /// Returns an idle process of the session, or nil after making room for a new one.
    fileprivate func take(for session: ObjectIdentifier) -> FunctionProcess? {
        state.withLock { state in
            state.busyCount += 1
            let found = state.idle.lastIndex { $0.session == session }.map { state.idle.remove(at: $0) }
            state.idle = state.idle.suffix(max(0, slots - state.busyCount))
            return found?.process
        }
    }

    fileprivate func giveBack(_ idle: IdleProcess?) {
        let wasWatching = state.withLock { state in
            state.busyCount -= 1
            state.idle += idle.map { [$0] } ?? []
            return exchange(&state.isWatching, with: true)
        }
        if !wasWatching { watchIdleProcesses() }
    }

    /// Kills idle processes that exceed their limits, every 100 ms while there are any.
    private func watchIdleProcesses() {
        DispatchQueue.global().asyncAfter(deadline: .now() + .milliseconds(100)) { [weak self] in
            guard let self else { return }
            drop { (try? $0.process.checkUsage(bytes: $0.bytes)) == nil }
            let continues = state.withLock {
                $0.isWatching = !$0.idle.isEmpty
                return $0.isWatching
            }
            if continues { watchIdleProcesses() }
        }
    }

    fileprivate func drop(where isUnwanted: (IdleProcess) -> Bool) {
        state.withLock { $0.idle.removeAll(where: isUnwanted) }
    }
}

/// One job's use of a `PythonPool`. Its processes and files end with it.
public final class FunctionSession: Sendable {
    /// The most bytes of printed text that a job passes on.
    private static let maxPrintedBytes = 32 << 10
    private static let maxInterruptions = 2

    private let pool: PythonPool
    private let program: PlannedFunction.Program
    private let files = Mutex<FunctionFiles?>(nil)
    private let printed: @Sendable (String) -> Void
    /// Receives the text that the function prints, and the tracebacks of its tasks.
    public let log: @Sendable (String) -> Void

    public init(
        _ program: PlannedFunction.Program, in pool: PythonPool, log: @escaping @Sendable (String) -> Void
    ) {
        self.program = program
        self.pool = pool
        self.log = log
        let total = Monitor(0)
        printed = { text in
            let before = total.withLock { exchange(&$0, with: $0 + text.utf8.count) }
            guard before <= Self.maxPrintedBytes else { return }
            let isLast = before + text.utf8.count > Self.maxPrintedBytes
            let allowed = String(decoding: text.utf8.prefix(Self.maxPrintedBytes - before), as: UTF8.self)
            log(isLast ? allowed + "\n(further output of the function is left out)\n" : text)
        }
    }

    deinit {
        let session = ObjectIdentifier(self)
        pool.drop { $0.session == session }
    }

    /// Lends `body` a process that has loaded the function. A process that throws is killed. If a signal from
    /// outside ends it, `body` is repeated with a new one.
    ///
    /// - Parameter function: the function as it is planned, or nil for the probe.
    /// - Throws: `FunctionFailure`, also if the packages differ from the plan's; `CancellationError`.
    public func withProcess<T>(
        for function: PlannedFunction?, _ limits: FunctionProcess.Limits,
        _ body: (FunctionProcess) throws -> T
    ) throws -> T {
        for _ in 0..<Self.maxInterruptions {
            do { return try attempt(function, limits, body) } catch let failure as FunctionFailure
                where failure.isInterruption
            {
                // The same signal may be about to stop this program.
                Thread.sleep(forTimeInterval: 0.5)
                if limits.isStopped() { throw CancellationError() }
            }
        }
        return try attempt(function, limits, body)
    }

    private func attempt<T>(
        _ function: PlannedFunction?, _ limits: FunctionProcess.Limits, _ body: (FunctionProcess) throws -> T
    ) throws -> T {
        let reused = pool.take(for: ObjectIdentifier(self))
        var idle: PythonPool.IdleProcess?
        defer { pool.giveBack(idle) }
        var limits = limits
        let wait = Inquiry.OpenWait(.function)
        defer { withExtendedLifetime(wait) {} }
        let process = try reused ?? start(for: function, &limits)
        let result = try process.withLimits(&limits) { try body(process) }
        idle = PythonPool.IdleProcess(process: process, session: ObjectIdentifier(self), bytes: limits.bytes)
        return result
    }

    /// The environment of the last process that was started.
    public var environment: PythonEnvironment? { lastEnvironment.withLock { $0 } }
    private let lastEnvironment = Mutex<PythonEnvironment?>(nil)

    private func start(for function: PlannedFunction?, _ limits: inout FunctionProcess.Limits) throws
        -> FunctionProcess
    {
        let files = try files.withLock { files in
            let made = try files ?? FunctionFiles(program, in: pool.setup.folder)
            files = made
            return made
        }
        let process = try FunctionProcess(pool.setup, files: files, printed: printed)
        let found = process.environment
        let before = environment ?? pool.setup.environment
        guard function?.environment ?? found.fingerprint == found.fingerprint else {
            let change = before.flatMap {
                $0.fingerprint == found.fingerprint ? nil : found.differences(from: $0)
            }
            throw FunctionFailure(
                "\(pool.setup.python) has \(change ?? "packages that differ from the job's"); "
                    + (pool.setup.sandbox == nil
                        ? "run the job again" : "restart the node after installing packages"))
        }
        lastEnvironment.withLock { $0 = found }
        // Importing large libraries may take longer than a short limit for one chunk.
        let seconds = limits.seconds
        limits.seconds = max(120, seconds)
        defer { limits.seconds = seconds }
        try process.withLimits(&limits) { try process.load(program, imports: function?.probe?.imports ?? []) }
        return process
    }
}
