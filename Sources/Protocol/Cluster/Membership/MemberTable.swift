/// The table of all other members. Each row has a fixed slot (array index), which a hash index finds by node
/// id. Digests of the live members are updated incrementally, so two tables can be compared in 16 bytes.
public struct MemberTable: Sendable {
    /// The digest of a whole table. Below it are 256 buckets by the first byte of the node id (Members.md).
    public struct Root: Hashable, Sendable {
        public let high: UInt64
        public let low: UInt64

        public init(high: UInt64, low: UInt64) {
            self.high = high
            self.low = low
        }
    }

    public let me: NodeID
    /// The members, indexed by slot.
    public private(set) var rows: [Member] = []
    /// The slots in ascending order of node id.
    private(set) var ring: [Int32] = []
    /// A hash index with linear probing. Each entry is a slot plus one, or zero if empty. The size is a power
    /// of two, at least twice the number of rows.
    private var index: [Int32] = Array(repeating: 0, count: 16)
    /// The number of members with each status, indexed by its raw value.
    private var counts = [0, 0, 0, 0]
    private(set) var buckets = [UInt64](repeating: 0, count: 256)
    private var rootHigh: UInt64 = 0
    private var rootLow: UInt64 = 0
    /// Counts changes of the set of present members, which invalidate the cached ring successor.
    private(set) var presenceChanges = 0

    init(me: NodeID) { self.me = me }

    /// The number of members, including dead ones.
    public var count: Int { rows.count }
    /// Returns the number of members with a status.
    public func count(_ status: MemberStatus) -> Int { counts[Int(status.rawValue)] }
    /// Members alive or suspect, ourselves not counted.
    var present: Int { counts[0] + counts[1] }
    var root: Root { Root(high: rootHigh, low: rootLow) }

    func slot(of id: NodeID) -> Int? {
        let mask = index.count - 1
        var at = MemberTable.firstProbeIndex(id, mask)
        while true {
            let entry = index[at]
            if entry == 0 { return nil }
            if rows[Int(entry) - 1].id == id { return Int(entry) - 1 }
            at = (at + 1) & mask
        }
    }

    /// The row of a member.
    public subscript(id: NodeID) -> Member? { slot(of: id).map { rows[$0] } }

    /// Adds a row for a member that the table does not hold, and returns its slot.
    mutating func insert(_ member: Member) -> Int {
        invariant(slot(of: member.id) == nil, "member \(member.id) is inserted twice")
        let slot = rows.count
        rows.append(member)
        ring.insert(Int32(slot), at: position(of: member.id))
        if rows.count * 2 > index.count { rebuildIndex() } else { addToIndex(slot) }
        counts[Int(member.status.rawValue)] += 1
        toggle(slot)
        presenceChanges += 1
        return slot
    }

    /// Changes one row, and updates the counts and digests.
    mutating func update(_ slot: Int, _ change: (inout Member) -> Void) {
        let old = rows[slot].status
        toggle(slot)
        change(&rows[slot])
        toggle(slot)
        if old != rows[slot].status {
            counts[Int(old.rawValue)] -= 1
            counts[Int(rows[slot].status.rawValue)] += 1
            presenceChanges += 1
        }
    }

    /// Changes fields of a row that affect neither the counts nor the digests.
    mutating func updateLocalFields(_ slot: Int, _ change: (inout Member) -> Void) { change(&rows[slot]) }

    /// Removes rows; the slots of the others move, so nobody may hold one across this call.
    mutating func removeAll(where gone: (Member) -> Bool) {
        let kept = rows.filter { !gone($0) }
        guard kept.count < rows.count else { return }
        var fresh = MemberTable(me: me)
        for member in kept { _ = fresh.insert(member) }
        fresh.presenceChanges = presenceChanges + 1
        self = fresh
    }

    /// The next present member after ourselves on the ring of NodeIDs; nil when alone.
    func successor() -> Int? {
        let start = position(of: me)
        for step in 0..<ring.count {
            let slot = Int(ring[(start + step) % ring.count])
            if rows[slot].status.isPresent { return slot }
        }
        return nil
    }

    /// Up to `count` different members alive or suspect, none of them `excluded`, chosen evenly.
    func choose(_ count: Int, excluding excluded: NodeID?, _ generator: inout SeededGenerator) -> [Int] {
        var chosen: [Int] = []
        guard present > 0, count > 0 else { return chosen }
        let candidates = present
        // Drawing rows at random is slow if few are eligible, so a partial shuffle is used then.
        if candidates <= count * 4 || candidates * 4 < rows.count {
            var all = ring.map(Int.init).filter { rows[$0].status.isPresent && rows[$0].id != excluded }
            for i in 0..<min(count, all.count) {
                all.swapAt(i, i + generator.below(all.count - i))
                chosen.append(all[i])
            }
            return chosen
        }
        while chosen.count < count {
            let slot = generator.below(rows.count)
            guard rows[slot].status.isPresent, rows[slot].id != excluded, !chosen.contains(slot) else {
                continue
            }
            chosen.append(slot)
        }
        return chosen
    }

    /// Returns a member's contribution to the digests. It is zero for absent members, so that forgetting one
    /// does not make two tables differ.
    static func digest(of member: Member) -> UInt64 {
        guard member.status.isPresent else { return 0 }
        let idHash = SeededGenerator.scramble(member.id.short &+ 0x51_7C_C1_B7_27_22_0A_95)
        let processHash = SeededGenerator.scramble(
            member.record.version.bits &+ SeededGenerator.scramble(member.start.bits))
        return SeededGenerator.scramble(idHash ^ processHash &+ idHash)
    }

    /// Adds or removes a row's contribution by XOR.
    private mutating func toggle(_ slot: Int) {
        let contribution = MemberTable.digest(of: rows[slot])
        buckets[MemberTable.bucket(rows[slot].id)] ^= contribution
        rootHigh ^= contribution
        rootLow ^= contribution == 0 ? 0 : SeededGenerator.scramble(contribution ^ 0xA5A5_A5A5_A5A5_A5A5)
    }

    static func bucket(_ id: NodeID) -> Int { Int(id.short >> 56) }

    @inline(__always)
    private static func firstProbeIndex(_ id: NodeID, _ mask: Int) -> Int {
        Int(truncatingIfNeeded: (id.short &* 0x9E37_79B9_7F4A_7C15) >> 32) & mask
    }

    private mutating func addToIndex(_ slot: Int) {
        let mask = index.count - 1
        var at = MemberTable.firstProbeIndex(rows[slot].id, mask)
        while index[at] != 0 { at = (at + 1) & mask }
        index[at] = Int32(slot + 1)
    }

    private mutating func rebuildIndex() {
        index = Array(repeating: 0, count: index.count * 2)
        for slot in rows.indices { addToIndex(slot) }
    }

    /// Returns the index at which `id` is, or would be inserted, in `ring`.
    private func position(of id: NodeID) -> Int {
        var (low, high) = (0, ring.count)
        while low < high {
            let middle = (low + high) / 2
            if rows[Int(ring[middle])].id < id { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
