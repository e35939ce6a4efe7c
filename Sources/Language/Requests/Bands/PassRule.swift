/// Defines which scenes of a product belong to the same satellite pass.
public struct PassRule: Codable, Hashable, Sendable {
    /// The name of the constellation, which all products of the same satellites share.
    public let constellation: String
    /// The maximum duration of a pass.
    public let seconds: Double

    public init(constellation: String, seconds: Double) {
        self.constellation = constellation
        self.seconds = seconds
    }
}
