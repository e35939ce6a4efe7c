/// Reports an invalid geometry or vector file. The message says what is wrong, where, and what to do.
public struct FeatureError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    /// Creates an error with its complete message.
    public init(_ description: String) { self.description = description }
}
