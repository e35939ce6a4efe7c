import Blobs
import Synchronization

/// What is being copied to this node now. Over a slow link a copy is asked for again while it goes on: a
/// second one beside it would only slow both down.
final class CopiesUnderWay: Sendable {
    private let waiting = Mutex<[ContentHash: [@Sendable () -> Void]]>([:])
    /// Folders with what came of outputs whose copy broke off.
    private let begun = Mutex<[ContentHash: String]>([:])

    /// Begins a copy; `end` must follow.
    ///
    /// - Parameter again: called when the copy that goes on already has ended.
    /// - Returns: false when one goes on already.
    func begin(_ name: ContentHash, otherwise again: @escaping @Sendable () -> Void) -> Bool {
        waiting.withLock { waiting in
            guard waiting[name] == nil else {
                waiting[name]?.append(again)
                return false
            }
            waiting[name] = []
            return true
        }
    }

    func end(_ name: ContentHash) {
        for again in waiting.withLock({ $0.removeValue(forKey: name) }) ?? [] { again() }
    }

    /// Remembers what came of outputs until the copy is begun anew.
    func keep(_ folder: String, of outputs: ContentHash) { begun.withLock { $0[outputs] = folder } }

    /// What came of outputs before; the caller keeps or removes it.
    func takeBegun(_ outputs: ContentHash) -> String? { begun.withLock { $0.removeValue(forKey: outputs) } }
}
