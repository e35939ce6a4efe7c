import Dispatch
import Foundation
import Synchronization

/// A lease on writing the output folder, for processes that may not reach each other and have no file locks.
///
/// Leases are numbered, and only the highest is valid. Its process updates a heartbeat file each second.
/// Another process takes the next number if it sees no change within the timeout, by its local clock.
final class WriterLease: Sendable {
    static let timeout = Duration.seconds(10)
    private static let free = Data("free".utf8)

    private let heartbeatPath: String
    private let successorPath: String
    private let queue = DispatchQueue(label: "arbutus.claim")
    private let state = Mutex((isLost: false, isReleased: false, checkedAt: ContinuousClock.now))

    /// Waits until the lease is free or has expired, and acquires it.
    ///
    /// - Returns: nil if `stop` returns true first.
    /// - Throws: `RuntimeError` when the folder cannot be written.
    init?(in folder: String, patience: Duration = timeout, stop: () -> Bool) throws {
        var leaseNumber = 0
        var lastHeartbeat = Data?.none
        var unchangedSince = ContinuousClock.now
        while true {
            guard !stop() else { return nil }
            while access("\(folder)/writer-\(leaseNumber + 1)", F_OK) == 0 {
                leaseNumber += 1
                unchangedSince = .now
            }
            let heartbeat =
                leaseNumber == 0
                ? Self.free : FileManager.default.contents(atPath: "\(folder)/writer-\(leaseNumber)/pulse")
            if heartbeat != lastHeartbeat {
                lastHeartbeat = heartbeat
                unchangedSince = .now
            }
            if heartbeat == Self.free || .now - unchangedSince >= patience,
                try RendezvousFolder.createOnce(
                    "\(folder)/writer-\(leaseNumber + 1)", holding: "pulse", Data("0".utf8))
            {
                break
            }
            Thread.sleep(forTimeInterval: 0.1)
        }
        heartbeatPath = "\(folder)/writer-\(leaseNumber + 1)/pulse"
        successorPath = "\(folder)/writer-\(leaseNumber + 2)"
        scheduleHeartbeat(1)
    }

    /// Whether another process has taken over the lease. Any thread may poll this often.
    var isLost: Bool {
        state.withLock { state in
            if .now - state.checkedAt >= .milliseconds(200) {
                state.isLost = state.isLost || access(successorPath, F_OK) == 0
                state.checkedAt = .now
            }
            return state.isLost
        }
    }

    /// Releases the lease, so that the next process can begin at once.
    func release() {
        state.withLock { $0.isReleased = true }
        // If this write fails, the next process waits for the timeout.
        queue.sync { _ = RendezvousFolder.write(Self.free, to: heartbeatPath) }
    }

    private func scheduleHeartbeat(_ count: Int) {
        queue.asyncAfter(deadline: .now() + 1) { [weak self] in
            guard let self, !state.withLock({ $0.isReleased }) else { return }
            _ = RendezvousFolder.write(Data("\(count)".utf8), to: heartbeatPath)
            scheduleHeartbeat(count + 1)
        }
    }
}
