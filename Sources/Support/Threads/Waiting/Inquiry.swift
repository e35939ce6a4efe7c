import Foundation
import Synchronization

/// One piece of work that reads inputs outside tasks, such as a preview or the check of a schedule. Code that
/// may block finds the inquiry of its thread, tells it what it waits for, and ends with it (Inquiries.md).
public final class Inquiry: Sendable {
    /// The inquiry that this thread or task works for, if any.
    @TaskLocal public static var current: Inquiry?

    /// A wait that lasts until this object is released. Its end counts as progress.
    public final class OpenWait: Sendable {
        private let inquiry: Inquiry
        private let number: Int

        /// Begins a wait of the current inquiry. Returns nil outside an inquiry.
        public init?(_ wait: @autoclosure () -> Wait) {
            guard let inquiry = Inquiry.current else { return nil }
            self.inquiry = inquiry
            number = inquiry.waitCount.add(1, ordering: .relaxed).newValue
            change(to: wait())
        }

        deinit { inquiry.report(.waits(number, nil)) }

        /// Gives the wait another reason, which is no progress.
        public func change(to wait: Wait) { inquiry.report(.waits(number, wait)) }
    }

    /// Is set once the inquiry has ended, for whatever reason.
    public let stop = StopSignal()
    let report: @Sendable (InquiryTurns.Event) -> Void
    /// Is signalled when the inquiry gets a turn, and when it ends.
    let turns = DispatchSemaphore(value: 0)
    private let waitCount = Atomic(0)

    init(report: @escaping @Sendable (InquiryTurns.Event) -> Void) { self.report = report }

    /// Whether this thread works for an inquiry that has ended.
    public static var isStopped: Bool { current?.stop.isSet == true }

    /// Runs `body`, in which this thread waits.
    public static func waiting<Value>(for wait: Wait, _ body: () throws -> Value) rethrows -> Value {
        try withExtendedLifetime(OpenWait(wait), body)
    }

    /// Blocks this thread for some time, or until its inquiry ends.
    public static func sleep(seconds: Double) {
        let woken = DispatchSemaphore(value: 0)
        let endObserving = current?.stop.observe { woken.signal() }
        _ = woken.wait(timeout: .now() + seconds)
        endObserving?()
    }

    /// Records progress, which postpones the timeout.
    public func advance() { report(.advanced) }

    /// Waits until the inquiry may start Python processes. It keeps that turn until it ends.
    ///
    /// - Throws: `InquiryFailure` if it ends first.
    public func awaitFunctionTurn() throws {
        report(.needsFunction)
        try awaitTurn()
    }

    func awaitTurn() throws {
        if !stop.isSet { turns.wait() }
        if stop.isSet { throw InquiryFailure.cancelled }
    }
}

/// The reason why an inquiry has ended without a result of its own.
public enum InquiryFailure: Error, Equatable, CustomStringConvertible {
    /// Its owner has gone or has replaced it, or the node stops.
    case cancelled
    case busy
    /// It has made no progress for too long.
    case stalled(Wait?)

    public var description: String {
        switch self {
        case .cancelled: "the request was cancelled by a newer one, or because the node stops"
        case .busy: "this node has too many requests waiting; try again, or use another node"
        case .stalled(.read(let source)?):
            "\(source) does not answer a read; check its \(source.hasPrefix("/") ? "disk" : "connection"), "
                + "and try again"
        case .stalled(.retry(let host, let reason)?): "\(host) is unavailable: \(reason); try again later"
        case .stalled(.function?):
            "the function has not returned for a minute, and those of other users wait; run it as a job"
        case .stalled(let wait):
            "there was no progress for too long\(wait.map { " while \($0)" } ?? ""); try again later"
        }
    }
}

extension Monitor {
    /// Waits until `body` returns a value. Returns nil if this thread's inquiry ends first.
    public func waitUnlessStopped<Result>(for body: (inout sending State) -> sending Result?)
        -> sending Result?
    {
        guard let stop = Inquiry.current?.stop else { return wait(for: body) }
        let endObserving = stop.observe { self.change { _ in } }
        defer { endObserving() }
        return wait { state -> Result?? in
            if let result = body(&state) { return .some(result) }
            return stop.isSet ? .some(nil) : nil
        }
    }
}
