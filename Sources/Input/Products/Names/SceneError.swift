/// Reports an input that cannot be read as a scene. The message names the input, the cause and the remedy.
public struct SceneError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    /// Whether only the band names were not recognised, so that the input may still be a generic raster.
    package let isAboutBands: Bool

    public init(_ description: String) { self.init(description, isAboutBands: false) }

    package init(_ description: String, isAboutBands: Bool) {
        self.description = description
        self.isAboutBands = isAboutBands
    }
}
