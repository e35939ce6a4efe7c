/// A request that no plan can satisfy, as a sentence.
public struct PlanError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}
