/// The simulated CPU cost of moving and writing data, in seconds per gigabyte on a reference core.
/// `scripts/bench cluster` compares the resulting forecasts with real nodes.
public struct DataCosts: Equatable, Sendable {
    /// Reading, encrypting and sending.
    var send = 1.8
    /// Receiving and decrypting.
    var receive = 1.6
    /// Hashing and writing to a disk.
    var store = 1.6
    /// Reading results, and compressing overviews and images.
    var assemble = 1.0
    /// The seconds that the coordinator of a job or sheet spends on each of its tasks, without planning and
    /// assembly. It comes from a profile of a series on 64 nodes.
    var task = 0.003
    /// The seconds that a sheet costs its home node, apart from its scenes and pixels.
    var sheet = 0.1
    /// The seconds that a sheet costs each other node, which learns of it. On 64 nodes, both costs
    /// together were measured as 0.29 s.
    var sheetNews = 0.003

    public init() {}

    /// Returns the share of such a core that a node spends on gossip, heartbeats and open links during a job.
    /// It was measured with eight nodes, and is assumed not to grow beyond that.
    func upkeep(nodes: Int) -> Double { 0.0015 * Double(min(nodes, 8) - 1) }
}
