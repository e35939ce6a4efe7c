import Mosaic
import Raster

/// `--resolution` as people write it.
enum PixelSize {
    /// In units of the coordinate system, of `10`, `10m` or `1km`.
    ///
    /// - Throws: `RequestError` for what is no size, and for metres in a system of degrees.
    static func units(_ text: String, in crs: String?) throws -> Double {
        guard let match = text.wholeMatch(of: /([0-9.]+) ?(k?m)/), let number = Double(match.1) else {
            return try ArgumentText.number(text, option: "--resolution", unit: "CRS units")
        }
        let metres = number * (match.2 == "km" ? 1000 : 1)
        // Planning says what is wrong with the system.
        guard let system = crs.flatMap({ try? CoordinateSystem(text: $0) }) else { return metres }
        guard !system.isGeographic else {
            throw RequestError(
                "--resolution \(text) is in metres, and \(system.crs.title) in degrees; use degrees, such as "
                    + "\(Float(metres / 111_195)), or another --crs")
        }
        return metres / system.metresPerUnit
    }
}
