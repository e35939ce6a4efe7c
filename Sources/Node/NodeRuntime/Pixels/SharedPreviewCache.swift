import Blobs
import NodeWork
import Previews
import Synchronization
import Threads

/// Holds the cache of a node's previews, and frees it when it is old or unused.
final class SharedPreviewCache: Sendable {
    /// After this time, catalogues and servers are asked again.
    private static let maxAge = Duration.seconds(600)
    private static let maxIdleTime = Duration.seconds(300)

    private let resources: NodeResources
    private let state = Mutex<(cache: PreviewCache, began: NodeClock.Instant, used: NodeClock.Instant)?>(nil)

    init(_ resources: NodeResources) { self.resources = resources }

    /// Returns the cache for a preview that begins now.
    func take() -> PreviewCache {
        let now = resources.clock.now
        resources.clock.after(Self.maxIdleTime) { [weak self] in
            _ = self?.state.withLock { $0?.used == now ? $0.take() : nil }
        }
        return state.withLock { state in
            let kept = state.flatMap { now - $0.began < Self.maxAge ? $0 : nil }
            let cache =
                kept?.cache ?? PreviewCache(limits: resources.limits, spillFolder: resources.store.folder)
            state = (cache, kept?.began ?? now, now)
            return cache
        }
    }
}
