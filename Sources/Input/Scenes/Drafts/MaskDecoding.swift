import Basics
import Formats
import Products
import Requests

/// Determines how the values of a product's cloud mask are decoded, whether the mask comes with a scene or
/// from the user.
struct MaskDecoding {
    let mask: Product.Mask
    let evidence: SceneRecognition.Evidence

    /// Recognises a mask by its name. Returns nil if no product has a mask of that name.
    ///
    /// - Parameters:
    ///   - product: the scene's product, whose masks take precedence.
    ///   - sample: returns pixel values and nodata, to distinguish the three encodings called Fmask.
    init?(
        naming name: String, for product: Product, evidence: SceneRecognition.Evidence,
        sample: () throws -> (values: [Double], nodata: Double?)
    ) rethrows {
        let words = NameWords(name)
        self.evidence = evidence
        if let productMask = product.mask(named: words) {
            mask = productMask
        } else if let shared = Product.sharedMasks.mask(named: words) {
            mask = try shared.id == "fmask" ? Self.formOfFmask(sample()) : shared
        } else {
            guard let other = words.longest(of: Product.builtIn.flatMap(\.masks), \.names) else { return nil }
            mask = other.thing
        }
    }

    private static func formOfFmask(_ sample: (values: [Double], nodata: Double?)) -> Product.Mask {
        let (values, nodata) = sample
        // HLS stores the aerosol level in the two highest bits, and never sets the lowest one.
        guard !values.contains(where: (6..<255).contains) else { return .shared("fmask") }
        // Clear land is 1 in the encoding `fmaskClasses`, and 0 in `fmaskCodes`.
        let isOneClear =
            values.contains(5) || nodata == 0
            || !values.contains(255) && nodata != 255 && values.count { $0 == 0 } <= values.count { $0 == 1 }
        return .shared(isOneClear ? "fmaskClasses" : "fmaskCodes")
    }

    init(_ mask: Product.Mask, _ evidence: SceneRecognition.Evidence) {
        self.mask = mask
        self.evidence = evidence
    }

    /// Returns the mask as a band of the plan.
    ///
    /// - Throws: `SceneError` when the file lacks bands that have flags.
    func band(_ number: Int, of info: RasterInfo, for scene: String) throws -> Band {
        if let last = mask.coding?.bands.compactMap(\.self).max(), last > info.bands.count {
            throw SceneError(
                "cannot mask clouds in scene \(scene.onOneLine): \(mask.title) needs at least \(last) bands, "
                    + "but \(info.file.address.onOneLine) has \(info.bands.count); restore it, or use "
                    + "`mask=none`"
            )
        }
        let stored = info.bands[number - 1]
        let isCoded = mask.coding != nil
        let flags = mask.coding.flatMap(QualityFlags.init)
        // Programs declare 0 as nodata, although it means that no flag is set.
        let nodata = stored.nodata.flatMap {
            $0.isFinite && ($0 != 0 || !isCoded || flags != nil && flags != .fmaskCodes) ? $0 : nil
        }
        var band = Band(
            file: info.file, number: number, grid: info.grid, sample: stored.sample, nodata: nodata,
            zero: isCoded ? .value : nil, radiometry: Radiometry(scale: 1, offset: 0, origin: .assumed))
        band.chunks = info.variable != nil ? info.chunks : nil
        band.decoding = mask.coding.map { .flags($0) }
        return band
    }
}

extension SceneDraft {
    /// Determines the decoding of the scene's classification band.
    ///
    /// - Throws: `RasterError` if the decoding depends on pixel values that cannot be read.
    func decoding(of source: Source, _ info: RasterInfo) throws -> MaskDecoding {
        if let mask = source.mask { return MaskDecoding(mask, .product) }
        let stored = info.bands[source.number - 1]
        let description = stored.description ?? ""
        let names = [description] + (info.bands.count > 1 ? [] : [source.name])
        if let name = names.first(where: { Product.Mask.matchingSuffix(of: $0) != nil })
            ?? (description.isEmpty ? nil : description)
        {
            // Data derived from HLS may have "HLS" only in the name of a parent folder.
            let isHLS = (files.names(above: source.address) + [about.id]).contains {
                $0.uppercased().hasPrefix("HLS")
            }
            if isHLS, Product.Mask.matchingSuffix(of: name)?.id == "fmask" {
                return MaskDecoding(.shared("fmask"), .name)
            }
            let named = try MaskDecoding(naming: name, for: about.profile, evidence: .name) {
                (
                    try files.open(source.address).sparseSample(band: source.number, side: 256).values,
                    stored.nodata
                )
            }
            if let named { return named }
        }
        // Landsat has no scene classification layer (SCL), so a mask in a multi-band file is QA_PIXEL.
        let isFlags = about.sensor == .landsat && info.bands.count > 1
        return MaskDecoding(isFlags ? .shared("qaPixel") : .scl, .product)
    }
}
