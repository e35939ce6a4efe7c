/// A disk error of the blob store. Its message says what failed, in which file, and what to do.
public struct StoreError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}
