/// An index that a mosaic shows: its formula, and how its values become colours (Indices.md, Formulas).
public struct SpectralIndex: Codable, Hashable, Sendable {
    /// Also the name of its files: lower-case letters, digits, `_` and `-`, at most 40 characters.
    public internal(set) var name: String
    /// For people: `Normalised difference vegetation index`.
    public internal(set) var title: String
    public internal(set) var formula: IndexFormula
    /// The formula as written, over common band names for the built-in indices; behind it, those of the
    /// expressions that it names.
    public let formulaText: String
    /// The values shown as the first and the last colour.
    public let range: ValueRange
    /// The colour map that the request names, or the one that programs without `ownColormap` choose.
    let basicColormap: Colormap
    /// The index's own, where the request names none. A field of its own, because a plan is also read by
    /// programs that do not know this map; they skip the field.
    var ownColormap: Colormap?
    /// Whether SCL class 11 (snow) may be masked; false for NDSI, which looks for snow.
    public let canMaskSnow: Bool
    /// What its numbers are; nil: those of an index, or nobody knows.
    public internal(set) var kind: OutputKind?
    /// true for an index that the request defines: an expression of the same text may have other values.
    var isOwnIndex: Bool?
    /// That of the band whose values it has.
    public var bandUnit: String?
    /// true where its values are those of a band of classes.
    public var isClasses: Bool?
    /// Those of the model that gives its values.
    public var classes: [OutputClass]?
    /// Of `rgb`: the names of its three bands.
    public internal(set) var channels: [String]?
    /// true where these are shown along a straight line over `range`, and not as reflectance is.
    public internal(set) var isStretched: Bool?

    private enum CodingKeys: String, CodingKey {
        case name, title, formula, formulaText, range, canMaskSnow, ownColormap, kind, isOwnIndex, bandUnit,
            isClasses
        case classes, channels, isStretched
        case basicColormap = "colormap"
    }

    /// The colours of the values in `range`.
    public var colormap: Colormap { ownColormap ?? basicColormap }

    /// The same index as programs plan it that know neither its own colours nor what its numbers are.
    var basic: SpectralIndex {
        var index = self
        (index.ownColormap, index.kind, index.bandUnit, index.isClasses) = (nil, nil, nil, nil)
        return index
    }

    /// The same index with other colours, or over other values.
    public func shown(in colormap: Colormap, over range: ValueRange) -> SpectralIndex {
        SpectralIndex(
            name: name, title: title, formula: formula, formulaText: formulaText, range: range,
            basicColormap: colormap, ownColormap: nil, canMaskSnow: canMaskSnow, kind: kind,
            isOwnIndex: isOwnIndex, bandUnit: bandUnit, isClasses: isClasses)
    }

    /// The same output, read from its file in place of being computed.
    public var stored: SpectralIndex {
        var index = self
        index.formula = .reflectance(isTrueColour ? ["red", "green", "blue"] : ["stored"])
        return index
    }

    /// Whether it is a picture of three bands, and not values.
    public var isTrueColour: Bool {
        switch formula {
        case .reflectance(let bands): bands.count > 1
        case .overTime(let formula): formula.results.count > 1
        case .normalisedDifference, .program: false
        }
    }

    /// Whether it is made of all dates of a pixel together.
    public var isOverTime: Bool { formula.overTime != nil }

    /// Whether its values are days, years or classes, which have no mean.
    public var isDiscrete: Bool { kind?.isDate == true || isClasses == true || classes != nil }

    /// Whether it has a few values, whose areas are worth counting.
    public var hasAreas: Bool { classes != nil || isClasses == true || kind == .condition }

    /// For legends and metadata; nil where nobody knows one.
    public var unit: String? { kind?.unit ?? bandUnit }

    /// Common names of the bands that the index needs, sorted.
    public var bands: [String] { formula.bands }

    /// A job makes at most this many indices.
    public static let maximumCount = 512
    /// A table of pixels may have so many columns of `lets` beside them.
    public static let maxLets = 1024
    /// The longest name, in characters.
    public static let maximumNameLength = 40
}

extension SpectralIndex {
    /// What `indices` calls the picture of red, green and blue.
    public static let trueColour = "truecolor"

    /// What `indices` takes besides built-in indices: true colour, and bands by their common names. An
    /// expression may have such a name.
    public static let reflectanceNames = [trueColour] + BandName.common

    /// Names of the indices that `indices` knows.
    public static let builtInNames = BuiltInIndex.all.map(\.name)

    /// Their definitions.
    public static let builtInFormulas = BuiltInIndex.all.map {
        NamedExpression(name: $0.name, formula: $0.formula)
    }
}
