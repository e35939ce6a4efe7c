import Basics
package import Formats
package import Requests

/// Checks a Sentinel-2 scene's declared reflectance offset against a coarse sample of its pixels, and
/// corrects it if they clearly contradict it (Radiometry.md, Checking the offset).
///
/// Since baseline 04.00, ESA adds 1000 to every value, so red and green values below 1000 are rare unless an
/// archive has removed the offset. Catalogues are often wrong about this, and applying the offset twice
/// silently gives a wrong mosaic.
package struct RadiometryGuard: Sendable {
    /// A band that is sampled for the check, whether the job reads it or not.
    package struct ReferenceBand: Hashable, Sendable {
        package var file: SourceFile
        package var number: Int
        package var nodata: Double?
        /// Whether sampling is cheap, because the job reads the band anyway or it is on a disk.
        package var isCheap: Bool

        package init(file: SourceFile, number: Int, nodata: Double? = nil, isCheap: Bool) {
            self.file = file
            self.number = number
            self.nodata = nodata
            self.isCheap = isCheap
        }
    }

    /// The side lengths in pixels of the first sample and of a second one, which must confirm it for JPEG
    /// 2000. That format's coarse levels use low-pass filters with negative lobes (ISO/IEC 15444-1, Annex F),
    /// which undershoot beside clouds and data edges. The third level of a granule hardly does.
    static let sampleSizes = [256, 1400]

    /// The bands to sample, by common name.
    package let referenceBands: [String: ReferenceBand]
    package let sources: any SourceOpener
    /// The numbers that the request declares to be nodata, which say nothing about the offset.
    package var excluded: NodataSet?
    /// Whether a few rows are checked first. This is set if the job reads only part of the scene and the
    /// metadata look reliable, because sampling all of it could download many times what the job needs.
    package var startsWithSpotCheck = false

    package init(
        referenceBands: [String: ReferenceBand], sources: any SourceOpener, excluded: NodataSet? = nil
    ) {
        self.referenceBands = referenceBands
        self.sources = sources
        self.excluded = excluded
    }

    /// Returns the scene with the offset that its samples show, and with a warning if that changed it.
    ///
    /// Offsets set by the user or the producer are not checked. An unreadable band is skipped, because the
    /// tasks decide whether missing data fails the job.
    package func corrected(_ scene: Scene) -> Scene {
        var scene = scene
        let names = scene.bands.filter { Self.isQuestionable($0.value) }.keys.sorted()
        guard let claim = names.first.flatMap({ scene.bands[$0]?.radiometry }) else {
            return inferringUnknownOffset(scene)
        }
        if startsWithSpotCheck, passesSpotCheck(scene) { return scene }
        // Catalogues are wrong more often than products. Only they are checked against blue, the one band in
        // which a desert is dark.
        let isFromCatalogue = claim.origin == .rasterBands
        let usedBands = isFromCatalogue ? referenceBands : referenceBands.filter { $0.key != "blue" }
        guard finding(&scene, by: usedBands, isThorough: isFromCatalogue) == .absent else { return scene }
        for name in names { scene.markOffsetApplied(of: name) }
        scene.note(
            "\(Self.cite(claim.origin)) an offset of \(Int(claim.offset)), but its digital numbers are "
                + "so low that the offset must have been applied already; using 0 "
                + "(`offset=\(Int(claim.offset))` overrides this)"
        )
        return scene
    }

    /// Returns true for a large scene at a server if a few of its rows agree with the stated offset.
    private func passesSpotCheck(_ scene: Scene) -> Bool {
        let visible = ["red", "green", "blue"].compactMap { name in
            referenceBands[name].map { (name: name, band: $0) }
        }
        guard let (name, band) = visible.first(where: \.band.isCheap) ?? visible.first,
            !SourceAddress.isLocal(band.file.address),
            scene.bands.values.contains(where: { $0.chunks == nil && $0.grid.window.count > 1 << 20 })
        else { return false }
        // Archives apply the offset only when they convert ESA's JPEG 2000 files.
        if band.file.address.lowercased().hasSuffix(".jp2") { return true }
        // A failed read is repeated and reported by the full check.
        guard let sample = try? sources.open(band.file).spotSample(band: band.number) else { return false }
        let evidence = OffsetEvidence([name: sample.zeroing(nodata: band.nodata, gaps: [])])
        return evidence.finding != .absent && !evidence.needsInfrared
    }

    /// Infers the offset of a scene whose metadata do not state one.
    private func inferringUnknownOffset(_ scene: Scene) -> Scene {
        var scene = scene
        let names = scene.bands.filter { Self.hasUnknownOffset($0.value) }.keys.sorted()
        guard scene.sensor == .sentinel2, scene.level != "L1C", !names.isEmpty else { return scene }
        switch finding(&scene, by: referenceBands, isThorough: false, needsProofOfOffset: true) {
        case .inconclusive: break
        case .absent: for name in names { scene.markOffsetApplied(of: name) }
        case .added:
            for name in names {
                scene.bands[name]?.radiometry.offset = -1000
                scene.bands[name]?.radiometry.origin = .processingBaseline
                scene.bands[name]?.nodata.zero = nil
            }
            scene.note(
                "its offset is not in any metadata, but its digital numbers include the +1000 of baseline "
                    + "04.00 and later; using -1000 (`offset=0` overrides this)")
        }
        return scene
    }

    /// Evaluates the samples. For JPEG 2000, a finer second sample must confirm that the offset is absent.
    ///
    /// - Parameters:
    ///   - isThorough: whether to also download bands that the job does not read.
    ///   - needsProofOfOffset: whether proof is also needed that the offset is present.
    private func finding(
        _ scene: inout Scene, by references: [String: ReferenceBand], isThorough: Bool,
        needsProofOfOffset: Bool = false
    ) -> OffsetEvidence.Finding {
        let cheapBands = references.filter(\.value.isCheap)
        let hasCheapVisibleBand = cheapBands.keys.contains { OffsetEvidence.visible[$0] != nil }
        var samples: [String: BandSample] = [:]
        /// Samples the visible bands, and also infrared if it could change the finding.
        func evaluate(at bands: [String: ReferenceBand], _ side: Int) -> OffsetEvidence.Finding {
            addSamples(bands.filter { OffsetEvidence.visible[$0.key] != nil }, side, &samples, &scene)
            let evidence = OffsetEvidence(samples)
            let isComplete = samples.count == OffsetEvidence.visible.count
            guard evidence.needsInfrared || needsProofOfOffset && isComplete else { return evidence.finding }
            addSamples(bands.filter { OffsetEvidence.visible[$0.key] == nil }, side, &samples, &scene)
            return OffsetEvidence(samples).finding
        }
        var finding = evaluate(at: hasCheapVisibleBand ? cheapBands : references, Self.sampleSizes[0])
        if finding != .absent, isThorough, hasCheapVisibleBand, cheapBands.count < references.count {
            finding = evaluate(at: references, Self.sampleSizes[0])
        }
        let usedBands = references.filter { samples[$0.key] != nil }
        let isJpeg2000 = usedBands.values.contains { $0.file.address.lowercased().hasSuffix(".jp2") }
        guard finding == .absent, isJpeg2000 else { return finding }
        samples = [:]
        return evaluate(at: usedBands, Self.sampleSizes[1])
    }

    private func addSamples(
        _ bands: [String: ReferenceBand], _ side: Int, _ samples: inout [String: BandSample],
        _ scene: inout Scene
    ) {
        for (name, band) in bands.sorted(by: { $0.key < $1.key }) where samples[name] == nil {
            do {
                let sample = try sources.sampled(band.file).sparseSample(band: band.number, side: side)
                let gaps = [excluded, scene.bands[name]?.nodata.gaps].compactMap(\.self)
                samples[name] = sample.zeroing(nodata: band.nodata, gaps: gaps)
            } catch {
                let warning = "checking the radiometry without \(name): \(error)"
                if !scene.warnings.contains(warning) { scene.warnings.append(warning) }
            }
        }
    }

    /// Returns whether a band's offset of −1000 comes from metadata rather than from the user or a profile.
    package static func isQuestionable(_ band: Band) -> Bool {
        band.radiometry.offset == -1000 && band.radiometry.keepsSign != true
            && ![.option, .scaleOption, .profile].contains(band.radiometry.origin)
    }

    /// Returns whether a band's offset is unknown.
    package static func hasUnknownOffset(_ band: Band) -> Bool {
        band.radiometry == Radiometry(scale: 1e-4, offset: 0, origin: .assumed)
    }

    /// Returns the start of a message that names where an offset came from.
    private static func cite(_ origin: Radiometry.Origin) -> String {
        switch origin {
        case .productMetadata: "its XML specifies"
        case .rasterBands: "its item (raster:bands) specifies"
        case .processingBaseline: "its processing baseline implies"
        case .earthDaily: "an EarthDaily mosaic has"
        case .fileScaleAndOffset: "the file's own metadata specifies"
        case .profile: "its product's profile specifies"
        case .option, .offsetAlreadyApplied, .assumed, .scaleOption, .plain: "Arbutus assumes"
        }
    }
}

extension Scene {
    /// Records, as a note and a warning, why the radiometry differs from what names and metadata say.
    package mutating func note(_ change: String) {
        radiometryNote = [radiometryNote, change].compactMap { $0 }.joined(separator: "; ")
        warnings.append(change)
    }

    /// Records that an archive has already applied the offset to a band.
    fileprivate mutating func markOffsetApplied(of name: String) {
        bands[name]?.radiometry.offset = 0
        bands[name]?.radiometry.origin = .offsetAlreadyApplied
        if sensor == .sentinel2, bands[name]?.sample.isInteger == true, bands[name]?.nodata.zero == nil {
            bands[name]?.nodata.zero = .dark
        }
    }
}
