/// A predefined spectral index, such as NDVI, that requests can use by name (Rules.md, Indices).
package struct BuiltInIndex {
    package let name: String
    let title: String
    package let formula: String
    /// A colour map that all releases know. `specificColormap` overrides it.
    var basicColormap = Colormap.rdylgn
    var specificColormap: Colormap?

    /// Whether the index detects snow, which must then not be masked.
    var showsSnow: Bool { name == "ndsi" }

    /// EVI: Huete et al. 2002, Remote Sens. Environ. 83, 195-213. SAVI: Huete 1988, vol. 25, 295-309.
    package static let all = [
        BuiltInIndex(
            name: "ndvi", title: "Normalised difference vegetation index",
            formula: "(nir - red) / (nir + red)"),
        BuiltInIndex(
            name: "ndsi", title: "Normalised difference snow index",
            formula: "(green - swir16) / (green + swir16)", basicColormap: .blues),
        BuiltInIndex(
            name: "ndwi", title: "Normalised difference water index",
            formula: "(green - nir) / (green + nir)", specificColormap: .water),
        BuiltInIndex(
            name: "ndmi", title: "Normalised difference moisture index",
            formula: "(nir - swir16) / (nir + swir16)", specificColormap: .water),
        BuiltInIndex(
            name: "nbr", title: "Normalised burn ratio",
            formula: "(nir - swir22) / (nir + swir22)"),
        BuiltInIndex(
            name: "evi", title: "Enhanced vegetation index",
            formula: "2.5 * (nir - red) / (nir + 6 * red - 7.5 * blue + 1)"),
        BuiltInIndex(
            name: "savi", title: "Soil-adjusted vegetation index",
            formula: "1.5 * (nir - red) / (nir + red + 0.5)"),
    ]

    /// Planning meets the name of an index many times, so the formulas are parsed once.
    private static let parsedFormulas = Dictionary(
        uniqueKeysWithValues: all.map { ($0.name, try? Expression.parse($0.formula)) })

    var parsed: IndexFormula {
        guard case let parsed?? = Self.parsedFormulas[name] else { preconditionFailure("invalid \(name)") }
        return parsed
    }

    static func named(_ name: String) -> BuiltInIndex? { all.first { $0.name == name } }

    /// Returns the built-in index with this formula.
    package static func of(_ formula: IndexFormula) -> BuiltInIndex? { all.first { $0.parsed == formula } }
}
