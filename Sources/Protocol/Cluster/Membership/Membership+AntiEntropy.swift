// Anti-entropy repairs the membership changes that gossip missed. Two nodes compare a 16-byte digest of their
// tables, then 256 bucket digests, and exchange only the rows of differing buckets (Demers et al., PODC 1987,
// section 1.3).

extension Membership {
    /// The digest over the table and ourselves.
    var root: MemberTable.Root {
        let contribution = localDigest
        let low = contribution == 0 ? 0 : SeededGenerator.scramble(contribution ^ 0xA5A5_A5A5_A5A5_A5A5)
        return MemberTable.Root(high: table.root.high ^ contribution, low: table.root.low ^ low)
    }

    private var localDigest: UInt64 {
        guard let record, phase == .running else { return 0 }
        return MemberTable.digest(
            of: Member(record: record, status: .alive, version: record.version, now: now))
    }

    private var digests: [UInt64] {
        var all = table.buckets
        all[MemberTable.bucket(me)] ^= localDigest
        return all
    }

    /// Sends our digests to one member, and closes links that nobody uses.
    mutating func compareTables() {
        nextComparison =
            now
            + generator.span(
                from: configuration.antiEntropyInterval * 0.75, to: configuration.antiEntropyInterval * 1.25)
        closeIdleLinks()
        guard !configuration.fault.isInjected.noAntiEntropy else { return }
        for slot in chooseConnected(1) {
            send(.digest(root, keys: keys.table.digest), [], to: slot)
        }
    }

    private mutating func closeIdleLinks() {
        let keep = ringSuccessor()
        for slot in 0..<table.count where table.rows[slot].link == .dialled && slot != keep {
            let row = table.rows[slot]
            if !row.prefersLink, now - row.linkUsed >= configuration.idleLink, !keepsLink(to: slot) {
                close(slot)
            }
        }
    }

    /// Compares a member's digests with ours, and resolves any difference over a link.
    mutating func compared(_ theirs: MemberTable.Root, _ keyDigest: UInt64, by peer: NodeID) {
        guard let slot = table.slot(of: peer), !configuration.fault.isInjected.noAntiEntropy else { return }
        let tablesDiffer = theirs != root
        let keysDiffer = keyDigest != keys.table.digest
        guard tablesDiffer || keysDiffer else { return }
        guard table.rows[slot].link.isUp else { return dial(slot) }
        if tablesDiffer { sendBuckets(slot) }
        if keysDiffer { sendKeys(slot) }
    }

    mutating func sendBuckets(_ slot: Int) {
        guard !configuration.fault.isInjected.noAntiEntropy || table.present < 2 else { return }
        outbox.append(.sendFrame(.buckets(digests), to: table.rows[slot].id))
    }

    /// Answers another table's bucket digests with our rows in the buckets that differ.
    mutating func answer(_ theirs: [UInt64], _ slot: Int) {
        let peer = table.rows[slot].id
        guard theirs.count == 256 else { return outbox.append(.dropped(peer, .implausible)) }
        let ours = digests
        let differing = (0..<256).filter { ours[$0] != theirs[$0] }.map(UInt8.init)
        guard !differing.isEmpty else { return }
        // A newcomer differs nearly everywhere. It also needs the dead members, which digests omit.
        let isNewcomer = differing.count * 2 > ours.count { $0 != 0 }
        let wanted = isNewcomer ? (0...255).map(UInt8.init) : differing
        sendEntries(of: wanted, to: peer, asking: true) { _ in true }
    }

    /// Sends the dead members, which digests omit. A new node might otherwise retire a key that one of them
    /// needs. In a large table, it gets them with the other rows.
    mutating func sendDead(to peer: NodeID) {
        guard table.count <= 64, !configuration.fault.isInjected.noAntiEntropy else { return }
        sendEntries(of: (0...255).map(UInt8.init), to: peer, asking: false) { !$0.status.isPresent }
    }

    /// Merges another table's rows, and answers with ours where they are newer.
    mutating func merge(_ entries: [TableEntry], _ wanted: [UInt8], _ slot: Int) {
        let peer = table.rows[slot].id
        var probesLeft = configuration.probesPerMerge
        var theirs: [NodeID: TableEntry] = [:]
        isMergingLargeTable = entries.count > configuration.gossipedMerge
        defer { isMergingLargeTable = false }
        let offset = entries.isEmpty ? 0 : generator.below(entries.count)
        for position in entries.indices {
            let entry = entries[(position + offset) % entries.count]
            theirs[entry.record.id] = entry
            if merge(entry, from: peer, mayDoubt: probesLeft > 0) { probesLeft -= 1 }
        }
        guard !wanted.isEmpty else { return }
        sendEntries(of: wanted, to: peer, asking: false) { row in
            guard let same = theirs[row.id] else { return true }
            return (row.version, row.status, row.start) > (same.version, same.status, same.record.start)
        }
    }

    /// Sends rows in frames of whole buckets, each at most the chunk limit plus one bucket.
    private mutating func sendEntries(
        of wanted: [UInt8], to peer: NodeID, asking: Bool, where isNews: (Member) -> Bool
    ) {
        var asked = [Bool](repeating: false, count: 256)
        for bucket in wanted { asked[Int(bucket)] = true }
        var rows = [TableEntry]()
        var buckets = [UInt8]()
        var size = 0
        var current = -1
        for row in rowsWithOurs() {
            let bucket = MemberTable.bucket(row.id)
            guard asked[bucket], row.id != peer || !row.status.isPresent else { continue }
            if bucket != current, size > configuration.chunkLimit {
                outbox.append(.sendFrame(.entries(rows, wanted: []), to: peer))
                rows = []
                size = 0
            }
            current = bucket
            if isNews(row) {
                rows.append(
                    TableEntry(
                        record: row.record, version: row.version, status: row.status,
                        hasShutDown: row.hasShutDown))
                size += rows[rows.count - 1].encodedSize
            }
        }
        buckets = asking ? wanted : []
        if asking || !rows.isEmpty { outbox.append(.sendFrame(.entries(rows, wanted: buckets), to: peer)) }
    }

    /// All rows in the order of their ids, ours among them.
    private func rowsWithOurs() -> [Member] {
        var rows = table.ring.map { table.rows[Int($0)] }
        guard let record, phase == .running else { return rows }
        let localRow = Member(record: record, status: .alive, version: record.version, now: now)
        rows.insert(localRow, at: rows.firstIndex { $0.id > me } ?? rows.count)
        return rows
    }
}
