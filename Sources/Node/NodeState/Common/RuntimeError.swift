/// An error of a node, with a message that says what failed, why, and how to fix it.
public struct RuntimeError: Error, Equatable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}
