import Mosaic
import Raster

/// Bands whose numbers mean what file, item and profile state, with no guess about reflectance (Products.md,
/// Plain numbers): all but reflectance of Sentinel-2, Landsat, EarthDaily and of no known product.
struct StatedNumbers {
    let request: MosaicRequest
    let source: SceneDraft.Source
    /// nil for a band that no profile describes.
    let profile: Product.Band?
    let draft: SceneDraft

    /// - Throws: `SceneError` for floating-point samples that are neither the product's numbers nor its
    ///   values.
    func band(_ name: String, _ info: RasterInfo) throws -> Band {
        let stored = info.bands[source.number - 1]
        var radiometry = try radiometry(name, stored)
        let isReflectance = profile?.isReflectance ?? false
        if let offset = request.offset, isReflectance || draft.about.profile == .plain {
            (radiometry.offset, radiometry.origin) = (offset, .option)
        }
        radiometry.keepsSign = isReflectance ? nil : true
        let nodata = [stored.nodata, source.evidence.itemNodata, profile?.nodata].compactMap(\.self).first(
            where: \.isFinite)
        return Band(
            file: info.file, number: source.number, grid: info.grid, sample: stored.sample, nodata: nodata,
            zero: stored.hasMask && !draft.names(info.alpha, in: source) ? .masked : .value,
            radiometry: radiometry)
    }

    private func radiometry(_ name: String, _ stored: RasterInfo.Band) throws -> Radiometry {
        let declared = [
            Self.linear(source.evidence.itemScale, source.evidence.itemOffset, .rasterBands),
            Self.linear(stored.scale, stored.offset, .fileScaleAndOffset),
        ].compactMap(\.self).first
        let asStored = Radiometry(scale: 1, offset: 0, origin: .plain)
        guard let profile, let scale = profile.scale else {
            return declared ?? Self.linear(request.scale, 0, .scaleOption) ?? asStored
        }
        // Some files state the product's scale as a divisor.
        let isRepeated = declared.map { abs($0.scale / scale - 1) < 1e-6 || abs($0.scale * scale - 1) < 1e-6 }
        let stated =
            Self.linear(scale, profile.offset, .profile) ?? Radiometry(scale: 1, offset: 0, origin: .profile)
        let rule = isRepeated == false ? declared ?? stated : stated
        guard !stored.sample.isInteger, let range = profile.range else { return rule }
        // Programs store the product's numbers as floats, and its values, too.
        let look = try draft.files.open(source.address).look(band: source.number, side: 256).values
        let values = look.filter { $0.isFinite && $0 != 0 && $0 != stored.nodata && $0 != profile.nodata }
            .sorted()
        guard let typical = values.quantile(0.9), !range.contains(typical) else { return asStored }
        guard range.contains(rule.scale * (typical + rule.offset)) else {
            throw SceneError(
                "cannot use scene \(draft.address.onOneLine): \(name) has numbers of about \(Float(typical)), "
                    + "which \(draft.about.profile.title) has not; read it with `product=plain`")
        }
        return rule
    }

    /// value = scale · number + offset; nil where that says nothing.
    private static func linear(_ scale: Double?, _ offset: Double?, _ origin: Radiometry.Origin)
        -> Radiometry?
    {
        let scale = scale.flatMap { Float($0).isNormal ? $0 : nil } ?? 1
        let offset = offset.flatMap { Float($0 / scale).isFinite ? $0 : nil } ?? 0
        return (scale, offset) == (1, 0)
            ? nil : Radiometry(scale: scale, offset: offset / scale, origin: origin)
    }
}
