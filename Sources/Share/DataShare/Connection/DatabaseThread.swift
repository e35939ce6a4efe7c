import Foundation
import Synchronization

/// Keeps one connection open for ever, on a thread of its own: it connects again when the connection breaks,
/// runs what others leave it, and rings when something was told, when a connection stands, and each second.
final class DatabaseThread: Sendable {
    /// How the connection is.
    enum ConnectionState: Equatable, Sendable {
        case connecting
        case connected
        /// Why, and since when there is none.
        case away(String, since: ContinuousClock.Instant)
    }

    private struct Work: Sendable {
        let run: @Sendable (PostgresSession) throws -> Void
        let refuse: @Sendable (DatabaseError) -> Void
    }

    private struct State {
        var work: [Work] = []
        var standing = ConnectionState.connecting
        var isStopped = false
        var notices: [PostgresSession.Notice] = []
    }

    private let address: PostgresAddress
    private let name: String
    /// Run on each new connection: what has to be there before anything else.
    private let prepare: @Sendable (PostgresSession) throws -> Void
    private let state = Mutex(State())
    private let wakePipe = WakePipe()
    /// Rings; several rings at once are one.
    let bell: AsyncStream<Void>
    private let ring: AsyncStream<Void>.Continuation

    /// The longest pause between two tries.
    private static let longestPause = 10.0

    init(
        _ address: PostgresAddress, name: String,
        prepare: @escaping @Sendable (PostgresSession) throws -> Void
    ) {
        (self.address, self.name, self.prepare) = (address, name, prepare)
        (bell, ring) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    func start() {
        let thread = Thread { [self] in run() }
        thread.name = "data share"
        thread.start()
    }

    /// Ends the thread after the work that it has; `bell` ends, too.
    func stop() {
        state.withLock { $0.isStopped = true }
        wakePipe.wake()
    }

    /// Rings after a moment.
    func ringAgain(after pause: Duration) {
        Task { [ring] in
            try await Task.sleep(for: pause)
            ring.yield()
        }
    }

    var standing: ConnectionState { state.withLock { $0.standing } }

    /// What was told since the last call.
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
                }, refuse: { continuation.resume(throwing: $0) })
            let refusal = state.withLock { state -> DatabaseError? in
                if state.isStopped { return DatabaseError(.disconnected, "the data share has stopped") }
                if case .away(let reason, _) = state.standing { return DatabaseError(.disconnected, reason) }
                state.work.append(work)
                return nil
            }
            if let refusal { work.refuse(refusal) } else { wakePipe.wake() }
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
                state.withLock { $0.standing = .connected }
                ring.yield()
                try serve(session)
            } catch {
                failures += 1
                leave("\(error)")
                ring.yield()
                let pause = min(Self.longestPause, pow(2, Double(min(failures, 10))) / 4)
                pauseUnlessStopped(.seconds(pause * Double.random(in: 0.7...1)))
            }
        }
        leave("the data share has stopped")
        ring.finish()
    }

    /// Returns when the thread is to end.
    private func serve(_ session: PostgresSession) throws {
        while true {
            while let work = state.withLock({ $0.work.isEmpty ? nil : $0.work.removeFirst() }) {
                do { try work.run(session) } catch let error as DatabaseError
                    where error.kind == .disconnected
                { throw error } catch {
                    // Who left the work was told.
                    continue
                }
            }
            let notices = try session.takeNotices()
            state.withLock { $0.notices += notices }
            ring.yield()
            if state.withLock({ $0.isStopped && $0.work.isEmpty }) { return }
            if state.withLock({ $0.work.isEmpty }) {
                wakePipe.wait(with: session.socket, atMost: .seconds(1))
            }
        }
    }

    /// There is no connection any more: nobody waits for one.
    private func leave(_ reason: String) {
        let work = state.withLock { state in
            if case .away(_, let since) = state.standing {
                state.standing = .away(reason, since: since)
            } else {
                state.standing = .away(reason, since: .now)
            }
            defer { state.work = [] }
            return state.work
        }
        for item in work { item.refuse(DatabaseError(.disconnected, reason)) }
    }

    private func pauseUnlessStopped(_ span: Duration) {
        let end = ContinuousClock.now + span
        while ContinuousClock.now < end, !state.withLock({ $0.isStopped }) {
            wakePipe.wait(with: -1, atMost: min(.seconds(1), end - .now))
            ring.yield()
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
        // A full pipe wakes as well.
        _ = write(ends.write, &byte, 1)
    }

    /// Returns when it was woken, `descriptor` can be read (-1: none), or the time is over.
    func wait(with descriptor: Int32, atMost span: Duration) {
        var items = [ends.read, descriptor].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        guard poll(&items, 2, Int32(max(1, span / .milliseconds(1)))) > 0, items[0].revents != 0 else {
            return
        }
        var bytes = [UInt8](repeating: 0, count: 64)
        while read(ends.read, &bytes, bytes.count) == bytes.count {}
    }
}
