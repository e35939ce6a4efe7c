import Synchronization
import Threads

/// Gives out the permits for requests to hosts that have a limit for the whole cluster.
package protocol PermitSource: Sendable {
    /// Returns whether requests to a host need permits.
    ///
    /// - Parameter host: in lower case, with its port if the URL names one.
    func isLimited(_ host: String) -> Bool

    /// Waits for a permit, and returns its ticket. Returns nil once the node has stopped.
    func acquire(for host: String) -> UInt64?

    /// Returns a permit. The thread that has acquired it calls this.
    func release(_ ticket: UInt64)
}

/// Keeps the requests of this process within the limits of its cluster (Permits.md).
package enum ClusterLimit {
    /// The reason why a request without a permit was not sent.
    static let refusal = "the node is stopping"

    private static let installed = Mutex<(any PermitSource)?>(nil)

    /// The source of permits, or nil in a process that belongs to no cluster.
    package static var source: (any PermitSource)? {
        get { installed.withLock { $0 } }
        set { installed.withLock { $0 = newValue } }
    }

    /// Runs `request` with a permit, if its host needs one. It must not pause or wait for other requests.
    ///
    /// - Returns: nil if the node has stopped, so that the request was not sent.
    static func withPermit<Value>(for host: String, _ request: () -> Value) -> Value? {
        guard let source, source.isLimited(host) else { return request() }
        return Waits.queuing(for: host) {
            source.acquire(for: host)
        } request: { ticket -> Value? in
            guard let ticket else { return nil }
            defer { source.release(ticket) }
            return request()
        }
    }
}
