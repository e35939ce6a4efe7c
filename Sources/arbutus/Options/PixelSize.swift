import Basics
import Projection
import Requests

/// Parses the value of `--resolution`, which may have a unit.
enum PixelSize {
    /// Converts `10`, `10m` or `1km` to units of the CRS.
    ///
    /// - Throws: `RequestError` for an invalid size, or for metres with a geographic CRS.
    static func units(_ text: String, in crs: String?) throws -> Double {
        guard let match = text.wholeMatch(of: /([0-9.]+) ?(k?m)/), let number = Double(match.1) else {
            return try ArgumentText.number(text, option: "--resolution", unit: "CRS units")
        }
        let metresPerDegree = 111_195.0
        let metres = number * (match.2 == "km" ? 1000 : 1)
        // The planner reports an invalid CRS later.
        guard let target = crs.flatMap({ try? CoordinateSystem(text: $0) }) else { return metres }
        guard !target.isGeographic else {
            throw RequestError(
                "--resolution \(text) is in metres, but \(target.crs.title) is in degrees; use degrees, such "
                    + "as \(Float(metres / metresPerDegree)), or another --crs"
            )
        }
        return metres / target.metresPerUnit
    }
}
