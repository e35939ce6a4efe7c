// An entry's shape is that of a feature, so whoever has entries sees what shapes can do.
@_exported public import Features

/// Something that is no entry, file or photo, as a sentence: what is wrong, where, what to do.
public typealias EntryError = FeatureError

extension String {
    /// The text with the mark that ends a sentence.
    var sentence: String { hasSuffix("?") || hasSuffix(".") ? self : self + "." }
}
