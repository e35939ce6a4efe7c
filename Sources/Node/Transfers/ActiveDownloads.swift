package import Blobs
import Synchronization

/// Tracks the downloads in progress, to prevent duplicates. On a slow link, a download may be requested again
/// before it finishes, and running both would only slow them down.
package final class ActiveDownloads: Sendable {
    private let waiting = Mutex<[ContentHash: [@Sendable () -> Void]]>([:])
    /// The temporary folders of interrupted downloads, by the digest of the outputs.
    private let interrupted = Mutex<[ContentHash: String]>([:])

    package init() {}

    /// Registers a download, which the caller must finish with `end`. If the same download is already
    /// running, this returns false and calls `again` when that one ends.
    package func begin(_ name: ContentHash, otherwise again: @escaping @Sendable () -> Void) -> Bool {
        waiting.withLock { waiting in
            guard waiting[name] == nil else {
                waiting[name]?.append(again)
                return false
            }
            waiting[name] = []
            return true
        }
    }

    package func end(_ name: ContentHash) {
        for again in waiting.withLock({ $0.removeValue(forKey: name) }) ?? [] { again() }
    }

    /// Remembers the folder of an interrupted download, so that it can be resumed.
    package func keep(_ folder: String, of outputs: ContentHash) {
        interrupted.withLock { $0[outputs] = folder }
    }

    /// Returns the folder of an interrupted download. The caller must reuse or remove it.
    package func takeInterrupted(_ outputs: ContentHash) -> String? {
        interrupted.withLock { $0.removeValue(forKey: outputs) }
    }
}
