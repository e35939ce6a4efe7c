/// The common names that scenes and expressions use for bands of reflectance, and the codes that expressions
/// take for them where no product says otherwise.
///
/// Common names follow the STAC eo extension (v1.1, "Common Band Names"), as Earth Search writes them.
public enum BandName {
    /// What the scene classification is called beside the bands.
    public static let classification = "scl"
    /// All common names, in order of wavelength.
    public static let common = [
        "coastal", "blue", "green", "red", "rededge1", "rededge2", "rededge3", "nir", "nir08", "nir09",
        "cirrus", "swir16", "swir22",
    ]

    /// Those that the eye sees.
    static let visible = ["coastal", "blue", "green", "red"]

    /// The common names that a word of an expression has for some sensor, sorted. The build takes the codes
    /// from the profiles of Sentinel-2 and Landsat 8.
    static func meanings(of word: String) -> [String] {
        let codes = embeddedCodes.filter { $0.names.contains(word.uppercased()) }.map(\.band)
        return Set(codes + [word.lowercased()]).filter(common.contains).sorted()
    }
}
