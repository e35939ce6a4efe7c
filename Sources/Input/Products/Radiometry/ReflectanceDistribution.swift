import Basics
package import Requests

/// Infers the unit of reflectance from the value distribution of a scene's bands, when the metadata are
/// missing or implausible (Radiometry.md, Inferring the unit).
package struct ReflectanceDistribution: Equatable {
    /// The units in which reflectance is stored.
    package enum Kind: Equatable {
        /// A fraction, such as 0.04.
        case reflectance
        /// A percentage, such as 4.
        case percent
        /// Digital numbers, such as 400 when scaled by 10,000.
        case digitalNumbers
    }

    /// The median of the brightest band.
    let typical: Double
    /// The 2nd percentile of the darkest band.
    let lowest: Double
    /// The 98th percentile of the brightest band.
    let highest: Double

    private let kindIfValuesAreSmall: Kind

    /// - Parameter bands: samples of bands with the same type and scale, by common name.
    /// - Returns: nil when no band has data.
    package init?(_ bands: [String: SampledValues]) {
        let values = bands.mapValues(\.values).filter { !$0.value.isEmpty }
        guard let typical = values.values.compactMap({ $0.quantile(0.5) }).max(),
            let lowest = values.values.compactMap({ $0.quantile(0.02) }).min(),
            let highest = values.values.compactMap({ $0.quantile(0.98) }).max()
        else { return nil }
        self.typical = typical
        self.lowest = lowest
        self.highest = highest
        // Digital numbers over a lake are as small as percentages over land. However, digital numbers are
        // integers, and lakes are darkest in the infrared.
        var areIntegers = true
        for numbers in values.values {
            numbers.withUnsafeBufferPointer { numbers in
                guard let first = numbers.baseAddress else { return }
                countUp(to: numbers.count) { areIntegers = areIntegers && first[$0] == first[$0].rounded() }
            }
        }
        let infrared = ["nir", "nir08"].compactMap { values[$0]?.quantile(0.5) }.max() ?? 0
        let visible =
            OffsetEvidence.visible.keys.compactMap { values[$0]?.quantile(0.5) }.max() ?? .infinity
        let isLand = highest <= 100 && infrared > 1.3 * visible
        kindIfValuesAreSmall = areIntegers && !isLand ? .digitalNumbers : .percent
    }

    /// Reflectance is about 0 to 1.5 over anything.
    static let maxReflectance = 2.0
    /// Larger values cannot be percentages.
    static let maxPercent = 150.0
    /// The brightest band reaches this reflectance even over dark water.
    private static let minReflectance = 0.005
    /// Zero reflectance is 7273 in Landsat Collection 2, level 2. Values scaled by 10,000 are lower, except
    /// over clouds and snow.
    private static let minLandsatNumber = 5000.0

    package var kind: Kind {
        typical <= Self.maxReflectance
            ? .reflectance : typical <= Self.maxPercent ? kindIfValuesAreSmall : .digitalNumbers
    }

    /// Whether a Landsat scene counts reflectance in ten-thousandths, as Collection 1 did and exports do.
    package var isInTenThousandths: Bool {
        lowest < Self.minLandsatNumber && typical < 2 * Self.minLandsatNumber
    }

    /// Returns the radiometry that fits the samples, if `claimed` would give implausible reflectances.
    ///
    /// - Parameter mayBeLandsat: whether the scene's names and pixel size are consistent with Landsat.
    /// - Returns: nil if `claimed` is plausible.
    /// - Throws: `RasterError` if the values are not reflectance in any common unit.
    package func correction(
        of claimed: Radiometry, _ sensor: Scene.Sensor, mayBeLandsat: Bool = true, in address: String
    ) throws -> Radiometry? {
        let isTooLowForLandsat = sensor == .landsat && claimed.offset < -5000 && isInTenThousandths
        guard !fits(claimed) || isTooLowForLandsat || mayBeLandsat && isLandsat(claimed, sensor) else {
            return nil
        }
        var found = Radiometry(scale: 1, offset: 0, origin: .assumed)
        switch kind {
        case .reflectance: break
        case .percent: found.scale = 0.01
        case .digitalNumbers
        where lowest >= 7000 && typical >= 12_000 && sensor != .sentinel2 && mayBeLandsat:
            (found.scale, found.offset) = (2.75e-5, -0.2 / 2.75e-5)
        case .digitalNumbers where highest > 30_000: found.scale = 1 / 65_535
        case .digitalNumbers:
            found.scale = 1e-4
            // For these sensors only the scale can be wrong, so the offset is kept.
            if sensor == .sentinel2 || sensor == .earthDaily { found.offset = claimed.offset }
        }
        guard (found.scale, found.offset) != (claimed.scale, claimed.offset) else { return nil }
        guard fits(found) else {
            // Low values are accepted, because water may be darker than any land.
            guard brightest(claimed) > Self.maxReflectance else { return nil }
            throw RasterError(
                "cannot use scene \(address.onOneLine): its values, about \(shown(typical)) in the brightest "
                    + "band, do not match any common reflectance scale; set `scale`, or convert them to "
                    + "reflectance, for example with gdal_translate -ot Float32 -scale 0 MAXIMUM 0 1",
                .damaged)
        }
        return found
    }

    private func brightest(_ radiometry: Radiometry) -> Double {
        radiometry.scale * (typical + radiometry.offset)
    }

    private func fits(_ radiometry: Radiometry) -> Bool {
        (Self.minReflectance...Self.maxReflectance).contains(brightest(radiometry))
    }

    /// Returns whether values of unknown scale look like Landsat Collection 2: all are high, and land in the
    /// near infrared exceeds what snow would reach when scaled by 10,000.
    private func isLandsat(_ claimed: Radiometry, _ sensor: Scene.Sensor) -> Bool {
        sensor == .plain && claimed.origin == .assumed && claimed.scale == 1e-4 && lowest >= 7000
            && typical >= 12_000
    }

    private func shown(_ number: Double) -> String {
        number == number.rounded() && number < 1e15 ? "\(Int(number))" : "\(number)"
    }
}

extension Radiometry {
    /// A description of the unit for messages.
    package var unitDescription: String {
        switch (scale, offset) {
        case (1, 0): "unscaled reflectance"
        case (0.01, 0): "reflectance in per cent"
        case (1e-4, 0): "reflectance × 10000"
        case (_, ..<(-5000)): "Landsat Collection 2 digital numbers"
        default: "reflectance × \(Int((1 / scale).rounded()))"
        }
    }
}
