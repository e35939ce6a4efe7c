import Foundation
import Synchronization
import Threads

/// A peer's patient request that has not been answered yet.
package final class HeldRequest: Sendable {
    /// The request that this thread works on, if any.
    @TaskLocal package static var current: HeldRequest?

    /// Is set once the request has been answered or cancelled, or its link has ended.
    let stop = StopSignal()
    let wait = Mutex<Wait?>(nil)
    private let details = Mutex<(any Encodable & Sendable)?>(nil)

    /// Sets the details that the peer gets with the next progress.
    package func report(_ details: some Encodable & Sendable) { self.details.withLock { $0 = details } }

    /// The `PeerProgress` as JSON. If that fails, the frame still shows that this node works.
    var progress: [UInt8] {
        let details = details.withLock { $0 }.flatMap { try? Data(PeerJSON.encode($0)) }
        return (try? PeerJSON.encode(PeerProgress(wait: wait.withLock { $0 }, details: details))) ?? []
    }
}
