/// From digital number to reflectance: ρ = scale · (DN + offset), the offset in DN (Radiometry.md).
public struct Radiometry: Codable, Hashable, Sendable {
    /// Which rule of Radiometry.md gave the numbers; `plan` shows it.
    public enum Origin: String, Codable, Sendable {
        case productMetadata, offsetAlreadyApplied, rasterBands, processingBaseline, earthDaily
        case fileScaleAndOffset, option, assumed, profile, scaleOption, plain

        /// Why a band has its offset, for people.
        public var reason: String {
            switch self {
            case .productMetadata: "specified by the product's XML"
            case .offsetAlreadyApplied: "applied already"
            case .rasterBands: "specified by the item (raster:bands)"
            case .processingBaseline: "implied by the processing baseline"
            case .earthDaily: "added to all EarthDaily mosaics"
            case .fileScaleAndOffset: "specified by the file"
            case .option: "set by `offset`"
            case .assumed: "assumed"
            case .profile: "specified by the product's profile"
            case .scaleOption: "set by `scale`"
            case .plain: "plain numbers, as stored"
            }
        }
    }

    public var scale: Double
    /// Added to the DN before scaling; −1000 for Sentinel-2 products of baseline 04.00 and later.
    public var offset: Double
    public var origin: Origin
    /// True for numbers that are no reflectance: `clamp` leaves them alone.
    public var keepsSign: Bool?

    /// The lowest value that it gives under a rule.
    public func least(_ clamp: ClampRule) -> Float { clamp == .zero && keepsSign != true ? 0 : -.infinity }

    public init(scale: Double, offset: Double, origin: Origin) {
        self.scale = scale
        self.offset = offset
        self.origin = origin
    }
}

/// What a file holds of a band beside all of its samples.
public enum CoarserLevels: Codable, Sendable {
    /// Those of a JPEG 2000, without the last steps.
    case wavelet
    /// Of a GeoTIFF, as whoever wrote it made them.
    case overview
}

/// One band of a scene: where its samples are and what they mean.
public struct Band: Codable, Hashable, Sendable {
    public var file: SourceFile
    /// The band's number in its file, from 1.
    public var number: Int
    /// The band's own grid, read from the file and never from an item.
    public var grid: Grid
    public var sample: SampleType
    /// The first of its values without data.
    public var nodata: Double?
    /// The others, and its valid range.
    public var gaps: SampleGaps?
    /// true: it declares no value without data, and the `usualFill` of its type is none.
    public var assumesFill: Bool?
    /// true: its numbers are codes, which are never blended.
    /// It is false for a layer of integers that are known to be measurements.
    public var isClasses: Bool?
    /// true for a mask that a formula reads as it is stored.
    public var isMask: Bool?
    public var unit: String?
    /// What 0 says; nil: DN 0 and 65535 of integer bands are nodata, too (Radiometry.md).
    public var zero: ZeroMeaning?
    /// Where `zero` is `.fill` and each band has a file of its own: the files of the others.
    public var companions: [SourceFile]?
    /// Of a classification: what its bits say; nil: its samples are SCL classes.
    public var flags: QualityFlags?
    /// Of a mask that the user brought: what its numbers say.
    public var maskNumbers: MaskNumbers?
    /// Of a classification that a product's profile describes.
    public var coding: MaskCoding?
    /// Of a classification: those in further files, in the same system. The class that hides most counts.
    public var parts: [Band]?
    /// Of a band of a cube.
    public var chunks: BandChunks?
    /// The extent of all adjoining tiles of its date, if the job averages them into coarser pixels.
    public var tiling: Grid?
    public var radiometry: Radiometry
    /// How often columns and rows were halved. Set while a task is rendered, and nil in plans (`halved`).
    public var halvings: Int?
    /// Where the samples of a `halved` band come from.
    public var coarser: CoarserLevels?

    public init(
        file: SourceFile, number: Int, grid: Grid, sample: SampleType, nodata: Double?,
        zero: ZeroMeaning? = nil, flags: QualityFlags? = nil, radiometry: Radiometry
    ) {
        self.file = file
        self.number = number
        self.grid = grid
        self.sample = sample
        self.nodata = nodata
        self.zero = zero
        self.flags = flags
        self.radiometry = radiometry
    }

    /// The files that are read for the band.
    public var files: [SourceFile] { [file] + (companions ?? []) + (parts ?? []).map(\.file) }

    /// How it is resampled in a job with this rule.
    public func resampling(_ rule: Resampling) -> Resampling { isClasses == true ? .nearest : rule }

    /// The same band as its file holds it with half the columns and rows `times` times.
    ///
    /// A sample of a wavelet stands for the surroundings of the first one of each cell, not for the cell:
    /// hence the grid.
    public func halved(_ times: Int, by levels: CoarserLevels) -> Band {
        var band = self
        let cell = 1 << times
        let shift = levels == .wavelet ? Double(cell - 1) / 2 : 0
        (band.halvings, band.coarser) = (times, levels)
        band.grid.originX -= shift * grid.pixelWidth
        band.grid.originY += shift * grid.pixelHeight
        band.grid.pixelWidth *= Double(cell)
        band.grid.pixelHeight *= Double(cell)
        band.grid.columns = band.count(of: grid.columns)
        band.grid.rows = band.count(of: grid.rows)
        return band
    }

    /// How many of `whole` columns or rows of its file it has.
    public func count(of whole: Int) -> Int {
        let times = halvings ?? 0
        return (whole + 1 << times - 1) >> times
    }

    /// How many pixels of the whole band a sample of the halved one reaches in each direction from its
    /// middle; 0 for the whole one. Each step of the wavelet 5/3 adds two samples of its own; 9/7 has little
    /// beyond.
    public var reach: Int {
        guard let halvings else { return 0 }
        return coarser == .overview ? 1 << (halvings - 1) : 2 * ((1 << halvings) - 1)
    }

    /// The samples that are no data wherever they stand, in ascending order; NaN is besides.
    public var missing: [Double] {
        let fill = assumesFill == true ? sample.usualFill : nil
        let own = [nodata].compactMap(\.self) + [gaps, fill].flatMap { $0?.values ?? [] }
        let usual: [Double] = sample.isInteger && (zero == nil || zero == .dark) ? [0, 65_535] : []
        return Set(usual + own).sorted()
    }

    /// Whether numbers below zero came out at the top of the range, as 65036 for −500: so they do where an
    /// archive took the added 1000 out of numbers without a sign.
    public var wrapsBelowZero: Bool {
        zero == .dark && sample == .uint16 && (nodata ?? 0) == 0 && radiometry.origin == .offsetAlreadyApplied
    }

    /// The reflectance of a stored sample; nil for one that is no data.
    public func reflectance(of stored: Double) -> Double? {
        let isNumbered = sample.isInteger && (zero == nil || zero == .dark)
        guard stored.isFinite, stored != nodata, !isNumbered || stored != 0 && stored != 65_535 else {
            return nil
        }
        let number = wrapsBelowZero && stored > 32_767 ? stored - 65_536 : stored
        guard gaps?.contains(number) != true,
            assumesFill != true || sample.usualFill?.contains(number) != true
        else { return nil }
        return radiometry.scale * (number + radiometry.offset)
    }
}

/// What one acquisition offers a mosaic: spectral bands by their common names and, perhaps, a classification.
public struct Scene: Codable, Hashable, Sendable {
    /// Whose ways of storing reflectance apply, where no profile states the numbers.
    public enum Sensor: String, Codable, Sendable { case sentinel2, landsat, earthDaily, plain }

    /// A name to show: the product's, the item's or the folder's.
    public var id: String
    public var sensor: Sensor
    /// `L1C`, `L2A`, …; nil where nothing tells.
    public var level: String?
    /// Acquisition time in seconds since 1970, UTC.
    public var acquired: Double?
    /// The last second of the period that it stands for; nil for an instant or a day.
    public var until: Double?
    /// Percent, 0 to 100.
    public var cloudCover: Double?
    /// Sentinel-2 tile (`33TWM`) and datatake; equal pairs are one acquisition processed or cut differently.
    public var tile: String?
    public var datatake: String?
    /// Processing baseline as a number: 5.09.
    public var baseline: Double?
    /// Bands by common name (`red`, `nir`, …; see `BandName`), or by the word that the request has for them.
    @Deferred public var bands: [String: Band]
    /// The Sentinel-2 scene classification (SCL), uint8 classes 0 to 11, or the quality flags that other
    /// sensors have in its place.
    @Deferred public var classification: Band?
    /// What the reader of this scene should know; shown by `plan`.
    public var warnings: [String]
    /// Why the radiometry is another than names and metadata say; nil where it is theirs.
    public var radiometryNote: String?
    /// As what it was read; nil in plans of earlier releases.
    public var reading: SceneReading?
    /// Which scenes are one pass with it; nil: its sensor and its name tell.
    public var pass: PassRule?

    public init(
        id: String, sensor: Sensor, level: String? = nil, acquired: Double? = nil, cloudCover: Double? = nil,
        tile: String? = nil, datatake: String? = nil, baseline: Double? = nil, bands: [String: Band],
        classification: Band? = nil, warnings: [String] = []
    ) {
        self.id = id
        self.sensor = sensor
        self.level = level
        self.acquired = acquired
        self.cloudCover = cloudCover
        self.tile = tile
        self.datatake = datatake
        self.baseline = baseline
        (_bands, _classification) = (Deferred(wrappedValue: bands), Deferred(wrappedValue: classification))
        self.warnings = warnings
    }
}

extension Scene {
    /// Makes the present bands and mask a template, and takes the real ones from `decode` on first use.
    public mutating func deferBands(to decode: @escaping @Sendable () -> Scene) {
        _bands.postpone { decode()._bands }
        _classification.postpone { decode()._classification }
    }

    /// Whether using its bands costs no decoding.
    public var isDecoded: Bool { _bands.isDecoded || _classification.isDecoded }

    /// The scene as far as it is known without decoding. The bands of a deferred scene have their types,
    /// chunks and servers, but not their files or positions.
    public var outline: Scene {
        var scene = self
        (scene._bands, scene._classification) = (_bands.template, _classification.template)
        return scene
    }

    /// Its bands and its mask, in no order.
    public var allBands: [Band] { Array(bands.values) + [classification].compactMap(\.self) }

    /// The offset and scale of its bands, each pair once, with the reason for it; in the order of the
    /// offsets.
    ///
    /// - Parameter used: the bands that count.
    public func radiometries(of used: [String]) -> [(radiometry: Radiometry, reason: String)] {
        Set(used.compactMap { bands[$0]?.radiometry }).map { ($0, radiometryNote ?? $0.origin.reason) }
            .sorted {
                ($0.0.offset, $0.0.scale, $0.0.origin.rawValue) < (
                    $1.0.offset, $1.0.scale, $1.0.origin.rawValue
                )
            }
    }
}
