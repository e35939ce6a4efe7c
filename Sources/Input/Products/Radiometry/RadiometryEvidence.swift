import Mosaic

/// All that may tell what the digital numbers of a band mean, and the order in which it counts
/// (Radiometry.md, Where scale and offset come from).
struct RadiometryEvidence: Codable, Equatable {
    /// The product's own XML: quantification (10000) and offset in DN for this band; nil when it should list
    /// offsets and does not.
    struct Metadata: Codable, Equatable {
        var quantification: Double
        var offset: Double?
    }

    var product: Metadata?
    /// The item says that the offset is in the samples already (`earthsearch:boa_offset_applied`).
    var isOffsetApplied = false
    /// What the item says.
    var item = BandFacts()
    /// Whether the item describes floating-point samples.
    var isItemFloat = false
    /// The processing baseline, by the item or the product's name.
    var baseline: Double?
    /// What a Landsat file's numbers are; nil for those of Collection 2, level 2.
    var landsat: LandsatProduct?

    /// Decides for a band of a sensor, with what the file itself says and the user's `offset`.
    ///
    /// - Parameter isCounted: whether the samples are digital numbers, which programs store as floats, too;
    ///   nil: as integers are and floats are not.
    func decide(
        sensor: Scene.Sensor, sample: SampleType, isCounted: Bool? = nil, fileScale: Double?,
        fileOffset: Double?, option: Double?
    ) -> Radiometry {
        let own = (scale: fileScale.factor ?? 1, offset: fileOffset.finite ?? 0)
        let hasOwn = own != (1, 0)
        guard isCounted ?? sample.isInteger else {
            return reflectance(own, isKnown: isCounted == false, option)
        }
        // Sentinel-2 is always counted in ten-thousandths; an item that says 1 has left the scale out.
        let raw = item.scale.factor
        let usual = usualScale(sensor, sample)
        let isLeftOut = raw == 1 && (sensor == .sentinel2 || sensor == .earthDaily)
        let given = isLeftOut ? usual : raw
        let scale = product.map { 1 / $0.quantification } ?? given ?? (own.scale == 1 ? usual : own.scale)
        if let option { return Radiometry(scale: scale, offset: option, origin: .option) }
        if let offset = product?.offset {
            return Radiometry(scale: scale, offset: offset, origin: .productMetadata)
        }
        if isOffsetApplied { return Radiometry(scale: scale, offset: 0, origin: .offsetAlreadyApplied) }
        // Copernicus' catalogue gives all items the offset, also those of before it was added.
        if sensor == .sentinel2, let baseline, baseline < Self.firstWithOffset,
            item.offset.finite ?? own.offset != 0
        {
            return Radiometry(scale: scale, offset: 0, origin: .processingBaseline)
        }
        // Assets of EarthDaily's mosaics say 1 and 0, and their numbers have the offset all the same.
        if let offset = item.offset.finite, !(sensor == .earthDaily && raw ?? 1 == 1 && offset == 0) {
            // Beside a scale that was left out, an offset of reflectance is told by its size.
            let unit = (raw == nil || isLeftOut) && abs(offset) <= 1 ? scale : raw ?? 1
            return Radiometry(
                scale: scale, offset: Self.added(Self.inDN(offset, unit), sensor), origin: .rasterBands)
        }
        if own.offset != 0 {
            return Radiometry(
                scale: scale, offset: Self.added(Self.inDN(own.offset, own.scale), sensor),
                origin: .fileScaleAndOffset)
        }
        return bySensor(sensor, scale: scale, hasScale: raw != nil, hasOwn: hasOwn)
    }

    /// Floating-point samples that are reflectance already. An offset in digital numbers is not for them.
    ///
    /// - Parameter isKnown: whether the values have been seen to be reflectance. Programs that make it often
    ///   leave the scale in the file that they made it with.
    private func reflectance(_ own: (scale: Double, offset: Double), isKnown: Bool, _ option: Double?)
        -> Radiometry
    {
        let own = isKnown && own.scale < 0.01 ? (scale: 1, offset: 0) : own
        let hasOwn = own != (1, 0)
        if let option, hasOwn || abs(option) <= 1 {
            return Radiometry(scale: own.scale, offset: option, origin: .option)
        }
        if hasOwn { return Self.linear(own.scale, own.offset, .fileScaleAndOffset) }
        if isItemFloat, let raw = item.scale.factor, !(isKnown && raw < 0.01) {
            return Self.linear(raw, item.offset.finite ?? 0, .rasterBands)
        }
        return Radiometry(scale: 1, offset: 0, origin: .assumed)
    }

    /// The rules that are left when nothing states an offset.
    private func bySensor(_ sensor: Scene.Sensor, scale: Double, hasScale: Bool, hasOwn: Bool) -> Radiometry {
        switch sensor {
        case .sentinel2:
            guard let baseline else { break }
            let offset: Double = baseline >= Self.firstWithOffset ? -1000 : 0
            return Radiometry(scale: scale, offset: offset, origin: .processingBaseline)
        case .earthDaily:
            return Radiometry(scale: scale, offset: -1000, origin: .earthDaily)
        case .landsat where !hasScale && !hasOwn && landsat != .collection1 && scale < 1e-3:
            return Radiometry(scale: scale, offset: Self.inDN(-0.2, scale), origin: .assumed)
        case .landsat, .plain: break
        }
        let origin: Radiometry.Origin = hasScale ? .rasterBands : hasOwn ? .fileScaleAndOffset : .assumed
        return Radiometry(scale: scale, offset: 0, origin: origin)
    }

    /// Reflectance of one DN where nothing states it.
    private func usualScale(_ sensor: Scene.Sensor, _ sample: SampleType) -> Double {
        if sensor == .landsat, sample.bytes > 1 { return landsat == .collection1 ? 1e-4 : 2.75e-5 }
        return sample == .uint8 || sample == .int8 ? 1.0 / 255 : 1e-4
    }

    private static func linear(_ scale: Double, _ offset: Double, _ origin: Radiometry.Origin) -> Radiometry {
        Radiometry(scale: scale, offset: inDN(offset, scale), origin: origin)
    }

    /// Sentinel-2 adds to its numbers and never takes from them: some write what was added.
    private static func added(_ offset: Double, _ sensor: Scene.Sensor) -> Double {
        sensor == .sentinel2 || sensor == .earthDaily ? -abs(offset) : offset
    }

    /// An offset of reflectance in DN: −0.1 at 0.0001 is −1000, without the rounding of the division. One
    /// beyond any reflectance is in DN already.
    private static func inDN(_ offset: Double, _ scale: Double) -> Double {
        guard scale == 1 || abs(offset) < 2 else { return offset }
        let dn = offset / scale
        return abs(dn - dn.rounded()) < 1e-6 * max(1, abs(dn)) ? dn.rounded() : dn
    }
}

extension Double? {
    /// The number, when it is one.
    fileprivate var finite: Double? { flatMap { $0.isFinite ? $0 : nil } }

    /// The number, when it can be a scale. Reflectance is never larger than the numbers it is stored as: of
    /// 10000 and the like, which some write, it is the inverse.
    fileprivate var factor: Double? { finite.flatMap { $0 == 0 ? nil : abs($0) > 1 ? 1 / $0 : $0 } }
}
