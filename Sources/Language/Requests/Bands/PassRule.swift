/// Which scenes of a product are one pass.
public struct PassRule: Codable, Hashable, Sendable {
    /// Products of the same satellites share it.
    public let constellation: String
    /// The longest pass.
    public let seconds: Double

    public init(constellation: String, seconds: Double) {
        (self.constellation, self.seconds) = (constellation, seconds)
    }
}
