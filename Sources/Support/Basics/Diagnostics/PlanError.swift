/// An error in making or validating a job's plan, with a message for the user.
public struct PlanError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}
