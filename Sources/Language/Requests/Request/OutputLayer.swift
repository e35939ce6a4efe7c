/// One output of a job, such as an index, a band or an expression, with its formula and colours (Rules.md,
/// Indices).
public struct OutputLayer: Codable, Hashable, Sendable {
    /// The name, also used for files: at most 40 lower-case letters, digits, `_` and `-`.
    public package(set) var name: String
    /// The display name: `Normalised difference vegetation index`.
    public package(set) var title: String
    public package(set) var formula: IndexFormula
    /// The formula's source text, followed by the definitions that it refers to.
    public let formulaText: String
    /// The values shown as the first and the last colour.
    public package(set) var range: ValueRange
    /// The requested colour map, or else a default that all releases know.
    package let basicColormap: Colormap
    /// The output-specific default colour map. It is a separate field so that older releases can skip it.
    var ownColormap: Colormap?
    /// Whether SCL class 11 (snow) may be masked; false for NDSI, which looks for snow.
    public let canMaskSnow: Bool
    /// The kind of quantity, or nil for index values and unknown quantities.
    public package(set) var kind: OutputKind?
    /// Is true for a custom index, which is computed before temporal resampling. An expression with the same
    /// text is computed from the resampled bands.
    package var isOwnIndex: Bool?
    /// The unit of the source band, if the output keeps it.
    public var bandUnit: String?
    /// Is true if the values are class codes that come from a band or a formula, and not from a model.
    public var isClasses: Bool?
    /// See `BandMeaning.isInferred`.
    var isInferred: Bool?
    /// Is true if the values are amounts per cell.
    var isTotal: Bool?
    /// The classes, if they are known.
    public var classes: [OutputClass]?
    /// The three channel names of an `rgb` output.
    public internal(set) var channels: [String]?
    /// Is true if the channels are stretched linearly over `range`, and not displayed as reflectance.
    public internal(set) var isStretched: Bool?
    /// Is set if a user's function computes the output.
    public var result: FunctionResult?
    /// Is nil if the file has float32 values, or is a colour image.
    public var storage: IntegerStorage?

    package init(
        name: String, title: String, formula: IndexFormula, formulaText: String, range: ValueRange,
        basicColormap: Colormap, ownColormap: Colormap? = nil, canMaskSnow: Bool, kind: OutputKind? = nil,
        isOwnIndex: Bool? = nil, bandUnit: String? = nil, isClasses: Bool? = nil
    ) {
        self.name = name
        self.title = title
        self.formula = formula
        self.formulaText = formulaText
        self.range = range
        self.basicColormap = basicColormap
        self.ownColormap = ownColormap
        self.canMaskSnow = canMaskSnow
        self.kind = kind
        self.isOwnIndex = isOwnIndex
        self.bandUnit = bandUnit
        self.isClasses = isClasses
    }

    private enum CodingKeys: String, CodingKey {
        case name, title, formula, formulaText, range, canMaskSnow, ownColormap, kind, isOwnIndex, bandUnit,
            isClasses
        case isInferred, isTotal, classes, channels, isStretched, result, storage
        case basicColormap = "colormap"
    }

    /// The colours of the values in `range`.
    public var colormap: Colormap { ownColormap ?? basicColormap }

    /// A copy without the metadata that depend on the scenes, or that older releases do not plan.
    package var basic: OutputLayer {
        var layer = self
        layer.ownColormap = nil
        layer.storage = nil
        layer.kind = nil
        layer.bandUnit = nil
        layer.isClasses = nil
        layer.isInferred = nil
        layer.isTotal = nil
        if isClasses == true { layer.classes = nil }
        return layer
    }

    /// Returns a copy with another colour map and range.
    public func shown(in colormap: Colormap, over range: ValueRange) -> OutputLayer {
        OutputLayer(
            name: name, title: title, formula: formula, formulaText: formulaText, range: range,
            basicColormap: colormap, ownColormap: nil, canMaskSnow: canMaskSnow, kind: kind,
            isOwnIndex: isOwnIndex, bandUnit: bandUnit, isClasses: isClasses)
    }

    /// A copy that reads the output from its finished file.
    public var stored: OutputLayer {
        var layer = self
        layer.formula = .reflectance(isTrueColour ? ["red", "green", "blue"] : ["stored"])
        return layer
    }

    /// Whether the output is an RGB image.
    public var isTrueColour: Bool {
        switch formula {
        case .reflectance(let bands): bands.count > 1
        case .overTime(let formula): formula.results.count > 1
        case .normalisedDifference, .program: false
        }
    }

    /// The number of values that a pixel has.
    public var planeCount: Int { isTrueColour ? 3 : 1 }

    /// Whether the output is computed from a pixel's whole time series.
    public var isOverTime: Bool { formula.overTime != nil }

    /// Whether its values are days, years or classes, which have no mean.
    public var isDiscrete: Bool { kind?.isDate == true || isClasses == true || classes != nil }

    /// Whether the output is categorical or Boolean, so that the area of each value is meaningful.
    public var hasAreas: Bool { classes != nil || isClasses == true || kind == .condition }

    /// The unit for legends and metadata, if known.
    public var unit: String? { kind?.unit ?? bandUnit }

    /// What the output's files record about its values.
    public var meaning: BandMeaning {
        get {
            let recorded = isClasses == true || classes != nil ? .classes : isTotal == true ? .total : kind
            return BandMeaning(kind: recorded, unit: unit, classes: classes, isInferred: isInferred == true)
        }
        set {
            (bandUnit, classes) = (newValue.unit, newValue.classes)
            isClasses = newValue.kind == .classes ? true : nil
            isInferred = newValue.kind == .classes && newValue.isInferred ? true : nil
            isTotal = newValue.kind == .total ? true : nil
            if isClasses ?? isTotal == nil { kind = newValue.kind ?? kind }
        }
    }

    /// Common names of the bands that the index needs, sorted.
    public var bands: [String] { formula.bands }

    /// A job makes at most this many indices.
    public static let maximumCount = 512
    /// The maximum number of intermediate formulas (`lets`), which a per-pixel table has as extra columns.
    public static let maxLets = 1024
    /// The longest name, in characters.
    public static let maximumNameLength = 40

    /// Returns whether a text can be the name of an output, and so of its files.
    static func isFileName(_ name: String) -> Bool {
        (1...maximumNameLength).contains(name.utf8.count)
            && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "_" || $0 == "-") }
    }

    /// The name of the true-colour image in `indices`.
    public static let trueColour = "truecolor"

    /// The other names that `indices` accepts: true colour and common band names. Expressions may reuse them.
    public static let reflectanceNames = [trueColour] + BandName.common

    /// Names of the indices that `indices` knows.
    public static let builtInNames = BuiltInIndex.all.map(\.name)

    /// The formulas of the built-in indices.
    public static let builtInFormulas = BuiltInIndex.all.map {
        NamedExpression(name: $0.name, formula: $0.formula)
    }
}
