// Entries use the geometry types of `Features`, so that module is re-exported.
@_exported public import Features

/// An error for an invalid map entry, file or photo. Its message says what is wrong, where, and what to do.
public typealias EntryError = FeatureError

extension String {
    /// The text with a full stop appended, unless it already ends a sentence.
    var sentence: String { hasSuffix("?") || hasSuffix(".") ? self : self + "." }
}
