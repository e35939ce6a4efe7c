import Synchronization
import Threads

/// Throttles attempts to guess the node's token. Failed attempts from one IP address queue up with growing
/// delays. A correct attempt waits in the same queue, because a quick response would reveal it.
final class GuessDelay: Sendable {
    private static let maxAddresses = 10_000

    private let queues = Mutex<[String: (failures: Int, blockedUntil: NodeClock.Instant)]>([:])

    func delay(for address: String, isWrong: Bool, now: NodeClock.Instant) -> Duration {
        queues.withLock { queues in
            var queue: (failures: Int, blockedUntil: NodeClock.Instant) =
                queues[address].flatMap { now - $0.blockedUntil < .seconds(60) ? $0 : nil } ?? (0, now)
            if isWrong {
                queue.failures += 1
                queue.blockedUntil = min(
                    max(now, queue.blockedUntil) + .milliseconds(min(1000, 100 * queue.failures)),
                    now + .seconds(10))
                if queues.count >= Self.maxAddresses { queues.remove(at: queues.startIndex) }
                queues[address] = queue
            }
            return max(.zero, queue.blockedUntil - now)
        }
    }
}
