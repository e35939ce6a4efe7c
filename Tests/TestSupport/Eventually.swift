import Foundation
public import Testing

/// The seconds after which a wait counts as hung. No test may rely on this limit to check a speed.
public let hangLimit = 300.0

/// Polls until the condition holds.
///
/// - Parameters:
///   - what: says what the test waits for, such as "the job is complete".
///   - details: adds what helps to explain a failure, such as logs. It is evaluated only then.
/// - Throws: `WaitFailed` after `hangLimit` or at the test's own time limit, and what `condition` throws.
public func eventually(
    _ what: String, showing details: @autoclosure () -> String = "",
    at location: SourceLocation = #_sourceLocation, _ condition: () async throws -> Bool
) async throws {
    var wait = Wait(what: what, location: location)
    while try await !condition() {
        let pause = try wait.nextPause(details)
        // A cancellation ends the sleep, and the next call of `nextPause` reports it.
        try? await Task.sleep(for: .seconds(pause))
    }
}

/// Blocks the thread until the condition holds, for code that is not `async`.
///
/// Without the attribute, Swift would choose this form in `async` code for a synchronous condition.
@_disfavoredOverload
public func eventually(
    _ what: String, showing details: @autoclosure () -> String = "",
    at location: SourceLocation = #_sourceLocation, _ condition: () throws -> Bool
) throws {
    var wait = Wait(what: what, location: location)
    while try !condition() {
        Thread.sleep(forTimeInterval: try wait.nextPause(details))
    }
}

/// A condition did not come true.
public struct WaitFailed: Error, CustomStringConvertible {
    /// Where the test waited, for how long, and for what.
    public let description: String
}

/// Paces the polls of one wait. The pauses grow, so that a long wait leaves the processor to others.
private struct Wait {
    let what: String
    let location: SourceLocation
    private let start = ContinuousClock.now
    private var pause = 0.005

    init(what: String, location: SourceLocation) {
        self.what = what
        self.location = location
    }

    mutating func nextPause(_ details: () -> String) throws(WaitFailed) -> Double {
        let seconds = start.duration(to: .now) / .seconds(1)
        guard seconds < hangLimit, !Task.isCancelled else {
            let summary = "\(location.fileName):\(location.line): still not true after \(Int(seconds)) s: "
            throw WaitFailed(
                description: [summary + what, details()].filter { !$0.isEmpty }.joined(separator: "\n"))
        }
        pause = min(2 * pause, 0.05)
        return pause
    }
}
