/// A source that gives no scene, as a sentence: which one, why, what to do.
public struct SceneError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    /// Whether it is the names of its bands that are not understood: they may still be plain numbers.
    let isAboutBands: Bool

    public init(_ description: String) { self.init(description, isAboutBands: false) }

    init(_ description: String, isAboutBands: Bool) {
        (self.description, self.isAboutBands) = (description, isAboutBands)
    }
}
