/// An index that a mosaic shows: its formula, and how its values become colours (Indices.md, Formulas).
public struct SpectralIndex: Codable, Hashable, Sendable {
    /// Also the name of its files: lower-case letters, digits, `_` and `-`, at most 40 characters.
    public internal(set) var name: String
    /// For people: `Normalised difference vegetation index`.
    public internal(set) var title: String
    public let formula: IndexFormula
    /// The formula as written, over common band names for the built-in indices.
    public let formulaText: String
    /// The values shown as the first and the last colour.
    public let range: ValueRange
    /// The colour map that the request names, or the one that programs without `ownColormap` choose.
    private let basicColormap: Colormap
    /// The index's own, where the request names none. A field of its own, because a plan is also read by
    /// programs that do not know this map; they skip the field.
    private var ownColormap: Colormap?
    /// Whether SCL class 11 (snow) may be masked; false for NDSI, which looks for snow.
    public let canMaskSnow: Bool

    private enum CodingKeys: String, CodingKey {
        case name, title, formula, formulaText, range, canMaskSnow, ownColormap
        case basicColormap = "colormap"
    }

    /// The colours of the values in `range`.
    public var colormap: Colormap { ownColormap ?? basicColormap }

    /// The same index as programs without `ownColormap` plan it.
    var basic: SpectralIndex {
        var index = self
        index.ownColormap = nil
        return index
    }

    /// The same index with other colours, or over other values.
    public func shown(in colormap: Colormap, over range: ValueRange) -> SpectralIndex {
        SpectralIndex(
            name: name, title: title, formula: formula, formulaText: formulaText, range: range,
            basicColormap: colormap, ownColormap: nil, canMaskSnow: canMaskSnow)
    }

    /// Whether it is a picture of three bands, and not values.
    public var isTrueColour: Bool {
        if case .reflectance(let bands) = formula { bands.count > 1 } else { false }
    }

    /// Common names of the bands that the index needs, sorted.
    public var bands: [String] { formula.bands }

    /// A job makes at most this many indices.
    public static let maximumCount = 64
    /// The longest name, in characters.
    public static let maximumNameLength = 40
}

extension SpectralIndex {
    private struct Definition {
        let name: String
        let title: String
        let formula: String
        var basicColormap = Colormap.rdylgn
        var ownColormap: Colormap?
    }

    /// EVI: Huete et al. 2002, Remote Sens. Environ. 83, 195-213. SAVI: Huete 1988, vol. 25, 295-309.
    private static let definitions = [
        Definition(
            name: "ndvi", title: "Normalised difference vegetation index",
            formula: "(nir - red) / (nir + red)"),
        Definition(
            name: "ndsi", title: "Normalised difference snow index",
            formula: "(green - swir16) / (green + swir16)", basicColormap: .blues),
        Definition(
            name: "ndwi", title: "Normalised difference water index",
            formula: "(green - nir) / (green + nir)", ownColormap: .water),
        Definition(
            name: "ndmi", title: "Normalised difference moisture index",
            formula: "(nir - swir16) / (nir + swir16)", ownColormap: .water),
        Definition(
            name: "nbr", title: "Normalised burn ratio",
            formula: "(nir - swir22) / (nir + swir22)"),
        Definition(
            name: "evi", title: "Enhanced vegetation index",
            formula: "2.5 * (nir - red) / (nir + 6 * red - 7.5 * blue + 1)"),
        Definition(
            name: "savi", title: "Soil-adjusted vegetation index",
            formula: "1.5 * (nir - red) / (nir + red + 0.5)"),
    ]

    /// What `indices` calls the picture of red, green and blue.
    public static let trueColour = "truecolor"

    /// What `indices` takes besides built-in indices: true colour, and bands by their common names. An
    /// expression may have such a name.
    public static let reflectanceNames = [trueColour] + BandName.common

    /// Names that outputs of every job use: an expression must not be named so.
    private static let reservedNames = ["mosaic", "provenance"]

    /// Names of the indices that `indices` knows.
    public static let builtInNames = definitions.map(\.name)

    /// The indices of a request, built-in ones first, in the order asked for; NDVI when it names none.
    ///
    /// A range given by the request is that of its expressions; where it has none, or counts scenes, of all.
    ///
    /// - Parameter ranges: of expressions, by name, for a request that gives none; −1 to 1 where this names
    ///   none, either.
    /// - Throws: `RequestError` for an unknown or repeated name, a name unfit for a file, a formula that
    ///   cannot be read, or a missing range of `count`, which has no natural one.
    public static func resolve(
        _ request: MosaicRequest, ranges: [String: ValueRange] = [:]
    ) throws -> [SpectralIndex] {
        let total = request.indices.count + request.expressions.count
        guard total <= maximumCount else {
            throw RequestError("a job can have at most \(maximumCount) indices, not \(total)")
        }
        let names = total == 0 ? ["ndvi"] : request.indices
        var found = try names.map { try builtIn($0, request) }
        found += try request.expressions.map { try own($0, request, ranges[$0.name]) }
        var seen: Set<String> = []
        for index in found where !seen.insert(index.name).inserted {
            throw RequestError("index \(index.name) is given twice; remove one")
        }
        if request.select.countsScenes, request.range == nil {
            throw RequestError(
                "`select=\(request.select.rawValue)` needs `range=LO,HI`, because a count of scenes has no "
                    + "default colour range")
        }
        return found
    }

    private static func builtIn(_ name: String, _ request: MosaicRequest) throws -> SpectralIndex {
        let lower = name.lowercased()
        let hasOwnRange = !request.expressions.isEmpty && !request.select.countsScenes
        if reflectanceNames.contains(lower) {
            return try reflectance(lower, request, hasOwnRange ? nil : request.range)
        }
        guard let definition = definitions.first(where: { $0.name == lower }) else {
            throw RequestError(
                "unknown index \(RequestError.quoted(name)); use "
                    + (builtInNames + [trueColour]).joined(separator: ", ")
                    + ", a band by its common name (\(BandName.common.joined(separator: ", "))), or define "
                    + "your own: `expressions=NAME=EXPR`")
        }
        return SpectralIndex(
            name: definition.name, title: definition.title,
            formula: try Expression.parse(definition.formula), formulaText: definition.formula,
            range: (hasOwnRange ? nil : request.range) ?? ValueRange(low: -1, high: 1),
            basicColormap: request.colormap ?? definition.basicColormap,
            ownColormap: request.colormap == nil ? definition.ownColormap : nil,
            canMaskSnow: definition.name != "ndsi")
    }

    /// Reflectance as it is: a band in grey, or true colour, whose picture needs neither range nor colours.
    private static func reflectance(
        _ name: String, _ request: MosaicRequest, _ range: ValueRange?
    ) throws -> SpectralIndex {
        guard name == trueColour else {
            // What most land has; snow and clouds are brighter.
            let usual = ValueRange(low: 0, high: BandName.visible.contains(name) ? 0.3 : 0.5)
            return SpectralIndex(
                name: name, title: "Reflectance, \(name)", formula: .reflectance([name]), formulaText: name,
                range: range ?? usual, basicColormap: request.colormap ?? .grey, ownColormap: nil,
                canMaskSnow: true)
        }
        guard request.select.makesTrueColour else {
            throw RequestError(
                "`select=\(request.select.rawValue)` decides for each band alone and makes no true colour; "
                    + "use first, median or medoid, or leave out \(trueColour)")
        }
        let bands = ["red", "green", "blue"]
        return SpectralIndex(
            name: name, title: "True colour", formula: .reflectance(bands),
            formulaText: bands.joined(separator: ", "), range: ValueRange(low: 0, high: 1),
            basicColormap: .grey, ownColormap: nil, canMaskSnow: true)
    }

    private static func own(
        _ expression: NamedExpression, _ request: MosaicRequest, _ sampled: ValueRange?
    ) throws -> SpectralIndex {
        let name = expression.name
        guard isFileName(name) else {
            throw RequestError(
                "expression name \(RequestError.quoted(name)) cannot be a file name; use 1 to "
                    + "\(maximumNameLength) of a-z, 0-9, _ and -")
        }
        guard !builtInNames.contains(name), !reservedNames.contains(name) else {
            throw RequestError(
                "expression name \(name) is reserved; choose another, such as my-\(name)")
        }
        let formula = try Expression.parse(expression.formula)
        return SpectralIndex(
            name: name, title: name, formula: formula, formulaText: expression.formula,
            range: request.range ?? sampled ?? ValueRange(low: -1, high: 1),
            basicColormap: request.colormap ?? .rdylgn, ownColormap: nil, canMaskSnow: true)
    }

    private static func isFileName(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.count <= maximumNameLength
            && name.utf8.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
                case UInt8(ascii: "_"), UInt8(ascii: "-"): true
                default: false
                }
            }
    }
}
