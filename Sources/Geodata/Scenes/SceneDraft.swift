import Mosaic

/// What names and metadata tell of an acquisition.
struct Acquisition: Equatable {
    /// A name to show: the product's, the item's or the folder's.
    var id: String
    var sensor: Scene.Sensor
    /// Whose band numbers it has, where that is known.
    var satellite: Satellite?
    /// `L1C`, `L2A`, …
    var level: String?
    /// Seconds since 1970, UTC.
    var acquired: Double?
    /// Percent.
    var cloudCover: Double?
    /// Sentinel-2 tile, `33TWM`.
    var tile: String?
    /// `S2A_20230815T095031`, see `ProductName.datatake`.
    var datatake: String?
    /// The beginning of the data strip: pieces of one datatake that complete each other differ in it.
    var strip: String?
    /// When it was processed, in seconds since 1970; later ones replace earlier ones of one baseline.
    var generated: Double?
    /// Processing baseline, 5.09.
    var baseline: Double?
    /// Whether it is Theia's `SRE`, which is not corrected for slopes, as `FRE` of the same acquisition is.
    var isUncorrected = false

    /// A number that can be a percentage; metadata say NaN and −1 for what they do not know.
    static func percent(_ value: Double) -> Double? { (0...100).contains(value) ? value : nil }

    /// A number that can be a processing baseline.
    static func baseline(_ value: Double) -> Double? { (0..<100).contains(value) ? value : nil }
}

/// A scene as names and metadata tell it, before any raster is opened.
struct SceneDraft: Equatable {
    /// Where one band lies and what its numbers mean.
    struct Source: Equatable {
        var address: String
        /// The band's number in its file, from 1.
        var number = 1
        var evidence = RadiometryEvidence()

        /// Read from this machine's disks rather than over a network.
        var isLocal: Bool { SourceAddress.isLocal(address) }
    }

    /// What messages call it: the address that the user gave.
    var address: String
    /// Reads its files.
    var files = SceneFiles()
    var about: Acquisition
    /// Where it has data, if its metadata say so.
    var footprint: Footprint?
    /// Whether a search found it, rather than that somebody named it.
    var isFound = false
    /// By common band name, and `scl` for the classification.
    var sources: [String: Source] = [:]
    /// Whether the product's metadata should list offsets and list none.
    var lostOffsets = false
    /// Whether the product has a classification and its file is gone.
    var lostClassification = false
    /// Bands that the product lists and whose files are gone, by common name.
    var lostBands: [String] = []
    var warnings: [String] = []
}
