import Mosaic

/// Slips in `offset`, which is in digital numbers and is added to them.
enum OffsetOption {
    /// - Throws: `SceneError` for an offset in reflectance, and for one with the wrong sign.
    static func check(_ radiometry: Radiometry, of sensor: Scene.Sensor) throws {
        let offset = radiometry.offset
        if offset != 0, abs(offset) < 1 {
            let numbers = (offset / radiometry.scale * 10).rounded() / 10
            throw SceneError(
                "`offset` \(offset) is a reflectance, not a digital number; use `offset=\(shown(numbers))`")
        }
        // No satellite stores less than it measured.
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
