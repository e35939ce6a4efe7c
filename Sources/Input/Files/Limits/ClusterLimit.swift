import Synchronization
import Threads

/// Gives out the permits for requests to archives that have a limit for the whole cluster. An archive is
/// named by a host, in lower case and with its port if URLs name one, or by `SceneQuery.archive(of:)`.
package protocol PermitSource: Sendable {
    /// Returns whether requests to an archive need permits.
    func isLimited(_ archive: String) -> Bool

    /// Waits for a permit, and returns its ticket. Returns nil once the node or the inquiry has stopped.
    func acquire(for archive: String) -> UInt64?

    /// Returns a permit. The thread that has acquired it calls this.
    func release(_ ticket: UInt64)
}

/// Keeps the requests of this process within the limits of its cluster (Permits.md).
package enum ClusterLimit {
    /// The reason why a request without a permit was not sent.
    static let refusal = "the node is stopping"

    private static let installed = Mutex<(any PermitSource)?>(nil)
    /// The catalogues that have listed files on each host or bucket.
    private static let catalogues = Mutex<[String: Set<String>]>([:])

    /// The source of permits, or nil in a process that knows no limits.
    package static var source: (any PermitSource)? {
        get { installed.withLock { $0 } }
        set { installed.withLock { $0 = newValue } }
    }

    /// Applies limits to this process alone, unless it already has a source of permits.
    package static func applyLocally(_ limits: [String: Int]) {
        installed.withLock { if $0 == nil, !limits.isEmpty { $0 = LocalPermits(limits) } }
    }

    /// Counts the requests to a host or a bucket against the limit of a catalogue that lists files there.
    package static func associate(_ server: String, with catalogue: String) {
        catalogues.withLock { _ = $0[server, default: []].insert(catalogue) }
    }

    /// Returns the archive whose limit applies to a host or a bucket, or nil if there is none. A server's own
    /// limit has priority over that of a catalogue.
    package static func archive(limiting server: String) -> String? {
        guard let source else { return nil }
        let listing = catalogues.withLock { $0[server] ?? [] }
        return ([server] + listing.sorted()).first(where: source.isLimited)
    }

    /// Runs `request` with a permit, if it needs one. It must not pause or wait for other requests.
    ///
    /// - Parameter servers: the hosts and buckets that the request concerns. The first with a limit counts.
    /// - Returns: nil if the node has stopped, so that the request was not sent.
    static func withPermit<Value>(for servers: [String], _ request: () -> Value) -> Value? {
        var checked: Set<String> = []
        var limited: String?
        for server in servers where limited == nil && checked.insert(server).inserted {
            limited = archive(limiting: server)
        }
        guard let source, let limited else { return request() }
        return Waits.queuing(for: limited) {
            source.acquire(for: limited)
        } request: { ticket -> Value? in
            guard let ticket else { return nil }
            defer { source.release(ticket) }
            return request()
        }
    }
}
