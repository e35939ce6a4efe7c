import Mosaic
import Raster

/// Compares what is said of a scene's offset with a coarse look at its pixels, and follows the pixels where
/// they decide (Radiometry.md, Guard).
///
/// Since baseline 04.00, 1000 is added to every number, so that hardly a red or green one below 1000 is left;
/// products out of which an archive took it again are full of them. Catalogues are often wrong about it, and
/// an offset applied twice gives a wrong mosaic silently.
struct RadiometryGuard: Sendable {
    /// A band that is looked at, whether the job reads it or not.
    struct ReferenceBand: Sendable {
        var file: SourceFile
        var number: Int
        var nodata: Double?
        /// Whether it costs little to look at it: the job reads it, or it is on a disk.
        var isNear: Bool
    }

    /// Pixels a side of the first look, and of the second, which has to agree where a band is JPEG 2000: its
    /// coarse levels are low-pass filters with negative lobes (ISO/IEC 15444-1, Annex F), and undershoot
    /// beside clouds and beside the edge of the data. The third level of a granule hardly does.
    static let looks = [256, 1400]

    /// By common name.
    let witnesses: [String: ReferenceBand]
    /// Says how files are read here.
    let sources: any SourceOpener
    /// The numbers that the request declares to be nodata, which say nothing about the offset.
    var excluded: SampleGaps?

    /// The scene with the offset that its samples have, and a warning that says so where it is another.
    ///
    /// Scenes whose offset the user or their maker has settled are not looked at. A band that cannot be read
    /// proves nothing: whether holes end the job is for its tasks to say.
    func settled(_ scene: Scene) -> Scene {
        var scene = scene
        let names = scene.bands.filter { Self.isQuestionable($0.value) }.keys.sorted()
        guard let claim = names.first.flatMap({ scene.bands[$0]?.radiometry }) else {
            return settledWhereOpen(scene)
        }
        // Catalogues are wrong more often than products, and a desert is dark in blue alone.
        let isDoubtful = claim.origin == .rasterBands
        let seen = isDoubtful ? witnesses : witnesses.filter { $0.key != "blue" }
        guard finding(&scene, by: seen, isThorough: isDoubtful) == .absent else { return scene }
        for name in names { scene.takeOffset(of: name) }
        scene.note(
            "\(Self.words(claim.origin)) an offset of \(Int(claim.offset)), but its digital numbers are too "
                + "low for that, so it was applied already; using 0 "
                + "(`offset=\(Int(claim.offset))` overrides this)"
        )
        return scene
    }

    /// The same for a scene of which nothing says whether its numbers have the offset.
    private func settledWhereOpen(_ scene: Scene) -> Scene {
        var scene = scene
        let names = scene.bands.filter { Self.isOpen($0.value) }.keys.sorted()
        guard scene.sensor == .sentinel2, scene.level != "L1C", !names.isEmpty else { return scene }
        switch finding(&scene, by: witnesses, isThorough: false, asksForAdded: true) {
        case .open: break
        case .absent: for name in names { scene.takeOffset(of: name) }
        case .added:
            for name in names {
                scene.bands[name]?.radiometry.offset = -1000
                scene.bands[name]?.radiometry.origin = .processingBaseline
                scene.bands[name]?.zero = nil
            }
            scene.note(
                "nothing specifies its offset, but its digital numbers have the 1000 of baseline 04.00 and "
                    + "later; using -1000 (`offset=0` overrides this)")
        }
        return scene
    }

    /// What the samples say; nothing when the second look does not agree with the first.
    ///
    /// - Parameters:
    ///   - isThorough: also ask servers for bands that the job does not read.
    ///   - asksForAdded: whether it matters that the 1000 are there.
    private func finding(
        _ scene: inout Scene, by witnesses: [String: ReferenceBand], isThorough: Bool,
        asksForAdded: Bool = false
    ) -> OffsetEvidence.Finding {
        let near = witnesses.filter(\.value.isNear)
        let hasNear = near.keys.contains { OffsetEvidence.visible[$0] != nil }
        var samples: [String: BandSample] = [:]
        /// Looks at the visible bands, and at infrared where it can change what they say.
        func look(at bands: [String: ReferenceBand], _ side: Int) -> OffsetEvidence.Finding {
            add(bands.filter { OffsetEvidence.visible[$0.key] != nil }, side, &samples, &scene)
            let evidence = OffsetEvidence(samples)
            let isComplete = samples.count == OffsetEvidence.visible.count
            guard evidence.asksInfrared || asksForAdded && isComplete else { return evidence.finding }
            add(bands.filter { OffsetEvidence.visible[$0.key] == nil }, side, &samples, &scene)
            return OffsetEvidence(samples).finding
        }
        var finding = look(at: hasNear ? near : witnesses, Self.looks[0])
        if finding != .absent, isThorough, hasNear, near.count < witnesses.count {
            finding = look(at: witnesses, Self.looks[0])
        }
        let seen = witnesses.filter { samples[$0.key] != nil }
        let isSmooth = seen.values.contains { $0.file.address.lowercased().hasSuffix(".jp2") }
        guard finding == .absent, isSmooth else { return finding }
        samples = [:]
        return look(at: seen, Self.looks[1])
    }

    private func add(
        _ bands: [String: ReferenceBand], _ side: Int, _ samples: inout [String: BandSample],
        _ scene: inout Scene
    ) {
        for (name, band) in bands.sorted(by: { $0.key < $1.key }) where samples[name] == nil {
            do {
                let sample = try sources.sampled(band.file).look(band: band.number, side: side)
                let gaps = [excluded, scene.bands[name]?.gaps].compactMap(\.self)
                samples[name] = sample.without { number in
                    number == band.nodata || gaps.contains { $0.contains(number) }
                }
            } catch {
                let warning = "checking the radiometry without \(name): \(error)"
                if !scene.warnings.contains(warning) { scene.warnings.append(warning) }
            }
        }
    }

    /// Whether the metadata, and not the user, say of a band that 1000 was added.
    static func isQuestionable(_ band: Band) -> Bool {
        band.radiometry.offset == -1000 && band.radiometry.keepsSign != true
            && ![.option, .scaleOption, .profile].contains(band.radiometry.origin)
    }

    /// Whether nothing says what was added to a band's digital numbers.
    static func isOpen(_ band: Band) -> Bool {
        band.radiometry == Radiometry(scale: 1e-4, offset: 0, origin: .assumed)
    }

    private static func words(_ origin: Radiometry.Origin) -> String {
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
    /// Says why the radiometry is not what names and metadata say.
    mutating func note(_ change: String) {
        radiometryNote = [radiometryNote, change].compactMap { $0 }.joined(separator: "; ")
        warnings.append(change)
    }

    /// Takes a band's numbers as those of an archive that has applied the offset.
    fileprivate mutating func takeOffset(of name: String) {
        bands[name]?.radiometry.offset = 0
        bands[name]?.radiometry.origin = .offsetAlreadyApplied
        if sensor == .sentinel2, bands[name]?.sample.isInteger == true, bands[name]?.zero == nil {
            bands[name]?.zero = .dark
        }
    }
}

extension BandSample {
    /// The sample with 0 where the file has no data.
    fileprivate func without(_ isNodata: (Double) -> Bool) -> BandSample {
        BandSample(columns: columns, rows: rows, values: values.map { isNodata($0) ? 0 : $0 })
    }
}
