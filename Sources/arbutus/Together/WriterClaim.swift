import Dispatch
import Foundation
import Synchronization

/// The right to write the output folder, among processes that may not reach each other and have no locks.
///
/// Claims are numbered, and the last one counts. Its holder changes a file each second. Who sees no change
/// for `patience`, by its own clock, takes the next number.
final class WriterClaim: Sendable {
    static let patience = Duration.seconds(10)
    private static let free = Data("free".utf8)

    private let pulse: String
    private let next: String
    private let queue = DispatchQueue(label: "arbutus.claim")
    private let state = Mutex((isLost: false, isReleased: false, looked: ContinuousClock.now))

    /// Waits for its turn.
    ///
    /// - Returns: nil when `stop` said so meanwhile.
    /// - Throws: `RuntimeError` when the folder cannot be written.
    init?(in folder: String, patience: Duration = patience, stop: () -> Bool) throws {
        var (last, seen, since) = (0, Data?.none, ContinuousClock.now)
        while true {
            guard !stop() else { return nil }
            while access("\(folder)/writer-\(last + 1)", F_OK) == 0 { (last, since) = (last + 1, .now) }
            let now =
                last == 0 ? Self.free : FileManager.default.contents(atPath: "\(folder)/writer-\(last)/pulse")
            if now != seen { (seen, since) = (now, .now) }
            if now == Self.free || .now - since >= patience,
                try MeetingFolder.once("\(folder)/writer-\(last + 1)", holding: "pulse", Data("0".utf8))
            {
                break
            }
            Thread.sleep(forTimeInterval: 0.1)
        }
        (pulse, next) = ("\(folder)/writer-\(last + 1)/pulse", "\(folder)/writer-\(last + 2)")
        beat(1)
    }

    /// Whether another process took this one for dead. May be asked often, from any thread.
    var isLost: Bool {
        state.withLock { state in
            if .now - state.looked >= .milliseconds(200) {
                (state.isLost, state.looked) = (state.isLost || access(next, F_OK) == 0, .now)
            }
            return state.isLost
        }
    }

    /// Lets the next one begin at once.
    func release() {
        state.withLock { $0.isReleased = true }
        // If this fails, the next one waits as for a dead one.
        queue.sync { _ = MeetingFolder.write(Self.free, to: pulse) }
    }

    private func beat(_ count: Int) {
        queue.asyncAfter(deadline: .now() + 1) { [weak self] in
            guard let self, !state.withLock({ $0.isReleased }) else { return }
            _ = MeetingFolder.write(Data("\(count)".utf8), to: pulse)
            beat(count + 1)
        }
    }
}
