/// Says whether negative reflectance is clamped to zero or kept.
public enum ClampRule: String, Codable, CaseIterable, Sendable { case zero, keep }

/// The method that resamples a scene to the job's pixel grid (Grid.md, Resampling).
public enum Resampling: String, Codable, CaseIterable, Sendable {
    case nearest, bilinear, cubic, mode, sum

    /// Whether the method weights each sample by the area that it shares with the output pixel.
    public var isByArea: Bool { self == .mode || self == .sum }
}

/// The data that is averaged when downsampling by a factor of two or more (Grid.md, Resampling).
public enum AveragingRule: String, Codable, CaseIterable, Sendable {
    case samples
    /// Uses the reduced resolution levels of JPEG 2000 files.
    case wavelet
    /// Uses GeoTIFF overviews as well as JPEG 2000 levels.
    case overviews
}
