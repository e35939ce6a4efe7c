import Foundation
import Synchronization
import Threads

/// Maintains one PostgreSQL connection on a dedicated thread, reconnects when it breaks, and runs queued work
/// on it. It wakes its consumer after a notification, after connecting, and every second.
final class DatabaseThread: Sendable {
    enum ConnectionState: Equatable, Sendable {
        case connecting
        case connected
        /// The connection is down, with the reason and the start of the outage.
        case disconnected(String, since: NodeClock.Instant)
    }

    private struct Work: Sendable {
        let run: @Sendable (PostgresSession) throws -> Void
        let fail: @Sendable (DatabaseError) -> Void
    }

    private struct State {
        var work: [Work] = []
        var connectionState = ConnectionState.connecting
        var isStopped = false
        var notices: [PostgresSession.Notice] = []
    }

    private let address: PostgresAddress
    private let name: String
    let clock: NodeClock
    /// Runs on each new connection before any other work.
    private let prepare: @Sendable (PostgresSession) throws -> Void
    private let state = Mutex(State())
    private let wakePipe = WakePipe()
    /// Signals the consumer to check for changes. Pending signals are coalesced.
    let wakeUps: AsyncStream<Void>
    private let wakeUpSource: AsyncStream<Void>.Continuation

    /// The longest pause between two tries.
    private static let longestPause = 10.0

    init(
        _ address: PostgresAddress, name: String, clock: NodeClock,
        prepare: @escaping @Sendable (PostgresSession) throws -> Void
    ) {
        self.address = address
        self.name = name
        self.clock = clock
        self.prepare = prepare
        (wakeUps, wakeUpSource) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    func start() {
        let thread = Thread { [self] in run() }
        thread.name = "data share"
        thread.start()
    }

    /// Stops the thread after its queued work, and ends the stream of wake-ups.
    func stop() {
        state.withLock { $0.isStopped = true }
        wakePipe.wake()
    }

    /// Wakes the consumer after a delay.
    func scheduleWakeUp(after pause: Duration) {
        clock.after(pause) { [wakeUpSource] in wakeUpSource.yield() }
    }

    var connectionState: ConnectionState { state.withLock { $0.connectionState } }

    /// Returns the notifications received since the last call.
    func takeNotices() -> [PostgresSession.Notice] {
        state.withLock { state in
            defer { state.notices = [] }
            return state.notices
        }
    }

    /// Runs `body` on the connection.
    ///
    /// - Throws: what `body` throws; `DatabaseError` when there is no connection now.
    func perform<T: Sendable>(_ body: @escaping @Sendable (PostgresSession) throws -> T) async throws -> T {
        try await withCheckedThrowingContinuation { continuation in
            let work = Work(
                run: { session in
                    do { continuation.resume(returning: try body(session)) } catch {
                        continuation.resume(throwing: error)
                        throw error
                    }
                }, fail: { continuation.resume(throwing: $0) })
            let failure = state.withLock { state -> DatabaseError? in
                if state.isStopped { return DatabaseError(.disconnected, "the data share has stopped") }
                if case .disconnected(let reason, _) = state.connectionState {
                    return DatabaseError(.disconnected, reason)
                }
                state.work.append(work)
                return nil
            }
            if let failure { work.fail(failure) } else { wakePipe.wake() }
        }
    }

    // MARK: The thread

    private func run() {
        var failures = 0
        while !state.withLock({ $0.isStopped }) {
            do {
                let session = try PostgresSession(address, name: name)
                try prepare(session)
                failures = 0
                state.withLock { $0.connectionState = .connected }
                wakeUpSource.yield()
                try serve(session)
            } catch {
                failures += 1
                markDisconnected("\(error)")
                wakeUpSource.yield()
                let pause = min(Self.longestPause, pow(2, Double(min(failures, 10))) / 4)
                pauseUnlessStopped(.seconds(pause * Double.random(in: 0.7...1)))
            }
        }
        markDisconnected("the data share has stopped")
        wakeUpSource.finish()
    }

    /// Returns when the thread is to end.
    private func serve(_ session: PostgresSession) throws {
        while true {
            while let work = state.withLock({ $0.work.isEmpty ? nil : $0.work.removeFirst() }) {
                do { try work.run(session) } catch let error as DatabaseError
                    where error.kind == .disconnected
                { throw error } catch {
                    // The caller of `perform` has already received the error.
                    continue
                }
            }
            let notices = try session.takeNotices()
            state.withLock { $0.notices += notices }
            wakeUpSource.yield()
            if state.withLock({ $0.isStopped && $0.work.isEmpty }) { return }
            if state.withLock({ $0.work.isEmpty }) {
                wakePipe.wait(with: session.socket, atMost: .seconds(1))
            }
        }
    }

    /// Records that the connection is down, and fails all queued work.
    private func markDisconnected(_ reason: String) {
        let work = state.withLock { state in
            if case .disconnected(_, let since) = state.connectionState {
                state.connectionState = .disconnected(reason, since: since)
            } else {
                state.connectionState = .disconnected(reason, since: clock.now)
            }
            defer { state.work = [] }
            return state.work
        }
        for item in work { item.fail(DatabaseError(.disconnected, reason)) }
    }

    private func pauseUnlessStopped(_ span: Duration) {
        let end = clock.now + span
        while clock.now < end, !state.withLock({ $0.isStopped }) {
            wakePipe.wait(with: -1, atMost: min(.seconds(1), end - clock.now))
            wakeUpSource.yield()
        }
    }
}

/// Wakes a thread that waits for a socket.
private final class WakePipe: Sendable {
    private let ends: (read: Int32, write: Int32)

    init() {
        var pair: [Int32] = [-1, -1]
        let made = pipe(&pair)
        precondition(made == 0, "cannot create a pipe: \(String(cString: strerror(errno)))")
        ends = (pair[0], pair[1])
        for end in pair {
            _ = fcntl(end, F_SETFL, O_NONBLOCK)
            _ = fcntl(end, F_SETFD, FD_CLOEXEC)
        }
    }

    deinit {
        close(ends.read)
        close(ends.write)
    }

    func wake() {
        var byte: UInt8 = 0
        // A failed write does not matter, because a full pipe also wakes the thread.
        _ = write(ends.write, &byte, 1)
    }

    /// Waits for a wake-up, for `descriptor` to become readable (pass -1 for none), or for the timeout.
    func wait(with descriptor: Int32, atMost span: Duration) {
        var items = [ends.read, descriptor].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        guard poll(&items, 2, Int32(max(1, span / .milliseconds(1)))) > 0, items[0].revents != 0 else {
            return
        }
        var bytes = [UInt8](repeating: 0, count: 64)
        while read(ends.read, &bytes, bytes.count) == bytes.count {}
    }
}
