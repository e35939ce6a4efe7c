/// Queues the members to gossip about: deaths, then suspicions, then joins, each with unsent entries first
/// (SWIM section 4.1; Members.md, Gossip). It holds only ids. The status is read from the member table when a
/// packet is made, so a newer one replaces an older one without a search.
struct RumourQueue: Sendable {
    struct Entry: Equatable, Sendable {
        let subject: NodeID
        /// The entry is stale unless this equals `Member.rumour`.
        let number: UInt32
    }

    /// A FIFO queue with amortised constant-time removal.
    private struct FIFO: Sendable {
        var entries: [Entry] = []
        var head = 0
        var count: Int { entries.count - head }

        mutating func popFirst() -> Entry? {
            guard head < entries.count else { return nil }
            let first = entries[head]
            head += 1
            if head == entries.count {
                entries.removeAll(keepingCapacity: true)
                head = 0
            } else if head >= 64, head * 2 >= entries.count {
                entries.removeFirst(head)
                head = 0
            }
            return first
        }
    }

    /// There are two queues each for deaths, suspicions and joins. The even index has the unsent entries, and
    /// the next odd one has those that were sent before.
    private var lines = [FIFO](repeating: FIFO(), count: 6)
    private var lastNumber: UInt32 = 0
    private(set) var count = 0

    var isEmpty: Bool { count == 0 }

    /// Queues a rumour and returns the number that makes earlier entries about the subject void.
    mutating func add(_ subject: NodeID, _ status: MemberStatus) -> UInt32 {
        lastNumber &+= 1
        let line =
            switch status {
            case .dead, .left: 0
            case .suspect: 2
            case .alive: 4
            }
        lines[line].entries.append(Entry(subject: subject, number: lastNumber))
        count += 1
        return lastNumber
    }

    /// Removes the next entry, and returns it with the index of its queue.
    mutating func next() -> (entry: Entry, line: Int)? {
        guard count > 0 else { return nil }
        for line in lines.indices {
            if let entry = lines[line].popFirst() {
                count -= 1
                return (entry, line)
            }
        }
        return nil
    }

    /// Requeues an entry that did not fit or has rounds left. One that was sent goes behind unsent ones.
    mutating func putBack(_ entry: Entry, line: Int, wasSent: Bool) {
        lines[wasSent ? line | 1 : line].entries.append(entry)
        count += 1
    }

    /// Drops entries that are void, when they have piled up.
    mutating func compact(isCurrent: (Entry) -> Bool) {
        count = 0
        for line in lines.indices {
            let kept = lines[line].entries[lines[line].head...].filter(isCurrent)
            lines[line] = FIFO(entries: Array(kept))
            count += kept.count
        }
    }
}
