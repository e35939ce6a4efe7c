package import Requests

/// Catches common mistakes in the `offset` option, which is given in digital numbers and added to them.
package enum OffsetOption {
    /// - Throws: `SceneError` for an offset in reflectance, and for one with the wrong sign.
    package static func check(_ radiometry: Radiometry, of sensor: Scene.Sensor) throws {
        let offset = radiometry.offset
        if offset != 0, abs(offset) < 1 {
            let numbers = (offset / radiometry.scale * 10).rounded() / 10
            throw SceneError(
                "`offset` \(offset) is a reflectance, not a digital number; use `offset=\(shown(numbers))`")
        }
        // Satellite products only add to their values, so the correction must be negative. For generic
        // (`.plain`) rasters, only Sentinel-2's 1000 is taken for a mistake.
        if offset > 0, sensor != .plain || offset == 1000 {
            throw SceneError(
                "`offset` \(shown(offset)) has the wrong sign: it is added to the digital "
                    + "numbers to undo the product's own offset; use `offset=\(shown(-offset))`")
        }
    }

    private static func shown(_ number: Double) -> String {
        number == number.rounded() ? "\(Int(number))" : "\(number)"
    }
}
