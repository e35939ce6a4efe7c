import Mosaic
import Raster

/// How the numbers of a product's mask are decoded, whether a scene brings it or a request does.
struct MaskDecoding {
    let mask: Product.Mask
    let evidence: SceneReading.Evidence

    /// By a name that a product has for its mask; nil for any other.
    ///
    /// - Parameters:
    ///   - product: the scene's, whose masks go first.
    /// - sample: some of its numbers and its no data, where they have to tell: three forms are called Fmask.
    init?(
        naming name: String, for product: Product, evidence: SceneReading.Evidence,
        sample: () throws -> (values: [Double], nodata: Double?)
    ) rethrows {
        let words = NameWords(name)
        self.evidence = evidence
        if let own = product.mask(named: words) {
            mask = own
        } else if let shared = Product.sharedMasks.mask(named: words) {
            mask = try shared.id == "fmask" ? Self.formOfFmask(sample()) : shared
        } else {
            guard let other = words.longest(of: Product.builtIn.flatMap(\.masks), \.names) else { return nil }
            mask = other.thing
        }
    }

    private static func formOfFmask(_ sample: (values: [Double], nodata: Double?)) -> Product.Mask {
        let (values, nodata) = sample
        // HLS counts the aerosol in the two highest bits, and never sets the lowest one.
        guard !values.contains(where: (6..<255).contains) else { return .shared("fmask") }
        let isOneClear =
            values.contains(5) || nodata == 0
            || !values.contains(255) && nodata != 255 && values.count { $0 == 0 } <= values.count { $0 == 1 }
        return .shared(isOneClear ? "fmaskClasses" : "fmaskCodes")
    }

    init(_ mask: Product.Mask, _ evidence: SceneReading.Evidence) {
        (self.mask, self.evidence) = (mask, evidence)
    }

    /// The mask as a plan has it.
    ///
    /// - Throws: `SceneError` when the file lacks bands that have flags.
    func band(_ number: Int, of info: RasterInfo, for scene: String) throws -> Band {
        if let last = mask.coding?.bands.compactMap(\.self).max(), last > info.bands.count {
            throw SceneError(
                "cannot mask clouds in scene \(scene.onOneLine): \(mask.title) has \(last) bands or more, "
                    + "but \(info.file.address.onOneLine) has \(info.bands.count); restore it, or use "
                    + "`mask=none`"
            )
        }
        let (stored, isCoded) = (info.bands[number - 1], mask.coding != nil)
        let flags = mask.coding.flatMap(QualityFlags.init)
        // Programs write 0 as no data, though it says that a flag is not set.
        let nodata = stored.nodata.flatMap {
            $0.isFinite && ($0 != 0 || !isCoded || flags != nil && flags != .fmaskCodes) ? $0 : nil
        }
        var band = Band(
            file: info.file, number: number, grid: info.grid, sample: stored.sample, nodata: nodata,
            zero: isCoded ? .value : nil, flags: flags,
            radiometry: Radiometry(scale: 1, offset: 0, origin: .assumed))
        band.chunks = info.variable != nil ? info.chunks : nil
        band.coding = flags == nil ? mask.coding : nil
        return band
    }
}

extension Product.Mask {
    /// One of `masks.yaml`.
    static func shared(_ id: String) -> Self {
        guard let mask = Product.sharedMasks.masks.first(where: { $0.id == id }) else {
            preconditionFailure("no mask \(id)")
        }
        return mask
    }

    /// The quality flags with whose name that of a band, an asset or a file ends; nil for any other name.
    static func ending(_ name: String) -> Self? {
        let words = NameWords(BandFileName.stem(name)).words
        return Product.sharedMasks.masks.first { mask in
            mask.id != "s2cloudlessClasses"
                && mask.names.contains { words.reversed().starts(with: $0.words.reversed()) }
        }
    }

    /// Sentinel-2's own.
    static let scl = Product.sentinel2.masks[0]
}

extension SceneDraft {
    /// What the numbers of the scene's classification say.
    ///
    /// - Throws: `RasterError` when only its samples could tell and cannot be read.
    func decoding(of source: Source, _ info: RasterInfo) throws -> MaskDecoding {
        if let mask = source.mask { return MaskDecoding(mask, .product) }
        let stored = info.bands[source.number - 1]
        let description = stored.description ?? ""
        let names = [description] + (info.bands.count > 1 ? [] : [source.name])
        if let name = names.first(where: { Product.Mask.ending($0) != nil })
            ?? (description.isEmpty ? nil : description)
        {
            // What was made of HLS may have kept its name in a folder's alone.
            let isHLS = (files.names(above: source.address) + [about.id]).contains {
                $0.uppercased().hasPrefix("HLS")
            }
            if isHLS, Product.Mask.ending(name)?.id == "fmask" {
                return MaskDecoding(.shared("fmask"), .name)
            }
            let named = try MaskDecoding(naming: name, for: about.profile, evidence: .name) {
                (try files.open(source.address).look(band: source.number, side: 256).values, stored.nodata)
            }
            if let named { return named }
        }
        // No Landsat product has an SCL.
        let isFlags = about.sensor == .landsat && info.bands.count > 1
        return MaskDecoding(isFlags ? .shared("qaPixel") : .scl, .product)
    }
}
