/// An error that prevents a job from starting or continuing. Its message gives the cause and the remedy.
public struct EngineError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}
