/// What a reflectance below zero becomes.
public enum ClampRule: String, Codable, CaseIterable, Sendable { case zero, keep }

/// How the samples of another lattice become ours (Grid.md, Resampling).
public enum Resampling: String, Codable, CaseIterable, Sendable { case nearest, bilinear, cubic }

/// What pixels are made of that are at least twice as large as a scene's (Grid.md, Resampling).
public enum AveragingRule: String, Codable, CaseIterable, Sendable {
    case samples
    /// The coarser resolutions that a JPEG 2000 holds.
    case wavelet
    /// These, and the overviews that a GeoTIFF holds.
    case overviews
}
