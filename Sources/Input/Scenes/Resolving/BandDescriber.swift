import Mosaic
import Raster

/// Gathers what is said of one band of a scene or of a layer, and makes the plan's band of the merged
/// description (Description.md).
struct BandDescriber {
    /// The word that the job has for it.
    let name: String
    let source: SceneDraft.Source
    let info: RasterInfo
    let draft: SceneDraft
    private(set) var description: BandDescription
    private(set) var warnings: [String] = []
    private let profile: Product.Band?
    private var sources: [FactOrigin: BandFacts] = [:]

    var stored: RasterInfo.Band { info.bands[source.number - 1] }

    /// Whether item, file or profile state how its numbers are scaled.
    private var declaresScale: Bool {
        sources.contains { $0.key != .option && ($0.value.scale ?? $0.value.offset) != nil }
    }

    /// Whether it is reflectance of which names and samples have to tell how it is stored.
    var isJudged: Bool {
        description.isReflectance?.value == true && profile?.facts.scale == nil
            && (profile == nil || BandName.common.contains(profile?.name ?? ""))
    }

    /// Reads no pixel.
    init(
        _ name: String, _ source: SceneDraft.Source, _ info: RasterInfo, of draft: SceneDraft,
        _ options: BandOptions
    ) {
        (self.name, self.source, self.info, self.draft) = (name, source, info, draft)
        let (product, own, stored) = (
            draft.about.profile, draft.band(meant: name) ?? name, info.bands[source.number - 1]
        )
        profile =
            product.band(called: own) ?? (product.isDescribed && product.bands.isEmpty ? product.usual : nil)
        sources[.file] = BandFacts(file: stored, isNetCDF: info.variable != nil)
        sources[.item] = source.evidence.item.withoutIdleScale
        sources[product.isBuiltIn ? .profile : .userProfile] = profile?.facts
        sources[.correction] = product.correction(
            of: profile, stated: [sources[.item], sources[.file]].compactMap(\.self))
        sources[.name] = BandFacts(
            name: own, isOptical: !product.isDescribed && BandName.common.contains(where: draft.has))
        description = BandDescription(merging: sources, of: stored.sample)
        if description.isReflectance?.value == true || description.scale?.value ?? 1 != 1 {
            for origin in [FactOrigin.item, .file, .name] { sources[origin]?.isClasses = nil }
        } else if options.uses.classes.contains(name) {
            sources[.formula] = BandFacts(isClasses: true)
        }
        // The rules of these sensors say more of 0 than that it is no data (`ZeroMeaning`).
        if isJudged, draft.about.sensor != .plain, sources[.item]?.nodata == [0] {
            sources[.item]?.nodata = nil
        }
        lay(options)
        let count = info.bands.count - (info.alpha == nil ? 0 : 1)
        if source.isWholeFile, count > 1, description.isReflectance?.value != true {
            warnings.append(
                "\(name) is a file of \(count) bands without names; "
                    + "using the first band. The others are called as the asset, with _b2 and so on"
            )
        }
    }

    private mutating func lay(_ options: BandOptions) {
        let declared = description
        // Bits have no range, and the numbers of a measurement are not meant for its quality.
        if options.uses.bits.contains(name) { sources[.file]?.valid = nil }
        if !options.uses.bits.contains(name) || options.facts.nodata == [] {
            sources[.option] = options.facts
        }
        // `scale` speaks only of bands that declare none.
        let isCoded = sources.values.contains { $0.isClasses == true } && options.readsSeveral
        if declaresScale || isCoded { sources[.option]?.scale = nil }
        description = BandDescription(merging: sources, of: stored.sample)

        let lost = (declared.nodata?.value ?? []).filter { description.nodata?.value.contains($0) == false }
        if !lost.isEmpty, options.facts.nodata != [] {
            let list = lost.map(RequestError.shown).joined(separator: ",")
            warnings.append(
                "`nodata` replaces what \(name) declares, so \(list) counts as a value; to keep it out, "
                    + "add it to the list"
            )
        }
    }

    /// The band, where its numbers mean what is stated.
    ///
    /// - Parameter offset: of the request, in stored numbers.
    /// - Throws: `SceneError` for floating-point samples that are neither the product's numbers nor its
    ///   values; `RasterError` when they cannot be read.
    mutating func stated(offset: Double?) throws -> Band {
        if source.evidence.landsat == .level1, profile != nil {
            throw SceneError(LandsatProduct.refusal(of: source.name, in: draft.address))
        }
        if !stored.sample.isInteger { try checkFloats() }
        let (scale, isReflectance) = (description.scale?.value ?? 1, description.isReflectance?.value == true)
        var radiometry = Radiometry(
            scale: scale, offset: description.offset.map { $0.value / scale } ?? 0,
            origin: Radiometry.Origin((description.scale ?? description.offset)?.origin))
        if let offset, isReflectance || draft.about.profile == .plain {
            (radiometry.offset, radiometry.origin) = (offset, .option)
            description.offset = Fact(offset * scale, .option)
        }
        radiometry.keepsSign = isReflectance ? nil : true
        return band(radiometry, nodata: description.nodata?.value.first, zero: hasMask ? .masked : .value)
    }

    /// Takes down what the rules of reflectance have found.
    mutating func settle(_ band: Band) {
        let radiometry = band.radiometry
        if description.nodata == nil, band.assumesFill == nil, !band.missing.isEmpty {
            (description.nodata, description.assumesFill) = (Fact(band.missing, .assumed), false)
        }
        description.scale = Fact(radiometry.scale, radiometry.origin.fact)
        description.offset =
            radiometry.offset == 0 ? nil : Fact(radiometry.offset * radiometry.scale, radiometry.origin.fact)
    }

    var hasMask: Bool { stored.hasMask && !draft.names(info.alpha, in: source) }

    /// - Parameter nodata: the value that is looked for first.
    func band(_ radiometry: Radiometry, nodata: Double?, zero: ZeroMeaning?) -> Band {
        // NetCDF has a value of its own where nothing was written.
        let own =
            info.variable != nil && sources[.file]?.nodata == nil && stored.sample.bytes > 1
            ? stored.nodata : nil
        let all = ([nodata, own].compactMap(\.self) + (description.nodata?.value ?? [])).filter(\.isFinite)
        var band = Band(
            file: info.file, number: source.number, grid: info.grid, sample: stored.sample, nodata: all.first,
            zero: zero, radiometry: radiometry)
        band.chunks = source.isStep || info.variable != nil ? info.chunks : nil
        band.gaps = SampleGaps(
            values: Set(all).subtracting(band.missing).filter(stored.sample.canHold).sorted(),
            valid: description.valid?.value)
        if description.assumesFill, let fill = stored.sample.usualFill,
            fill.valid != nil || !fill.values.allSatisfy(band.missing.contains)
        {
            band.assumesFill = true
        }
        band.isClasses = description.isClasses?.value == true ? true : nil
        band.unit = description.isReflectance?.value == true ? nil : description.unit?.value
        return band
    }

    /// Programs store a product's numbers as floats, and its values, too, and leave the tags as they were.
    mutating func checkFloats() throws {
        let range = profile?.facts.scale == nil || description.scale?.origin == .option ? nil : profile?.range
        // The range of a variable counts, as CF says.
        let valid =
            [.file, .profile].contains(description.valid?.origin) && info.variable == nil
            ? description.valid?.value : nil
        guard range != nil || valid != nil else { return }
        let values = try sample().filter { $0 != 0 }.sorted()
        if let range {
            guard let typical = values.quantile(0.9), !range.contains(typical) else {
                (description.scale, description.offset) = (Fact(1, .pixels), nil)
                if valid != nil { description.valid = nil }
                return
            }
            guard range.contains((description.scale?.value ?? 1) * typical + (description.offset?.value ?? 0))
            else {
                throw SceneError(
                    "cannot use scene \(draft.address.onOneLine): \(name) has numbers of about "
                        + "\(Float(typical)), which \(draft.about.profile.title) has not; "
                        + "read it with `product=plain`")
            }
        }
        // Codes are whole numbers.
        guard let valid,
            2 * values.count(where: { $0 != $0.rounded() && ($0 < valid.low || $0 > valid.high) })
                > values.count
        else { return }
        description.valid = nil
        warnings.append(
            "ignoring the valid range of \(name) (\(valid.sentence)), "
                + "because most of its values lie outside; `valid` sets one"
        )
    }

    /// Some of its stored numbers, without those that are listed as no data.
    func sample() throws -> [Double] {
        let (listed, fill) = (description.nodata?.value ?? [], stored.sample.usualFill)
        return try draft.files.open(source.address).look(band: source.number, side: 256, rest: .nan).values
            .filter {
                $0.isFinite && !listed.contains($0) && fill?.contains($0) != true
            }
    }

    /// What the summary says of it; nil where it is read as its product always is, or as it is stored.
    func line(for band: Band) -> String? {
        var parts: [String] = []
        // Packed files have a scale each, so the line leaves out the number.
        if !isJudged, let origin = (description.scale ?? description.offset)?.origin,
            [.option, .item, .file].contains(origin)
        {
            parts.append("scaled (\(origin.words))")
        }
        if let valid = description.valid {
            parts.append("valid \(valid.value.sentence) (\(valid.origin.words))")
        }
        if let nodata = description.nodata, [.option, .correction].contains(nodata.origin) {
            let list = nodata.value.map(\.brief).joined(separator: ", ")
            parts.append(
                "\(list.isEmpty ? "all numbers are data" : "no data \(list)") (\(nodata.origin.words))")
        }
        if band.assumesFill == true { parts.append("no data \(band.sample.usualFillText) (assumed)") }
        if let classes = description.isClasses, classes.value {
            parts.append("classes, not blended (\(classes.origin.words))")
        }
        if name == "nir", draft.about.profile == .plain, !draft.has(name) { parts.append("the band nir08") }
        return parts.isEmpty ? nil : "\(name): \(parts.joined(separator: "; "))"
    }
}

/// What a request says of the bands of its scenes.
struct BandOptions: Sendable {
    var facts = BandFacts()
    var uses = BandUses()

    /// Whether the job reads more than one band.
    var readsSeveral = false
}

extension Radiometry.Origin {
    fileprivate init(_ origin: FactOrigin?) {
        self =
            switch origin {
            case .option: .scaleOption
            case .userProfile, .correction, .profile: .profile
            case .item: .rasterBands
            case .file: .fileScaleAndOffset
            case .name, .formula, .pixels, .assumed, nil: .plain
            }
    }

    fileprivate var fact: FactOrigin {
        switch self {
        case .option, .scaleOption: .option
        case .rasterBands, .offsetAlreadyApplied: .item
        case .productMetadata, .fileScaleAndOffset: .file
        case .profile, .processingBaseline, .earthDaily: .profile
        case .assumed, .plain: .assumed
        }
    }
}
