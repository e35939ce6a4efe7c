// Two nodes synchronise their job tables (anti-entropy) with a hash tree: a root, 256 buckets, and 64 slices
// of each large bucket. Traffic thus grows with the difference, and hardly with the table (Jobs.md, The job
// table).

extension JobTable {
    static let bucketCount = 256
    /// The number of digests in a `slices` message. With 100,000 jobs, a slice has six headers.
    public static let sliceCount = 64
    /// A bucket with more headers is compared by slices.
    static let smallBucket = 8
    /// The number of large buckets per exchange. A new node gets a large table in several exchanges.
    static let bucketsAtOnce = 16

    /// Starts an exchange with `peer`. A node does this every 10 s with a random member.
    public func compare(with peer: NodeID) -> [Action] {
        guard !fault.isInjected.booksNeverCompared else { return [] }
        return [.send(Self.root(of: bucketSums), to: peer)]
    }

    /// Handles a message of the exchange.
    public mutating func received(_ message: JobTableMessage, from peer: NodeID, now: Instant) -> [Action] {
        switch message {
        case .root:
            return Self.root(of: bucketSums) == message
                ? [] : [.send(.buckets(bucketSums, answer: true), to: peer)]
        case .buckets(let theirs, let answer):
            guard theirs.count == Self.bucketCount else {
                return [.drop(peer, reason: "\(theirs.count) buckets instead of 256")]
            }
            return compare(theirs, answer: answer, peer, now)
        case .slices(let bucket, let theirs, let answer):
            guard theirs.count == Self.sliceCount else {
                return [.drop(peer, reason: "\(theirs.count) slices instead of \(Self.sliceCount)")]
            }
            let ours = sliceSums(Int(bucket))
            let differing = buckets[Int(bucket)].filter { ours[Self.slice($0)] != theirs[Self.slice($0)] }
            let reply: [Action] = answer ? [.send(.slices(bucket, ours, answer: false), to: peer)] : []
            return reply + send(differing.sorted(), to: peer, now)
        case .want(let jobs):
            guard jobs.count <= Self.chunk else {
                return [.drop(peer, reason: "asks for \(jobs.count) headers at once")]
            }
            return send(jobs, to: peer, now)
        case .headers(let aged):
            guard aged.count <= Self.chunk else {
                return [.drop(peer, reason: "\(aged.count) headers at once")]
            }
            return aged.flatMap { aged in
                noteAnswer(aged, now: now)
                return received(aged, from: peer, now: now)
            }
        }
    }

    /// Sends the headers of small buckets that differ, and the slices of some large ones.
    private mutating func compare(_ theirs: [UInt64], answer: Bool, _ peer: NodeID, _ now: Instant)
        -> [Action]
    {
        let ours = bucketSums
        var sentSums = ours
        var differing = [JobID]()
        var slices = [Action]()
        let first = nextBucket
        for step in 0..<Self.bucketCount {
            let bucket = (first + step) % Self.bucketCount
            guard ours[bucket] != theirs[bucket] else { continue }
            guard buckets[bucket].count > Self.smallBucket else {
                differing += buckets[bucket]
                continue
            }
            // Reporting the bucket as equal keeps the peer from starting the same comparison.
            sentSums[bucket] = theirs[bucket]
            guard slices.count < Self.bucketsAtOnce else { continue }
            slices.append(.send(.slices(UInt8(bucket), sliceSums(bucket), answer: true), to: peer))
            nextBucket = (bucket + 1) % Self.bucketCount
        }
        let reply: [Action] = answer ? [.send(.buckets(sentSums, answer: false), to: peer)] : []
        return reply + slices + send(differing.sorted(), to: peer, now)
    }

    // MARK: Digests

    private static func hash(_ id: JobID) -> UInt64 { scrambled(id.high ^ scrambled(id.low)) }

    static func bucket(_ id: JobID) -> Int { Int(hash(id) >> 56) }

    private static func slice(_ id: JobID) -> Int { Int(hash(id) >> 50) % sliceCount }

    private static func root(of sums: [UInt64]) -> JobTableMessage {
        var (high, low): (UInt64, UInt64) = (0, 0)
        for (index, sum) in sums.enumerated() {
            high = scrambled(high ^ sum)
            low = low &+ scrambled(sum ^ UInt64(index))
        }
        return .root(high, low)
    }

    private func sliceSums(_ bucket: Int) -> [UInt64] {
        var sums = [UInt64](repeating: 0, count: Self.sliceCount)
        for header in buckets[bucket].lazy.compactMap({ self[$0] }) {
            sums[Self.slice(header.id)] &+= header.comparisonHash
        }
        return sums
    }

    /// Sends the headers of these jobs.
    func send(_ jobs: [JobID], to peer: NodeID, _ now: Instant) -> [Action] {
        messages(withHeadersOf: jobs, now).map { .send($0, to: peer) }
    }

    func messages(withHeadersOf jobs: [JobID], _ now: Instant) -> [JobTableMessage] {
        let aged = jobs.compactMap { id in
            self[id].map {
                AgedHeader(header: $0, finishedFor: age(ofEnded: id, now: now + clockLag) ?? .zero)
            }
        }
        return stride(from: 0, to: aged.count, by: Self.chunk).map {
            .headers(Array(aged[$0..<min($0 + Self.chunk, aged.count)]))
        }
    }
}
