/// Records which node downloads which bytes of a file on a server, so that the other nodes can fetch them
/// from there (Servers.md, Downloads in a cluster). A wrong or lost entry costs only a second download.
public struct DownloadClaims: Sendable {
    /// The answer for the first part of a range.
    public struct Answer: Equatable, Sendable {
        /// The end of the part.
        public let end: Int
        /// The node that has the part or is downloading it, or nil if the asking node is to download it.
        public let holder: NodeID?
    }

    /// An overlap of up to this many bytes is downloaded again. Requests are rounded to chunks, so those for
    /// neighbouring blocks overlap a little.
    static let maxRepeatedBytes = 32 << 10

    private var ranges: [NodeID: RangeSet<Int>] = [:]

    public init() {}

    /// The number of separate ranges, which decides the memory that the claims take.
    public var count: Int { ranges.values.reduce(0) { $0 + $1.ranges.count } }

    /// Records that a node has these bytes.
    public mutating func record(_ bytes: Range<Int>, on node: NodeID) {
        ranges[node, default: RangeSet()].insert(contentsOf: bytes)
    }

    /// Says from where `node` gets the first part of `bytes`, and records it if that is the server.
    ///
    /// - Parameter holders: the nodes from which it may fetch.
    public mutating func claim(_ bytes: Range<Int>, by node: NodeID, holders: Set<NodeID>) -> Answer {
        let wanted = RangeSet(bytes)
        let held = ranges.compactMap { holder, ranges -> (Range<Int>, NodeID)? in
            guard holder != node, holders.contains(holder) else { return nil }
            return ranges.intersection(wanted).ranges.first {
                $0.count > Self.maxRepeatedBytes || $0 == bytes
            }
            .map { ($0, holder) }
        }
        let first = held.min { ($0.0.lowerBound, $0.1) < ($1.0.lowerBound, $1.1) }
        if let (part, holder) = first, part.lowerBound == bytes.lowerBound {
            return Answer(end: part.upperBound, holder: holder)
        }
        let end = first?.0.lowerBound ?? bytes.upperBound
        record(bytes.lowerBound..<end, on: node)
        return Answer(end: end, holder: nil)
    }
}
