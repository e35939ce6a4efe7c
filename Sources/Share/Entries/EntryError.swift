/// Something that is no entry, file or photo, as a sentence: what is wrong, where, what to do.
public struct EntryError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    /// An error with its whole sentence.
    public init(_ description: String) { self.description = description }
}

extension String {
    /// The text with the mark that ends a sentence.
    var sentence: String { hasSuffix("?") || hasSuffix(".") ? self : self + "." }
}
