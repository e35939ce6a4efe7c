public import Requests

/// The options that affect pixel values, in the resolved form that a plan stores.
public struct RenderRules: Codable, Hashable, Sendable {
    public var select: SelectionRule
    public var mask: MaskRule
    /// Pixels of the job grid by which masked areas grow.
    public var maskBuffer: Double
    public var clamp: ClampRule
    public var resampling: Resampling
    /// The source for downsampling. By default, all samples are averaged.
    public var averaging: AveragingRule?
    /// The GeoJSON polygons to which the mosaic is clipped, or nil for no clipping.
    public var clip: String?
    /// Whether task results record the source scene of each pixel.
    public var provenance: Bool
    /// The index that selects the scene for all outputs. If it is nil, each output selects independently.
    public var guide: GuideIndex?
    /// The `where` condition that observations must meet.
    public var condition: SceneCondition?
    /// The time options, if the job has a month filter or formulas over time.
    public var time: TimeRules?
    /// The request's `layers`, which are input rasters without a date, by their names; nil without any.
    public var auxiliaryLayers: [String: Band]?
    /// The sorted band codes and index names that scenes store as bands, such as a precomputed `ndvi`.
    /// Any other code, such as `B04`, becomes its common name, so that both spellings give the same keys.
    public var ownBands: [String]?
    /// Is true if the plan lists scenes by compositing priority, and not by satellite pass. Temporal
    /// statistics must then rank the overlapping scenes of each pass themselves.
    public var keepsOrder: Bool?
    /// The sorted non-reflectance bands that are composited independently of gaps in other bands. It is nil
    /// if that makes no difference.
    public var loneBands: [String]?
    /// The sorted quality bands that formulas read directly, and which are not masked themselves.
    public var maskBands: [String]?
    /// The trained models by name.
    public var models: [String: PlannedModel]?
    /// The start of the season, if a formula uses `season_day`.
    public var season: SeasonStart?
    /// The optional columns and grouping of a zonal statistics table.
    public var areas: AreaRules?
    /// The statistics of a table in the order of its columns, or nil for all.
    public var statistics: [FieldStatistic]?
    /// Is nil unless a formula has an area statistic.
    public var areaValues: AreaValues?
    /// The month of each period, if a layer has a raster for each month. A job without periods has the period
    /// "".
    var layerMonths: [String: Int]?
    /// In a zoomed-out preview, the width of a pixel in pixels of the job. It is nil in the plans of jobs.
    package var previewScale: Int?

    enum CodingKeys: String, CodingKey, CaseIterable {
        case select, mask, maskBuffer, clamp, resampling, averaging, clip, provenance, guide, condition, time
        case auxiliaryLayers = "layers"
        case ownBands, keepsOrder, loneBands, maskBands, models, season, areas, statistics, areaValues
        case layerMonths, previewScale
    }

    public init(
        select: SelectionRule = .first, mask: MaskRule = .automatic, maskBuffer: Double = 0,
        clamp: ClampRule = .zero, resampling: Resampling = .bilinear,
        averaging: AveragingRule? = nil, clip: String? = nil, provenance: Bool = false,
        guide: GuideIndex? = nil
    ) {
        self.select = select
        self.mask = mask
        self.maskBuffer = maskBuffer
        self.clamp = clamp
        self.resampling = resampling
        self.averaging = averaging
        self.clip = clip
        self.provenance = provenance
        self.guide = guide
    }
}
