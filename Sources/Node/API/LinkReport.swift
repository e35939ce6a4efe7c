/// Says in the response of `GET /members` that one live node cannot connect to another.
public struct LinkReport: Codable, Equatable, Sendable {
    /// The id of the node that cannot connect.
    public let from: String
    /// The id of the node to which it cannot connect.
    public let to: String
    /// The address of `to`, with the port to open.
    public let address: String
    /// `noAnswer`, `refused` or `largePackets`.
    public let obstacle: String
    /// `oneWay` if the nodes work together through the connections that `to` opens, and otherwise `broken`.
    public let state: String

    package init(from: String, to: String, address: String, obstacle: String, state: String) {
        self.from = from
        self.to = to
        self.address = address
        self.obstacle = obstacle
        self.state = state
    }
}
