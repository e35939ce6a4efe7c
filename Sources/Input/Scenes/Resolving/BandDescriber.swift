import Basics
import Formats
import Products
import Requests

/// Merges the metadata of one band (scale, offset, nodata) from its file, STAC item, product profile and the
/// request, and builds the plan's `Band` from them (Description.md).
struct BandDescriber {
    /// A larger offset is a mistake in the metadata. The option `offset` has the same limit.
    private static let maxOffset = 65_535.0

    /// The band's name in the job's formulas.
    let name: String
    let source: SceneDraft.Source
    let info: RasterInfo
    let draft: SceneDraft
    private(set) var description: BandDescription
    private(set) var warnings: [String] = []
    private let options: BandOptions
    private let profile: Product.Band?
    private var sources: [FactOrigin: BandFacts] = [:]

    var stored: RasterInfo.Band { info.bands[source.number - 1] }

    /// Whether item, file or profile state how its numbers are scaled.
    private var declaresScale: Bool {
        sources.contains { $0.key != .option && ($0.value.scale ?? $0.value.offset) != nil }
    }

    /// Whether the band is reflectance whose scale and offset must be inferred from names and samples.
    var needsInference: Bool {
        description.isReflectance?.value == true && profile?.facts.scale == nil
            && (profile == nil || BandName.common.contains(profile?.name ?? ""))
    }

    /// Merges the metadata without reading any pixels.
    init(
        _ name: String, _ source: SceneDraft.Source, _ info: RasterInfo, of draft: SceneDraft,
        _ options: BandOptions
    ) {
        self.name = name
        self.source = source
        self.info = info
        self.draft = draft
        self.options = options
        let product = draft.about.profile
        let storedName = draft.band(for: name) ?? name
        let stored = info.bands[source.number - 1]
        profile =
            product.band(called: storedName)
            ?? (product.isProfileDefined && product.bands.isEmpty ? product.bandDefaults : nil)
        sources[.file] = BandFacts(file: stored, isNetCDF: info.variable != nil)
        sources[.item] = source.evidence.item.withoutIdentityScale
        sources[product.isBuiltIn ? .profile : .userProfile] = profile?.facts
        sources[.correction] = product.correction(
            of: profile, stated: [sources[.item], sources[.file]].compactMap(\.self))
        sources[.name] = BandFacts(
            name: storedName,
            isOptical: !product.isProfileDefined && BandName.common.contains(where: draft.has))
        description = BandDescription(merging: sources, of: stored.sample)
        checkName(storedName)
        if description.isReflectance?.value == true || description.scale?.value ?? 1 != 1 {
            for origin in [FactOrigin.item, .file, .name] { sources[origin]?.isClasses = nil }
        } else if options.uses.classes.contains(name) {
            sources[.formula] = BandFacts(isClasses: true)
        }
        // These sensors have more specific rules for 0 than plain nodata (`ZeroMeaning`).
        if needsInference, draft.about.sensor != .plain, sources[.item]?.nodata == [0] {
            sources[.item]?.nodata = nil
        }
        applyOptions()
        if stored.sample == .uint8, stored.nodata == -128 {
            warnings.append(
                "\(name) has unsigned bytes but declares the nodata value -128, so a conversion has probably "
                    + "lost their sign; use the original file")
        }
        let count = info.bands.count - (info.alpha == nil ? 0 : 1)
        if source.isWholeFile, count > 1, description.isReflectance?.value != true {
            warnings.append(
                "\(name) is a file of \(count) bands without names; "
                    + "using the first band. To use another band, add _b2, _b3 and so on to the asset's name"
            )
        }
    }

    /// Holds a band name that came from the file's name against the file. A lone colour may be part of a
    /// place name, as in `green_bay.tif`.
    private mutating func checkName(_ storedName: String) {
        guard description.isReflectance?.value == true, info.bands.count == 1, info.variable == nil,
            !options.assignsBands, !draft.isFound, case let label = stored.description?.lowercased(),
            label != storedName
        else { return }
        if let label, BandName.common.contains(label), label.prefix(3) != storedName.prefix(3) {
            warnings.append(
                "\(source.name.onOneLine) is read as \(storedName) because of its name, but calls its band "
                    + "\(label); if that is right, rename the file")
        }
        guard draft.about.profile == .plain, BandName.common.count(where: draft.has) == 1,
            ["red", "green", "blue", "coastal"].contains(storedName),
            case let words = NameWords(BandFileName.stem(source.name)).words, words.contains(storedName),
            words.count(where: { $0.allSatisfy(\.isLetter) }) > 1
        else { return }
        let hasOtherUnit = sources[.file]?.unit.map { !$0.lowercased().contains("refl") && $0 != "DN" }
        // Labels such as "Band 1" and "B4" do not contradict the name.
        let hasOtherLabel = label.map { text in
            !text.contains(where: \.isNumber)
                && !(["refl", "band", "gray"] + BandName.common).contains { text.contains($0) }
        }
        if sources[.file]?.isClasses == true || hasOtherUnit == true || hasOtherLabel == true
            || options.facts.scale == 1
        {
            sources[.name] = nil
            description = BandDescription(merging: sources, of: stored.sample)
        } else if options.facts.scale == nil {
            warnings.append(
                "it is read as reflectance only because its name contains \(storedName), so it may be scaled "
                    + "and lose its zeros and negative values; to keep the stored values, set `scale=1`")
        }
    }

    private mutating func applyOptions() {
        let declared = description
        // Bit flags have no valid range, and options for measurements do not apply to their quality bands.
        if options.uses.bits.contains(name) { sources[.file]?.valid = nil }
        if !options.uses.bits.contains(name) || options.facts.nodata == [] {
            sources[.option] = options.facts
        }
        // The `scale` option applies only to bands that declare no scale.
        let isClassBand = sources.values.contains { $0.isClasses == true } && options.readsSeveral
        if declaresScale || isClassBand { sources[.option]?.scale = nil }
        description = BandDescription(merging: sources, of: stored.sample)

        let replacedNodata = (declared.nodata?.value ?? []).filter {
            description.nodata?.value.contains($0) == false
        }
        if !replacedNodata.isEmpty, options.facts.nodata != [] {
            let list = replacedNodata.map(RequestError.formatted).joined(separator: ",")
            warnings.append(
                "`nodata` replaces the nodata value that \(name) declares, so \(list) counts as valid data; "
                    + "to exclude that value, add it to `nodata`"
            )
        }
    }

    /// Makes the plan's band.
    ///
    /// - Parameter pixels: samples of the scene's bands. Without them, nothing is inferred.
    /// - Throws: `SceneError` if the numbers cannot be interpreted; `RasterError` if they cannot be read.
    mutating func band(sampled pixels: PixelSample?) throws -> Band {
        if let refusal = stored.tags["grib_refusal"] { throw SceneError(refusal) }
        let pixels = needsInference ? pixels : nil
        if pixels == nil, source.evidence.landsat == .level1, profile != nil {
            throw SceneError(LandsatProduct.level1Message(of: source.name, in: draft.address))
        }
        if !stored.sample.isInteger { try checkFloats() }
        let distribution = pixels?.distributions[name]
        let areDigitalNumbers =
            stored.sample.isInteger ? true : distribution.map { $0.kind == .digitalNumbers }
        let radiometry =
            try pixels == nil
            ? statedRadiometry() : inferredRadiometry(areDigitalNumbers: areDigitalNumbers, distribution)
        var band = Band(
            file: info.file, number: source.number, grid: info.grid, sample: stored.sample,
            nodata: description.nodata?.value.first, zero: hasMask ? .masked : .value, radiometry: radiometry)
        if let pixels, description.nodata?.origin != .option {
            band.nodata = inferredNodata(
                of: band, areDigitalNumbers: areDigitalNumbers, fill: pixels.bands[name]?.fill)
        }
        completeNodata(of: &band)
        band.chunks = isCube ? info.chunks : nil
        band.isClasses = description.isClasses?.value == true ? true : nil
        if band.isClasses == true { band.classes = sources[.item]?.classes ?? sources[.file]?.classes }
        if ![.option, .scaleOption].contains(radiometry.origin) || isCount { band.kind = recordedKind }
        if band.kind?.isDiscrete == true, band.isClasses == nil { band.kind = nil }
        band.isInferred = sources[.item]?.isInferred ?? sources[.file]?.isInferred
        band.unit = description.isReflectance?.value == true ? nil : description.unit?.value
        if stored.tags["grib_steptype"] == "accum",
            info.variable?.axes.contains(where: { $0.bounds != nil }) != true
        {
            band.accumulation = .unspecified
        }
        if source.interval ?? 0 > 0 { band.accumulation = .running }
        band.method = options.resampling.method(
            of: name, mayBeClasses: band.isClasses == true, isCount: isCount)
        return band
    }

    private var recordedKind: OutputKind? { sources[.item]?.kind ?? sources[.file]?.kind }

    /// Whether an earlier job, the unit or the CF attribute `cell_methods` says that each value is the total
    /// of its cell.
    var isCount: Bool {
        if recordedKind == .total || stored.tags["cell_methods"]?.contains("area: sum") == true {
            return true
        }
        let filler = ["number", "of", "per", "pixel", "px", "grid", "cell"]
        let words = NameWords(description.unit?.value ?? "").words.filter { !filler.contains($0) }
        return words.count == 1 && ["people", "persons", "person", "inhabitants"].contains(words[0])
    }

    private mutating func statedRadiometry() -> Radiometry {
        let scale = description.scale?.value ?? 1
        let isReflectance = description.isReflectance?.value == true
        var radiometry = Radiometry(
            scale: scale, offset: description.offset.map { $0.value / scale } ?? 0,
            origin: Radiometry.Origin((description.scale ?? description.offset)?.origin))
        if let offset = options.offset, isReflectance || draft.about.profile == .plain {
            radiometry.offset = offset
            radiometry.origin = .option
            description.offset = Fact(offset * scale, .option)
        }
        if draft.about.profile.isSquared, radiometry.origin == .profile { radiometry.isSquared = true }
        radiometry.keepsSign = isReflectance ? nil : true
        return radiometry
    }

    /// Infers the scale and offset of reflectance from metadata, the sensor's conventions and the samples.
    private func inferredRadiometry(areDigitalNumbers: Bool?, _ distribution: ReflectanceDistribution?) throws
        -> Radiometry
    {
        let sensor = draft.about.sensor
        var evidence = source.evidence
        if sensor == .landsat, areDigitalNumbers == true {
            if evidence.landsat == .level1 {
                let file = SourceAddress.name(of: source.address)
                throw SceneError(LandsatProduct.level1Message(of: file, in: draft.address))
            }
            if evidence.landsat == .unknown {
                let isKnown = options.offset != nil || distribution?.isInTenThousandths ?? true
                guard isKnown else {
                    throw SceneError(LandsatProduct.unknownCollectionMessage(in: draft.address))
                }
                if options.offset ?? 0 == 0 { evidence.landsat = .collection1 }
            }
        }
        var radiometry = evidence.decide(
            sensor: sensor, sample: stored.sample, areDigitalNumbers: areDigitalNumbers,
            fileScale: stored.scale,
            fileOffset: stored.offset, option: options.offset)
        let isDeclared = ![evidence.item.scale ?? 1, stored.scale ?? 1].allSatisfy { $0 == 1 }
        if let scale = options.facts.scale, sensor == .plain || stored.sample.bytes == 1, !isDeclared {
            radiometry = Radiometry(scale: scale, offset: options.offset ?? 0, origin: .scaleOption)
        }
        if radiometry.origin == .option, areDigitalNumbers == true {
            try OffsetOption.check(radiometry, of: sensor)
        }
        if stored.sample.isInteger, stored.sample.bytes <= 2, !(abs(radiometry.offset) <= Self.maxOffset) {
            throw SceneError(
                "cannot use scene \(draft.address.onOneLine): its metadata specifies an "
                    + "impossible offset of \(radiometry.offset) for \(name); restore the metadata, "
                    + "or set `offset`"
            )
        }
        return radiometry
    }

    /// - Parameter fill: a nodata value that the samples have although the file does not declare it.
    private func inferredNodata(of band: Band, areDigitalNumbers: Bool?, fill: Double?) -> Nodata {
        // Satellite products reserve the digital number 0 for nodata, even if they are stored as floats.
        let isFloatNumber =
            !stored.sample.isInteger && areDigitalNumbers == true && draft.about.sensor != .plain
        let named =
            band.nodata.value ?? stored.nodata.flatMap { $0.isFinite ? $0 : nil } ?? (isFloatNumber ? 0 : nil)
        let companions = isCube ? [] : UndeclaredFill.companions(of: source, info, in: draft)
        var nodata = Nodata(fill ?? named)
        nodata.zero = ZeroMeaning(
            sensor: draft.about.sensor, sample: stored.sample, nodata: named ?? fill,
            isOffsetTaken: draft.mayLackOffset(band.radiometry), hasMask: hasMask,
            bandCount: isCube ? 1 : info.bands.count + companions.count)
        if nodata.zero == .fill { nodata.companions = companions }
        return nodata
    }

    /// Copies the inferred scale, offset and nodata of a band into the description.
    mutating func recordInferred(_ band: Band) {
        let radiometry = band.radiometry
        if description.nodata == nil, !band.nodata.assumesFill, !band.missing.isEmpty {
            description.nodata = Fact(band.missing, .assumed)
            description.assumesFill = false
        }
        description.scale = Fact(radiometry.scale, radiometry.origin.fact)
        description.offset =
            radiometry.offset == 0 ? nil : Fact(radiometry.offset * radiometry.scale, radiometry.origin.fact)
    }

    private var hasMask: Bool { stored.hasMask && !draft.names(info.alpha, in: source) }

    private var isCube: Bool { source.isStep || info.variable != nil }

    /// Adds the other declared nodata values, the valid range and the usual fill.
    private func completeNodata(of band: inout Band) {
        // NetCDF has a default fill value for cells that were never written.
        let defaultFill =
            info.variable != nil && sources[.file]?.nodata == nil && stored.sample.bytes > 1
            ? stored.nodata : nil
        let main = [band.nodata.value, defaultFill].compactMap(\.self)
        let all = (main + (description.nodata?.value ?? [])).filter(\.isFinite)
        band.nodata.value = all.first
        band.nodata.gaps = NodataSet(
            values: Set(all).subtracting(band.missing).filter(stored.sample.canHold).sorted(),
            valid: description.valid?.value)
        if description.assumesFill, let fill = stored.sample.usualFill,
            fill.valid != nil || !fill.values.allSatisfy(band.missing.contains)
        {
            band.nodata.assumesFill = true
        }
    }

    /// Detects stale metadata. Programs save both raw and scaled values as floats, and keep the old tags.
    private mutating func checkFloats() throws {
        let range = profile?.facts.scale == nil || description.scale?.origin == .option ? nil : profile?.range
        // The valid range of a cube variable always applies, as CF requires.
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
                    "cannot use scene \(draft.address.onOneLine): \(name) has values of about "
                        + "\(Float(typical)), which do not occur in \(draft.about.profile.title); read it "
                        + "as stored with `product=plain` `indices=BAND`"
                )
            }
        }
        // Special codes outside the valid range would be integers.
        guard let valid,
            2 * values.count(where: { $0 != $0.rounded() && ($0 < valid.low || $0 > valid.high) })
                > values.count
        else { return }
        description.valid = nil
        warnings.append(
            "ignoring the valid range of \(name) (\(valid.sentence)), "
                + "because most of its values are outside that range; use `valid` to set another range"
        )
    }

    /// Returns a sample of the stored values, without nodata.
    func sample() throws -> [Double] {
        let listed = description.nodata?.value ?? []
        let fill = stored.sample.usualFill
        return try draft.files.open(source.address).sparseSample(band: source.number, side: 256, rest: .nan)
            .values
            .filter {
                $0.isFinite && !listed.contains($0) && fill?.contains($0) != true
            }
    }

    /// Returns the band's line in the job summary, or nil if there is nothing unusual about how it is read.
    func line(for band: Band) -> String? {
        var parts: [String] = []
        // The line omits the scale's value, because packed files each have a different one.
        if !needsInference, let origin = (description.scale ?? description.offset)?.origin,
            [.option, .item, .file].contains(origin)
        {
            parts.append("scaled (\(origin.displayName))")
        }
        if band.radiometry.isSquared == true { parts.append("squared with its sign, and scaled (profile)") }
        if let valid = description.valid {
            parts.append("valid \(valid.value.sentence) (\(valid.origin.displayName))")
        }
        if let nodata = description.nodata, [.option, .correction].contains(nodata.origin) {
            let list = nodata.value.map(\.brief).joined(separator: ", ")
            parts.append(
                "\(list.isEmpty ? "all values are valid" : "nodata \(list)") (\(nodata.origin.displayName))")
        }
        if band.nodata.assumesFill { parts.append("nodata \(band.sample.usualFillText) (assumed)") }
        if let classes = description.isClasses, classes.value {
            let kind = band.dateKind == nil ? "classes" : "dates"
            parts.append("\(kind), not interpolated (\(classes.origin.displayName))")
        }
        if isCount, band.method == .sum { parts.append("counts per cell, resampled with sum (metadata)") }
        if name == "nir", draft.about.profile == .plain, !draft.has(name) {
            parts.append("read from the band nir08")
        }
        return parts.isEmpty ? nil : "\(name): \(parts.joined(separator: "; "))"
    }
}

/// The request's options that affect how bands are interpreted.
struct BandOptions: Sendable {
    var facts = BandFacts()
    /// The request's offset, in stored numbers.
    var offset: Double?
    var uses = BandUses()

    /// Whether the job reads more than one band.
    var readsSeveral = false
    var resampling = ResamplingChoice()
    /// Whether the request names the bands, so that file names do not.
    var assignsBands = true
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
