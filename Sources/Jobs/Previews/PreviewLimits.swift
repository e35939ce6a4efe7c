/// Bounds the cost of one preview (Previews.md, Limits).
package enum PreviewLimits {
    /// The most search results that are opened.
    package static let maxScenes = 1000
    /// The most files that are opened.
    package static let maxFiles = 20_000
    /// The most source samples that are decoded.
    package static let maxSamples = 1_000_000_000
    /// The most zones whose numbers are reported.
    static let maxZones = 1000
    /// The most dates of each location in a coarse preview.
    static let coarseDates = 4
    /// With more scenes or square degrees than these, a job's scenes are opened only where they are in view.
    static let wholeJobScenes = 200
    static let wholeJobSquareDegrees = 25.0
}
