public import Basics

/// Converts a digital number (DN) to reflectance: ρ = scale · (DN + offset). See Radiometry.md.
public struct Radiometry: Codable, Hashable, Sendable {
    /// The source of the scale and offset, which `arbutus plan` shows.
    public enum Origin: String, Codable, Sendable {
        case productMetadata, offsetAlreadyApplied, rasterBands, processingBaseline, earthDaily
        case fileScaleAndOffset, option, assumed, profile, scaleOption, plain

        /// The explanation that is shown to the user.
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
    /// Is true for quantities other than reflectance, whose negative values are never clamped.
    public var keepsSign: Bool?
    /// Is true if the DN is the stored number times its magnitude, as in quantised embeddings.
    public var isSquared: Bool?

    /// Returns the lower bound of converted values.
    public func lowerBound(_ clamp: ClampRule) -> Float {
        clamp == .zero && keepsSign != true ? 0 : -.infinity
    }

    public init(scale: Double, offset: Double, origin: Origin) {
        self.scale = scale
        self.offset = offset
        self.origin = origin
    }
}

/// The kind of reduced-resolution levels that a file contains.
public enum CoarserLevels: Codable, Sendable {
    /// The wavelet levels of a JPEG 2000 file.
    case wavelet
    /// The overviews of a GeoTIFF, resampled however its producer chose.
    case overview
}

/// One band of a scene: where its samples are and what they mean.
public struct Band: Hashable, Sendable {
    /// How the samples of a cloud mask become SCL classes.
    public enum Decoding: Hashable, Sendable {
        /// By the bits and codes that a product's profile lists.
        case flags(MaskCoding)
        /// By the values or the threshold of a mask that the user supplied.
        case numbers(MaskNumbers)

        /// The flags, if it decodes by flags.
        public var coding: MaskCoding? { if case .flags(let coding) = self { coding } else { nil } }
    }

    /// What the metadata say about a quantity that accumulates over time.
    public enum Accumulation: String, Codable, Sendable {
        /// The intervals of several dates have the same start.
        case running
        /// The metadata do not say since when each value has accumulated.
        case unspecified
    }

    public var file: SourceFile
    /// The band's number in its file, from 1.
    public var number: Int
    /// The band's own grid, read from the file and never from an item.
    public var grid: Grid
    public var sample: SampleType
    public var nodata: Nodata
    /// Is true for class codes, which are never interpolated, and false for an integer layer of known
    /// measurements.
    public var isClasses: Bool?
    /// The names and colours of the classes, if the metadata list them.
    public var classes: [OutputClass]?
    /// The kind that an earlier job has recorded.
    public var kind: OutputKind?
    /// See `BandMeaning.isInferred`.
    public var isInferred: Bool?
    /// For a layer that is a `month-of-year` series, the raster of each month from 1 to 12.
    public var months: [Int: Band]?
    /// Is true for a quality band whose raw values a formula reads.
    public var isRawQualityBand: Bool?
    public var unit: String?
    /// The resampling method, if it is not the job's. `mode` and `sum` are always recorded here.
    public var method: Resampling?
    public var accumulation: Accumulation?
    /// Is set for a cloud mask, unless its samples are SCL classes already.
    public var decoding: Decoding?
    /// Further files of a cloud mask, in the same CRS. The most severe class wins.
    public var parts: [Band]?
    /// The chunk layout, if the band is in a data cube.
    public var chunks: BandChunks?
    /// The extent of all adjoining tiles of its date, if the job averages them into coarser pixels.
    public var tiling: Grid?
    public var radiometry: Radiometry
    /// How many times the resolution was halved (`halved`). It is set for rendering, and nil in plans.
    public var halvings: Int?
    /// Where the samples of a `halved` band come from.
    public var coarser: CoarserLevels?

    public init(
        file: SourceFile, number: Int, grid: Grid, sample: SampleType, nodata: Double?,
        zero: ZeroMeaning? = nil, radiometry: Radiometry
    ) {
        self.file = file
        self.number = number
        self.grid = grid
        self.sample = sample
        self.nodata = Nodata(nodata, zero: zero)
        self.radiometry = radiometry
    }

    /// The files that are read for the band.
    public var files: [SourceFile] { [file] + nodata.companions + (parts ?? []).map(\.file) }

    /// Returns the resampling method for this band. By default, class codes use nearest neighbour.
    public func resampling(_ rule: Resampling) -> Resampling {
        method ?? (isClasses == true ? .nearest : rule)
    }

    /// Whether the band is resampled with `mode` or `sum`.
    public var isResampledByArea: Bool { method?.isByArea == true }

    /// Returns the band at the level of its file whose resolution is halved `times` times.
    ///
    /// The grid of a wavelet level is shifted, because each sample is centred on the first pixel of its cell.
    public func halved(_ times: Int, by levels: CoarserLevels) -> Band {
        var band = self
        let cell = 1 << times
        let shift = levels == .wavelet ? Double(cell - 1) / 2 : 0
        band.halvings = times
        band.coarser = levels
        band.grid.originX -= shift * grid.pixelWidth
        band.grid.originY += shift * grid.pixelHeight
        band.grid.pixelWidth *= Double(cell)
        band.grid.pixelHeight *= Double(cell)
        band.grid.columns = band.count(of: grid.columns)
        band.grid.rows = band.count(of: grid.rows)
        return band
    }

    /// Converts a number of full-resolution columns or rows to this band's level.
    public func count(of whole: Int) -> Int {
        let times = halvings ?? 0
        return (whole + 1 << times - 1) >> times
    }

    /// The filter radius of this level in full-resolution pixels, or 0 at full resolution. Each 5/3 wavelet
    /// step adds two of its samples, and 9/7 has little weight beyond that.
    public var reach: Int {
        guard let halvings else { return 0 }
        return coarser == .overview ? 1 << (halvings - 1) : 2 * ((1 << halvings) - 1)
    }

    /// The conventional fill values of the sample type, such as −9999, if they count as nodata.
    public var assumedFill: NodataSet? { nodata.assumesFill ? sample.usualFill : nil }

    /// The values that are always nodata, besides NaN, in ascending order.
    public var missing: [Double] {
        let declared =
            [nodata.value].compactMap(\.self) + [nodata.gaps, assumedFill].flatMap { $0?.values ?? [] }
        let usual: [Double] = sample.isInteger && nodata.includesZero ? [0, 65_535] : []
        return Set(usual + declared).sorted()
    }

    /// Whether negative values have wrapped around, as 65036 for −500. This happens if an archive subtracted
    /// the offset of 1000 from unsigned samples.
    public var wrapsBelowZero: Bool {
        nodata.zero == .dark && sample == .uint16 && (nodata.value ?? 0) == 0
            && radiometry.origin == .offsetAlreadyApplied
    }

    /// Converts a stored sample to reflectance, or to nil if it is nodata. Get it once for many samples.
    public var toReflectance: (Double) -> Double? {
        let (excludesExtremes, wraps) = (sample.isInteger && nodata.includesZero, wrapsBelowZero)
        let (declared, gaps, fill) = (nodata.value ?? .nan, nodata.gaps, assumedFill)
        let (scale, offset, isSquared) = (radiometry.scale, radiometry.offset, radiometry.isSquared == true)
        return { stored in
            guard stored.isFinite, stored != declared, !excludesExtremes || stored != 0 && stored != 65_535
            else { return nil }
            let number = wraps && stored > 32_767 ? stored - 65_536 : stored
            if gaps?.contains(number) ?? false || fill?.contains(number) ?? false { return nil }
            return scale * (number * (isSquared ? abs(number) : 1) + offset)
        }
    }
}

/// One acquisition: its spectral bands by common name, and an optional cloud mask.
public struct Scene: Codable, Hashable, Sendable {
    /// The sensor family, whose radiometric conventions apply unless a profile overrides them.
    public enum Sensor: String, Codable, Sendable { case sentinel2, landsat, earthDaily, plain }

    /// A name to show: the product's, the item's or the folder's.
    public var id: String
    public var sensor: Sensor
    /// The processing level, such as `L1C` or `L2A`, if known.
    public var level: String?
    /// Acquisition time in seconds since 1970, UTC.
    public var acquired: Double?
    /// The last second of the period that the scene covers, or nil for an instant or a single day.
    public var until: Double?
    /// For the result of a job, the times of the first and the last observation that it was made from.
    public var firstObserved: Double?
    public var lastObserved: Double?
    /// The cloud cover in percent.
    public var cloudCover: Double?
    /// The Sentinel-2 tile (`33TWM`) and datatake. Scenes that share both are the same acquisition, processed
    /// or split differently.
    public var tile: String?
    public var datatake: String?
    /// The numbers, booleans and short texts among the properties of its STAC item, as a JSON object. Only a
    /// job with a function has them.
    public var itemProperties: String?
    /// Processing baseline as a number: 5.09.
    public var baseline: Double?
    /// The bands by common name (`red`, `nir`, …; see `BandName`), or by the name that the request uses.
    @Deferred public var bands: [String: Band]
    /// The Sentinel-2 scene classification (SCL), uint8 classes 0 to 11, or the quality flags that other
    /// sensors have in its place.
    @Deferred public var classification: Band?
    /// Warnings about the scene, which `arbutus plan` shows.
    public var warnings: [String]
    /// Explains why the radiometry differs from the metadata, if it does.
    public var radiometryNote: String?
    /// The recognised product and mask. Plans of earlier releases lack it.
    public var reading: SceneRecognition?
    /// The rule that groups scenes into satellite passes. By default, the sensor and the name decide.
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

    /// Returns the first and the last second that some scenes cover, or nil if none has a date.
    public static func span(of scenes: some Sequence<Scene>) -> ClosedRange<Double>? {
        let times = scenes.flatMap { [$0.firstObserved ?? $0.acquired, $0.lastObserved ?? $0.until] }
            .compactMap(\.self)
        guard let first = times.min(), let last = times.max() else { return nil }
        return first...last
    }

    /// Ends the warning about a time axis without dates.
    public static let timeAxisAdvice = "give its time axis units such as \"days since 2000-01-01\""

    /// Returns how an undated scene with these warnings gets a date.
    public static func dateAdvice(after warnings: [String]) -> String {
        warnings.contains { $0.hasSuffix(timeAxisAdvice) }
            ? timeAxisAdvice
            : "put a date such as 2024-07-03 into the name of its file or of each band, put its STAC item "
                + "next to it"
    }

    /// Whether the lazily decoded bands are already available.
    public var isDecoded: Bool { _bands.isDecoded || _classification.isDecoded }

    /// The scene as far as it is known without decoding. The bands of a deferred scene have their types,
    /// chunks and servers, but not their files or positions.
    public var outline: Scene {
        var scene = self
        scene._bands = _bands.template
        scene._classification = _classification.template
        return scene
    }

    /// The bands and the mask, in no particular order.
    public var allBands: [Band] { Array(bands.values) + [classification].compactMap(\.self) }

    /// Returns the distinct scales and offsets of some bands, sorted by offset, each with an explanation of
    /// its source.
    ///
    /// - Parameter used: the names of the bands to include.
    public func radiometries(of used: [String]) -> [(radiometry: Radiometry, reason: String)] {
        Set(used.compactMap { bands[$0]?.radiometry }).map { ($0, radiometryNote ?? $0.origin.reason) }
            .sorted {
                ($0.0.offset, $0.0.scale, $0.0.origin.rawValue) < (
                    $1.0.offset, $1.0.scale, $1.0.origin.rawValue
                )
            }
    }
}
