/// Lists the common names of reflectance bands, such as `red`, and maps sensor codes such as `B04` to them. A
/// product's profile (its YAML description) can override the codes.
///
/// Common names follow the STAC eo extension (v1.1, "Common Band Names"), as Earth Search writes them.
public enum BandName {
    /// The band name of the scene classification layer.
    public static let classification = "scl"
    /// All common names, in order of wavelength.
    public static let common = [
        "coastal", "blue", "green", "red", "rededge1", "rededge2", "rededge3", "nir", "nir08", "nir09",
        "cirrus", "swir16", "swir22",
    ]

    static let visible = ["coastal", "blue", "green", "red"]

    /// Returns the sorted common names that a band name or code can mean, depending on the sensor. The build
    /// takes the codes from the profiles of Sentinel-2 and Landsat 8.
    static func meanings(of word: String) -> [String] {
        meaningsByWord[word.uppercased()] ?? []
    }

    private static let meaningsByWord = Dictionary(
        common.map { ($0.uppercased(), [$0]) }
            + embeddedCodes.filter { common.contains($0.band) }.flatMap { code in
                code.names.map { ($0, [code.band]) }
            }
    ) { Set($0 + $1).sorted() }
}
