import Basics
import Products

/// Reads the acquisition time and cloud cover from a Landsat metadata file (`…_MTL.txt` or `…_MTL.json`).
struct LandsatMetadata: Equatable {
    /// The acquisition time in seconds since 1970, UTC.
    private(set) var acquired: Double?
    /// The cloud cover in percent.
    private(set) var cloudCover: Double?

    /// This read limit is ample: the file has about 20 kB, and the values are in its first half.
    private static let maxBytes = 1 << 18

    /// Reads `CLOUD_COVER = 12.3` and `"CLOUD_COVER": "12.3"` alike.
    init(_ text: String) {
        func value(_ name: String) -> String? {
            guard let found = text.firstRange(of: name + " = ") ?? text.firstRange(of: "\"\(name)\":") else {
                return nil
            }
            let rest = text[found.upperBound...].drop { $0 == " " || $0 == "\"" }
            return String(rest.prefix { !"\",".contains($0) && !$0.isWhitespace })
        }
        cloudCover = value("CLOUD_COVER").flatMap(Double.init).flatMap(Acquisition.percent)
        guard let day = value("DATE_ACQUIRED") else { return }
        acquired =
            value("SCENE_CENTER_TIME").flatMap { Timestamp.seconds("\(day)T\($0)") } ?? Timestamp.seconds(day)
    }

    /// Reads the metadata file that belongs to a band file. Returns nil if there is none.
    ///
    /// - Throws: `RasterError` when it cannot be opened.
    static func beside(_ band: String, among names: [String], in folder: String, _ files: SceneFiles) throws
        -> LandsatMetadata?
    {
        let endings = ["_MTL.txt", "_MTL.json"]
        for ending in endings {
            for name in names where name.hasSuffix(ending) && band.hasPrefix(name.dropLast(ending.count)) {
                let bytes = try files.start(SourceAddress.join(folder, name), bytes: maxBytes)
                return LandsatMetadata(String(decoding: bytes, as: UTF8.self))
            }
        }
        return nil
    }
}
