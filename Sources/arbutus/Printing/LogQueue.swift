import Foundation
import Threads

/// Writes a node's log on a dedicated thread, so that a stalled reader does not block the node. When the
/// buffer is full, further lines are dropped, and the log then reports how many.
final class LogQueue: Sendable {
    private struct State {
        var lines: [String] = []
        var bytes = 0
        var dropped = 0
        var isWriting = false
    }

    private let state = Monitor(State())
    private let maxBytes: Int

    /// - Parameters:
    ///   - loss: formats the message that reports the number of dropped lines.
    ///   - write: writes one line, and may block indefinitely.
    init(
        maxBytes: Int = 4 << 20, loss: @escaping @Sendable (Int) -> String,
        write: @escaping @Sendable (String) -> Void
    ) {
        self.maxBytes = maxBytes
        let thread = Thread { [self] in
            while true {
                let (lines, dropped) = state.wait { state -> ([String], Int)? in
                    guard !state.lines.isEmpty || state.dropped > 0 else { return nil }
                    defer { state = State(isWriting: true) }
                    return (state.lines, state.dropped)
                }
                for line in lines + (dropped > 0 ? [loss(dropped)] : []) { write(line) }
                state.change { $0.isWriting = false }
            }
        }
        thread.name = "arbutus log"
        thread.start()
    }

    /// Queues a line without blocking.
    func add(_ line: String) {
        state.change { state in
            state.bytes += line.utf8.count
            if state.bytes > maxBytes { state.dropped += 1 } else { state.lines.append(line) }
        }
    }

    /// Waits until all lines are written, or until the timeout if the reader has stalled.
    func flush(within span: Duration = .seconds(2)) {
        _ = state.wait(atMost: span) { $0.lines.isEmpty && $0.dropped == 0 && !$0.isWriting ? true : nil }
    }
}
