/// Something that is no shape, or no file with shapes, as a sentence: what is wrong, where, what to do.
public struct FeatureError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    /// An error with its whole sentence.
    public init(_ description: String) { self.description = description }
}
