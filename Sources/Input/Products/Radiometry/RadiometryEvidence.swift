package import Requests

/// Collects the evidence about a band's scale and offset, which convert digital numbers (DN) to reflectance,
/// and applies it in order of precedence (Rules.md, Scale and offset).
package struct RadiometryEvidence: Codable, Equatable {
    /// The quantification value (10000) and the band's offset in DN from the product's XML. The offset is nil
    /// if the XML should list it but does not.
    package struct Metadata: Codable, Equatable {
        package var quantification: Double
        package var offset: Double?

        package init(quantification: Double, offset: Double? = nil) {
            self.quantification = quantification
            self.offset = offset
        }
    }

    package var product: Metadata?
    /// The item says that the offset is in the samples already (`earthsearch:boa_offset_applied`).
    package var isOffsetApplied = false
    /// The item says that the offset was not applied, which Earth Search often says wrongly.
    package var deniesAppliedOffset: Bool?
    /// The band's metadata in the STAC item.
    package var item = BandFacts()
    /// Whether the item describes floating-point samples.
    package var isItemFloat = false
    /// The processing baseline, by the item or the product's name.
    package var baseline: Double?
    /// The Landsat collection and level. nil means Collection 2, level 2.
    package var landsat: LandsatProduct?

    package init(
        product: Metadata? = nil, isOffsetApplied: Bool = false, deniesAppliedOffset: Bool? = nil,
        item: BandFacts = BandFacts(), isItemFloat: Bool = false, baseline: Double? = nil,
        landsat: LandsatProduct? = nil
    ) {
        self.product = product
        self.isOffsetApplied = isOffsetApplied
        self.deniesAppliedOffset = deniesAppliedOffset
        self.item = item
        self.isItemFloat = isItemFloat
        self.baseline = baseline
        self.landsat = landsat
    }

    /// Chooses the radiometry from this evidence, the file's metadata and the user's `offset`.
    ///
    /// - Parameter areDigitalNumbers: whether the samples are digital numbers, which may be stored as
    ///   floats. If nil, only integers are taken as digital numbers.
    package func decide(
        sensor: Scene.Sensor, sample: SampleType, areDigitalNumbers: Bool? = nil, fileScale: Double?,
        fileOffset: Double?, option: Double?
    ) -> Radiometry {
        let fileScaling = (scale: fileScale.factor ?? 1, offset: fileOffset.finite ?? 0)
        let hasFileScaling = fileScaling != (1, 0)
        guard areDigitalNumbers ?? sample.isInteger else {
            return reflectance(fileScaling, isKnown: areDigitalNumbers == false, option)
        }
        // Sentinel-2 is always scaled by 10,000, so an item that says 1 has omitted the scale.
        let itemScale = item.scale.factor
        let defaultScale = usualScale(sensor, sample)
        let isScaleOmitted = itemScale == 1 && (sensor == .sentinel2 || sensor == .earthDaily)
        let given = isScaleOmitted ? defaultScale : itemScale
        let scale =
            product.map { 1 / $0.quantification } ?? given
            ?? (fileScaling.scale == 1 ? defaultScale : fileScaling.scale)
        if let option { return Radiometry(scale: scale, offset: option, origin: .option) }
        if let offset = product?.offset {
            return Radiometry(scale: scale, offset: offset, origin: .productMetadata)
        }
        if isOffsetApplied { return Radiometry(scale: scale, offset: 0, origin: .offsetAlreadyApplied) }
        // The Copernicus catalogue states the offset for all items, even those from before it was introduced.
        if sensor == .sentinel2, let baseline, baseline < Self.firstWithOffset,
            item.offset.finite ?? fileScaling.offset != 0
        {
            return Radiometry(scale: scale, offset: 0, origin: .processingBaseline)
        }
        // EarthDaily's mosaics declare scale 1 and offset 0, although their values include the offset.
        if let offset = item.offset.finite, !(sensor == .earthDaily && itemScale ?? 1 == 1 && offset == 0) {
            // If the scale was omitted, an offset in reflectance units is recognised by its magnitude.
            let unit = (itemScale == nil || isScaleOmitted) && abs(offset) <= 1 ? scale : itemScale ?? 1
            return Radiometry(
                scale: scale, offset: Self.asCorrection(Self.inDN(offset, unit), sensor), origin: .rasterBands
            )
        }
        if fileScaling.offset != 0 {
            return Radiometry(
                scale: scale,
                offset: Self.asCorrection(Self.inDN(fileScaling.offset, fileScaling.scale), sensor),
                origin: .fileScaleAndOffset)
        }
        return sensorDefault(sensor, scale: scale, hasScale: itemScale != nil, hasFileScaling: hasFileScaling)
    }

    /// Returns the radiometry of floating-point samples that are reflectance already. An offset in digital
    /// numbers does not apply to them.
    ///
    /// - Parameter isKnown: whether sampling has shown that the values are reflectance. A small scale is then
    ///   ignored, because programs often leave the scale that they have applied in the metadata.
    private func reflectance(_ fileScaling: (scale: Double, offset: Double), isKnown: Bool, _ option: Double?)
        -> Radiometry
    {
        let fileScaling = isKnown && fileScaling.scale < 0.01 ? (scale: 1, offset: 0) : fileScaling
        let hasFileScaling = fileScaling != (1, 0)
        if let option, hasFileScaling || abs(option) <= 1 {
            return Radiometry(scale: fileScaling.scale, offset: option, origin: .option)
        }
        if hasFileScaling { return Self.linear(fileScaling.scale, fileScaling.offset, .fileScaleAndOffset) }
        if isItemFloat, let itemScale = item.scale.factor, !(isKnown && itemScale < 0.01) {
            return Self.linear(itemScale, item.offset.finite ?? 0, .rasterBands)
        }
        return Radiometry(scale: 1, offset: 0, origin: .assumed)
    }

    /// Returns the sensor's default radiometry, for a band whose metadata state no offset.
    private func sensorDefault(_ sensor: Scene.Sensor, scale: Double, hasScale: Bool, hasFileScaling: Bool)
        -> Radiometry
    {
        switch sensor {
        case .sentinel2:
            guard let baseline else { break }
            let offset: Double = baseline >= Self.firstWithOffset ? -1000 : 0
            return Radiometry(scale: scale, offset: offset, origin: .processingBaseline)
        case .earthDaily:
            return Radiometry(scale: scale, offset: -1000, origin: .earthDaily)
        case .landsat where !hasScale && !hasFileScaling && landsat != .collection1 && scale < 1e-3:
            return Radiometry(scale: scale, offset: Self.inDN(-0.2, scale), origin: .assumed)
        case .landsat, .plain: break
        }
        let origin: Radiometry.Origin =
            hasScale ? .rasterBands : hasFileScaling ? .fileScaleAndOffset : .assumed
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

    /// Makes a Sentinel-2 offset negative. Some catalogues state what was added rather than the correction.
    private static func asCorrection(_ offset: Double, _ sensor: Scene.Sensor) -> Double {
        sensor == .sentinel2 || sensor == .earthDaily ? -abs(offset) : offset
    }

    /// Converts an offset from reflectance to DN without rounding error: −0.1 at a scale of 0.0001 is −1000.
    /// An offset that is too large for a reflectance is taken to be in DN already.
    private static func inDN(_ offset: Double, _ scale: Double) -> Double {
        guard scale == 1 || abs(offset) < 2 else { return offset }
        let dn = offset / scale
        return abs(dn - dn.rounded()) < 1e-6 * max(1, abs(dn)) ? dn.rounded() : dn
    }
}

extension Double? {
    fileprivate var finite: Double? { flatMap { $0.isFinite ? $0 : nil } }

    /// The value as a scale factor, if it is usable. Reflectance never exceeds its stored value, so a scale
    /// such as 10000 is inverted.
    fileprivate var factor: Double? { finite.flatMap { $0 == 0 ? nil : abs($0) > 1 ? 1 / $0 : $0 } }
}
