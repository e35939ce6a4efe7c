import Mosaic
import Raster

/// What the numbers of a scene's bands look like together, where names and metadata leave open what they mean
/// or say what cannot be (Radiometry.md, What the samples say).
struct SceneNumbers: Equatable {
    /// How people write reflectance.
    enum Kind: Equatable {
        /// 0.04
        case reflectance
        /// 4, in per cent
        case percent
        /// 400 in ten-thousandths, or as the sensor's product counts
        case counted
    }

    /// The median of the brightest band.
    let typical: Double
    /// Nearly all numbers of the darkest band are higher.
    let lowest: Double
    /// Nearly all numbers of the brightest band are lower.
    let highest: Double

    private let kindOfSmall: Kind

    /// - Parameter bands: by common name, stored alike.
    /// - Returns: nil when no band has data.
    init?(_ bands: [String: BandNumbers]) {
        let values = bands.mapValues(\.values).filter { !$0.value.isEmpty }
        guard let typical = values.values.compactMap({ $0.quantile(0.5) }).max(),
            let lowest = values.values.compactMap({ $0.quantile(0.02) }).min(),
            let highest = values.values.compactMap({ $0.quantile(0.98) }).max()
        else { return nil }
        (self.typical, self.lowest, self.highest) = (typical, lowest, highest)
        // Digital numbers of a lake are as small as per cent of land. Those are whole, and lakes are darkest
        // in infrared.
        var isWhole = true
        for numbers in values.values {
            numbers.withUnsafeBufferPointer { numbers in
                guard let first = numbers.baseAddress else { return }
                countUp(to: numbers.count) { isWhole = isWhole && first[$0] == first[$0].rounded() }
            }
        }
        let infrared = ["nir", "nir08"].compactMap { values[$0]?.quantile(0.5) }.max() ?? 0
        let visible =
            OffsetEvidence.visible.keys.compactMap { values[$0]?.quantile(0.5) }.max() ?? .infinity
        let isLand = highest <= 100 && infrared > 1.3 * visible
        kindOfSmall = isWhole && !isLand ? .counted : .percent
    }

    /// Reflectance is about 0 to 1.5 over anything.
    static let maxReflectance = 2.0
    /// Per cent end here.
    static let maxPercent = 150.0
    /// Of the brightest band over dark water; less is no reflectance.
    private static let minReflectance = 0.005
    /// Zero reflectance in level 2 of Landsat's Collection 2 is 7273. What counts in ten-thousandths is
    /// below, but for clouds and snow.
    private static let minLandsatNumber = 5000.0

    var kind: Kind {
        typical <= Self.maxReflectance ? .reflectance : typical <= Self.maxPercent ? kindOfSmall : .counted
    }

    /// Whether a Landsat scene counts reflectance in ten-thousandths, as Collection 1 did and exports do.
    var isInTenThousandths: Bool { lowest < Self.minLandsatNumber && typical < 2 * Self.minLandsatNumber }

    /// The radiometry that the numbers have, where `claimed` would give values that no land has.
    ///
    /// - Parameter mayBeLandsat: whether names and the size of the pixels allow it.
    /// - Returns: nil when `claimed` can be.
    /// - Throws: `RasterError` when they are reflectance in no usual unit.
    func correction(
        of claimed: Radiometry, _ sensor: Scene.Sensor, mayBeLandsat: Bool = true, in address: String
    ) throws
        -> Radiometry?
    {
        let isTooLowForLandsat = sensor == .landsat && claimed.offset < -5000 && isInTenThousandths
        guard !fits(claimed) || isTooLowForLandsat || mayBeLandsat && isLandsat(claimed, sensor) else {
            return nil
        }
        var found = Radiometry(scale: 1, offset: 0, origin: .assumed)
        switch kind {
        case .reflectance: break
        case .percent: found.scale = 0.01
        case .counted where lowest >= 7000 && typical >= 12_000 && sensor != .sentinel2 && mayBeLandsat:
            (found.scale, found.offset) = (2.75e-5, -0.2 / 2.75e-5)
        case .counted where highest > 30_000: found.scale = 1 / 65_535
        case .counted:
            found.scale = 1e-4
            // Only the scale is wrong.
            if sensor == .sentinel2 || sensor == .earthDaily { found.offset = claimed.offset }
        }
        guard (found.scale, found.offset) != (claimed.scale, claimed.offset) else { return nil }
        guard fits(found) else {
            // Water may be darker than any land.
            guard brightest(claimed) > Self.maxReflectance else { return nil }
            throw RasterError(
                "cannot use scene \(address.onOneLine): its numbers, about \(shown(typical)) in the "
                    + "brightest band, are reflectance in no usual unit; set `scale`, or convert them "
                    + "to reflectance, for example with "
                    + "gdal_translate -ot Float32 -scale 0 MAXIMUM 0 1", .damaged)
        }
        return found
    }

    private func brightest(_ radiometry: Radiometry) -> Double {
        radiometry.scale * (typical + radiometry.offset)
    }

    private func fits(_ radiometry: Radiometry) -> Bool {
        (Self.minReflectance...Self.maxReflectance).contains(brightest(radiometry))
    }

    /// Whether numbers without a known scale count as Landsat's Collection 2 does: then all lie high, and
    /// those of land in near infrared higher than snow in ten-thousandths.
    private func isLandsat(_ claimed: Radiometry, _ sensor: Scene.Sensor) -> Bool {
        sensor == .plain && claimed.origin == .assumed && claimed.scale == 1e-4 && lowest >= 7000
            && typical >= 12_000
    }

    private func shown(_ number: Double) -> String {
        number == number.rounded() && number < 1e15 ? "\(Int(number))" : "\(number)"
    }
}

extension Radiometry {
    /// How the numbers are written, for people.
    var words: String {
        switch (scale, offset) {
        case (1, 0): "reflectance as it is"
        case (0.01, 0): "reflectance in per cent"
        case (1e-4, 0): "reflectance in ten-thousandths"
        case (_, ..<(-5000)): "digital numbers of Landsat's Collection 2"
        default: "reflectance × \(Int((1 / scale).rounded()))"
        }
    }
}
