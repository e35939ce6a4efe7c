import Foundation

/// The reason why a thread is blocked.
public enum Wait: Codable, Equatable, Sendable, CustomStringConvertible {
    /// The source is an absolute path, a host, or another node.
    case read(source: String)
    case memory(bytes: Int, purpose: String)
    /// The cluster is using all the connections that it may have to this host or catalogue.
    case connection(host: String)
    /// A request to this host has failed, and is repeated.
    case retry(host: String, reason: String)
    /// A user's Python function runs.
    case function
    /// An inquiry is queued behind others.
    case turn

    public var description: String {
        switch self {
        case .read(let source) where source.contains(where: "/ ".contains):
            "waiting for \(source), which does not answer a read"
        case .read(let host): "waiting for \(host), a server that does not answer a read"
        case .memory(let bytes, let purpose):
            "waiting for memory: \(purpose) needs \(bytes / 1_000_000 + 1) MB more"
        case .connection(let host):
            "waiting for a connection to \(host), because the nodes are using all that the setting "
                + "cluster_connections allows"
        case .retry(let host, let reason): "waiting for \(host), a server that fails: \(reason)"
        case .function: "waiting for the function to return"
        case .turn: "waiting for earlier requests on this node"
        }
    }

    /// Whether the thread waits for a disk, a server or another node.
    var isForInput: Bool { if case .memory = self { false } else { true } }

    var source: String? { if case .read(let source) = self { source } else { nil } }
}

/// Notices threads that wait for a read or for memory. A read of a hung disk cannot be interrupted, so all
/// that others can do is to work around its thread (Stealing.md, Waiting).
public enum Waits {
    /// Identifies this thread's job. An idle thread is assumed to share the wait of another thread of the
    /// job.
    @TaskLocal static var group: ObjectIdentifier?

    /// The seconds between two checks of all threads.
    private static let tick = 0.5
    /// A thread counts as blocked once it has been idle for this many ticks.
    private static let minIdleTicks = 4

    private struct Observer: Sendable {
        let report: @Sendable (Wait?) -> Void
        var reported: Wait?
    }

    private struct Entry: Sendable {
        var observers: [Observer] = []
        var group: ObjectIdentifier?
        var read: (source: String, since: ContinuousClock.Instant)?
        /// A wait that the thread has declared itself.
        var announced: Wait?
        var cpuSeconds = 0.0
        var idleTicks = 0

        var wait: Wait? {
            idleTicks < minIdleTicks ? nil : announced ?? read.map { .read(source: $0.source) }
        }
        var needsWatching: Bool {
            read != nil || announced != nil || observers.contains { $0.reported != nil }
        }
    }

    private struct State: Sendable {
        var threads: [pthread_t: Entry] = [:]
        /// The queues of requests to limited hosts, by the source that they read.
        var queues: [String: RequestQueue] = [:]
        var isWatched = false

        /// Returns the wait of a thread. A reader may wait for a request of another thread, so the queue of
        /// its source decides whether the server is to blame.
        func wait(of entry: Entry) -> Wait? {
            guard let source = entry.wait?.source, let queue = queues[source], queue.delaysReaders(at: .now)
            else { return entry.wait }
            return .connection(host: queue.host)
        }
    }

    private static let state = Monitor(State())

    /// The reads that have not returned for a while, the oldest first.
    static var stuckReads: [(source: String, age: Duration)] {
        state.withLock { state in
            state.threads.values.compactMap { state.wait(of: $0)?.source == nil ? nil : $0.read }
        }
        .sorted { $0.since < $1.since }.map { ($0.source, .now - $0.since) }
    }

    /// Runs `body`, which reads from a source that may never answer.
    public static func reading<Value, Failure>(_ source: String, _ body: () throws(Failure) -> Value)
        throws(Failure) -> Value
    {
        var outer: String?
        update { entry in
            outer = entry.read?.source
            entry.read = (source, .now)
            entry.idleTicks = 0
        }
        defer {
            update { entry in
                entry.read = outer.map { ($0, .now) }
                entry.idleTicks = 0
            }
        }
        return try body()
    }

    /// Runs `request` once `admission` has returned. Until then, the readers of this thread's source wait for
    /// a connection to `host`, and their reads do not count as stuck.
    public static func queuing<Permit, Value>(
        for host: String, admission: () -> Permit, request: (Permit) -> Value
    ) -> Value {
        let thread = pthread_self()
        let began = ContinuousClock.now
        let source = state.withLock { state in
            let source = state.threads[thread]?.read?.source ?? host
            state.queues[source, default: RequestQueue(host: host)].add()
            return source
        }
        announce(.connection(host: host))
        let permit = admission()
        announce(nil)
        state.withLock { state in
            let now = ContinuousClock.now
            guard state.queues[source]?.admit(waitingSince: began, at: now) == true else { return }
            for (reader, entry) in state.threads where entry.read?.source == source {
                state.threads[reader]?.read?.since = now
            }
        }
        defer { state.withLock { $0.queues[source]?.finish() } }
        return request(permit)
    }

    /// Reports that the calling thread waits in a polling loop or, with nil, that it continues.
    public static func announce(_ wait: Wait?) { update { $0.announced = wait } }

    /// Runs `body`, and reports from another thread when the calling one begins or ends a wait.
    ///
    /// - Parameter job: any object that the threads of one job share.
    public static func observing<Value>(
        job: AnyObject? = nil, _ report: @escaping @Sendable (Wait?) -> Void, during body: () throws -> Value
    ) rethrows -> Value {
        defer { update { $0.observers.removeLast() } }
        return try $group.withValue(job.map(ObjectIdentifier.init) ?? group) {
            update {
                $0.observers.append(Observer(report: report))
                $0.idleTicks = 0
            }
            return try body()
        }
    }

    private static func update(_ change: (inout Entry) -> Void) {
        let thread = pthread_self()
        let group = group
        let startsWatching = state.withLock { state in
            var entry = state.threads[thread] ?? Entry()
            change(&entry)
            entry.group = group
            state.threads[thread] = entry.needsWatching || !entry.observers.isEmpty ? entry : nil
            return entry.needsWatching && !exchange(&state.isWatched, with: true)
        }
        if startsWatching { Thread.detachNewThread { while watch() {} } }
    }

    /// Looks at all threads once. Returns false if none reads or waits, so that an idle process sleeps.
    private static func watch() -> Bool {
        Thread.sleep(forTimeInterval: tick)
        let reports = state.withLock { state in
            // The many idle threads of pools belong to no job, and cannot be waiting.
            let working = state.threads.filter { $1.needsWatching || $1.group != nil }
            for (thread, entry) in working {
                let seconds = cpuSeconds(of: thread)
                // A thread is idle if it used less than 0.5 % of a core.
                let isIdle = entry.announced != nil || seconds - entry.cpuSeconds < tick / 200
                state.threads[thread]?.cpuSeconds = seconds
                state.threads[thread]?.idleTicks = isIdle ? entry.idleTicks + 1 : 0
            }
            let updated = working.keys.compactMap { state.threads.index(forKey: $0) }.map {
                state.threads[$0]
            }
            let waiting = updated.filter { $1.wait != nil && $1.group != nil }.sorted {
                $0.key < $1.key
            }
            var reports: [Observer] = []
            for (thread, entry) in updated {
                let cause = entry.wait != nil ? entry : waiting.first { $1.group == entry.group }?.value
                let wait = entry.idleTicks < minIdleTicks ? nil : cause.flatMap(state.wait)
                for (index, observer) in entry.observers.enumerated() where observer.reported != wait {
                    state.threads[thread]?.observers[index].reported = wait
                    reports.append(Observer(report: observer.report, reported: wait))
                }
            }
            return reports
        }
        for observer in reports { observer.report(observer.reported) }
        return state.withLock { state in
            state.isWatched = state.threads.values.contains(where: \.needsWatching)
            return state.isWatched
        }
    }

    private static func cpuSeconds(of thread: pthread_t) -> Double {
        var clock = clockid_t()
        return pthread_getcpuclockid(thread, &clock) == 0 ? TaskMeter.seconds(clock) : 0
    }
}
