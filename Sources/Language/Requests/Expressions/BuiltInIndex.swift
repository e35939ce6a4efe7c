/// An index that is known by its name (Indices.md, Formulas).
struct BuiltInIndex {
    let name: String
    let title: String
    let formula: String
    /// As `SpectralIndex` has them.
    var basicColormap = Colormap.rdylgn
    var ownColormap: Colormap?

    /// It looks for snow, which must then not be hidden.
    var showsSnow: Bool { name == "ndsi" }

    /// EVI: Huete et al. 2002, Remote Sens. Environ. 83, 195-213. SAVI: Huete 1988, vol. 25, 295-309.
    static let all = [
        BuiltInIndex(
            name: "ndvi", title: "Normalised difference vegetation index",
            formula: "(nir - red) / (nir + red)"),
        BuiltInIndex(
            name: "ndsi", title: "Normalised difference snow index",
            formula: "(green - swir16) / (green + swir16)", basicColormap: .blues),
        BuiltInIndex(
            name: "ndwi", title: "Normalised difference water index",
            formula: "(green - nir) / (green + nir)", ownColormap: .water),
        BuiltInIndex(
            name: "ndmi", title: "Normalised difference moisture index",
            formula: "(nir - swir16) / (nir + swir16)", ownColormap: .water),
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

    static func named(_ name: String) -> BuiltInIndex? { all.first { $0.name == name } }
}
