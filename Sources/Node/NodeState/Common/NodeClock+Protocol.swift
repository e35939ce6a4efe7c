public import Cluster
public import Threads

extension NodeClock {
    /// The present time as the cluster protocol counts it.
    public var protocolTime: Cluster.Instant { now.protocolTime }
}

extension NodeClock.Instant {
    /// The same time as the cluster protocol counts it.
    public var protocolTime: Cluster.Instant {
        let (seconds, attoseconds) = sinceBoot.components
        return Cluster.Instant(nanoseconds: seconds * 1_000_000_000 + attoseconds / 1_000_000_000)
    }
}
