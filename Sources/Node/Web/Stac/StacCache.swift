import Basics
import Synchronization

/// A bounded cache of parsed STAC items, keyed by the digest of the outputs that they describe.
final class StacCache: Sendable {
    private let items = Mutex<[String: JSONValue]>([:])

    func item(_ key: String) -> JSONValue? { items.withLock { $0[key] } }

    func keep(_ item: JSONValue, _ key: String) {
        items.withLock { items in
            if items.count >= 1024, let one = items.keys.first { items[one] = nil }
            items[key] = item
        }
    }
}
