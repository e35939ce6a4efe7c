import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Formats
@testable import Products
@testable import Scenes

/// Tests the precedence of the sources of a band's reflectance scale and offset (Radiometry.md).
struct RadiometryTests {
    private func decide(
        _ evidence: RadiometryEvidence, _ sensor: Scene.Sensor = .sentinel2, _ sample: SampleType = .uint16,
        fileScale: Double? = nil, fileOffset: Double? = nil, option: Double? = nil
    ) -> Radiometry {
        evidence.decide(
            sensor: sensor, sample: sample, fileScale: fileScale, fileOffset: fileOffset, option: option)
    }

    @Test func theFirstAvailableSourceWins() {
        var all = RadiometryEvidence(
            product: .init(quantification: 10_000, offset: -1000), isOffsetApplied: true,
            item: BandFacts(scale: 1e-4, offset: -0.05), baseline: 5.1)
        expectEqual(decide(all, option: 7), Radiometry(scale: 1e-4, offset: 7, origin: .option))
        expectEqual(decide(all), Radiometry(scale: 1e-4, offset: -1000, origin: .productMetadata))
        all.product = nil
        expectEqual(decide(all), Radiometry(scale: 1e-4, offset: 0, origin: .offsetAlreadyApplied))
        all.isOffsetApplied = false
        expectEqual(decide(all), Radiometry(scale: 1e-4, offset: -500, origin: .rasterBands))
        all.item.offset = nil
        expectEqual(decide(all), Radiometry(scale: 1e-4, offset: -1000, origin: .processingBaseline))
        all.baseline = 3.01
        expectEqual(decide(all), Radiometry(scale: 1e-4, offset: 0, origin: .processingBaseline))
        expectEqual(decide(RadiometryEvidence()), Radiometry(scale: 1e-4, offset: 0, origin: .assumed))
        expectEqual(
            decide(RadiometryEvidence(), .earthDaily),
            Radiometry(scale: 1e-4, offset: -1000, origin: .earthDaily))
    }

    /// Red 0.04 and nir 0.30 stored with 1000 added: 0.765 when right, 0.481 forgotten, 1.857 subtracted
    /// twice.
    @Test func ndviWithACorrectMissingOrDoubledOffset() {
        let radiometry = decide(RadiometryEvidence(product: .init(quantification: 10_000, offset: -1000)))
        func index(_ offset: Double) -> Double {
            let red = radiometry.scale * (1400 + offset)
            let nir = radiometry.scale * (4000 + offset)
            return (nir - red) / (nir + red)
        }
        #expect(abs(index(radiometry.offset) - 0.765) < 5e-4)
        #expect(abs(index(0) - 0.481) < 5e-4)
        #expect(abs(index(2 * radiometry.offset) - 1.857) < 5e-4)
    }

    @Test func offsetsOfReflectanceBecomeDNWithoutRounding() {
        let sentinel = decide(RadiometryEvidence(item: BandFacts(scale: 0.0001, offset: -0.1)))
        expectEqual(sentinel.offset, -1000)
        let landsat = decide(RadiometryEvidence(item: BandFacts(scale: 2.75e-5, offset: -0.2)), .landsat)
        #expect(abs(landsat.scale * (10_000 + landsat.offset) - 0.075) < 1e-12)
        expectEqual(
            decide(RadiometryEvidence(), .landsat),
            Radiometry(
                scale: 2.75e-5, offset: landsat.offset, origin: .assumed))
    }

    @Test func anItemThatLeftOutTheScaleDoesNotChangeSentinel2() {
        let evidence = RadiometryEvidence(item: BandFacts(scale: 1, offset: 0), baseline: 5.1)
        expectEqual(decide(evidence), Radiometry(scale: 1e-4, offset: 0, origin: .rasterBands))
    }

    /// Without a scale, a small offset is in reflectance and a large one in DN: no DN offset is below 1.
    @Test func anOffsetWithoutScaleIsToldByItsSize() {
        for scale in [nil, 1.0, 0] {
            for (offset, dn) in [(-0.1, -1000.0), (-1000, -1000), (0, 0)] {
                let evidence = RadiometryEvidence(
                    item: BandFacts(scale: scale, offset: offset), baseline: 5.1)
                expectEqual(decide(evidence), Radiometry(scale: 1e-4, offset: dn, origin: .rasterBands))
            }
        }
    }

    @Test func floatSamplesAreReflectanceAlready() {
        let evidence = RadiometryEvidence(item: BandFacts(scale: 1e-4, offset: -0.1), baseline: 5.1)
        expectEqual(decide(evidence, .sentinel2, .float32), Radiometry(scale: 1, offset: 0, origin: .assumed))
        expectEqual(
            decide(evidence, .plain, .float32, fileScale: 0.5, fileOffset: 1),
            Radiometry(scale: 0.5, offset: 2, origin: .fileScaleAndOffset))
    }

    @Test func plainIntegersAreCountedInTenThousandths() {
        let none = RadiometryEvidence()
        expectEqual(decide(none, .plain), Radiometry(scale: 1e-4, offset: 0, origin: .assumed))
        expectEqual(decide(none, .plain, .uint8), Radiometry(scale: 1.0 / 255, offset: 0, origin: .assumed))
        expectEqual(
            decide(none, .plain, fileScale: 0.01),
            Radiometry(scale: 0.01, offset: 0, origin: .fileScaleAndOffset))
        expectEqual(decide(none, .plain, fileScale: 0, fileOffset: .nan).origin, .assumed)
    }
}

/// Tests detecting from pixel values whether Sentinel-2's offset of 1000 is present.
struct OffsetEvidenceTests {
    /// Returns 1000 samples with the value `usual`, except for `count` with the value `other`.
    private func band(_ usual: Double, _ count: Int = 0, of other: Double = 0) -> BandSample {
        BandSample(columns: 100, rows: 10, values: (0..<1000).map { $0 < count ? other : usual })
    }

    @Test func overTwoPercentBelow1000Contradict() {
        expectEqual(OffsetEvidence(["red": band(1500, 21, of: 600)]).finding, .absent)
        expectEqual(OffsetEvidence(["red": band(1500, 20, of: 600)]).finding, .inconclusive)
    }

    @Test func aHandfulOfPixelsProvesNothing() {
        let few = BandSample(columns: 50, rows: 1, values: Array(repeating: 600, count: 50))
        expectEqual(OffsetEvidence(["red": few]).finding, .inconclusive)
        expectEqual(OffsetEvidence(["red": band(0, 100, of: 600)]).finding, .inconclusive)
        expectEqual(OffsetEvidence(["red": band(65_535, 100, of: 600)]).finding, .inconclusive)
    }

    /// Red and green of clear water lie around zero, a little below 1000 as DN, and so does its infrared.
    @Test(arguments: [
        (990.0, 1010.0, true), (990, 3500, false), (250, 60, false), (990, nil, true), (250, nil, false),
    ])
    func clearWaterContradictsNothing(_ water: Double, _ infrared: Double?, _ isRight: Bool) {
        var bands = ["red": band(2500, 500, of: water)]
        // The infrared has fewer pixels.
        bands["nir"] = infrared.map { dn in
            BandSample(columns: 50, rows: 10, values: (0..<500).map { $0 < 250 ? dn : 2500 })
        }
        expectEqual(OffsetEvidence(bands).finding, (isRight ? .inconclusive : .absent))
    }

    /// The value 65,036 is −500 wrapped to an unsigned integer.
    @Test func numbersThatFellBelowZeroAreLow() {
        expectEqual(OffsetEvidence(["red": band(1500, 100, of: 65_036)]).finding, .absent)
    }

    /// A desert is dark in blue alone, and blue is a little below zero over dark forests.
    @Test func blueHasToBeLower() {
        let sand = ["red": band(3500), "green": band(2300), "nir": band(4500)]
        expectEqual(OffsetEvidence(sand.merging(["blue": band(900)]) { $1 }).finding, .inconclusive)
        expectEqual(OffsetEvidence(sand.merging(["blue": band(700)]) { $1 }).finding, .absent)
    }

    /// Land that is dark in all visible bands and bright in infrared, without one low number.
    @Test func darkPlantsAbove1000ShowTheOffset() {
        let plants = ["blue": band(1250), "green": band(1450), "red": band(1350), "nir": band(4200)]
        expectEqual(OffsetEvidence(plants).finding, .added)
        expectEqual(OffsetEvidence(plants.filter { $0.key != "blue" }).finding, .inconclusive)
        expectEqual(OffsetEvidence(plants.merging(["nir": band(1600)]) { $1 }).finding, .inconclusive)
    }
}

/// Tests correcting an offset in the metadata that the pixels contradict.
struct RadiometryGuardTests {
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    /// Returns a scene with one red band whose declared offset is −1000.
    private func scene(_ path: String, _ origin: Radiometry.Origin = .productMetadata) throws -> Scene {
        let grid = Grid(
            crs: CRS("EPSG:32633"), originX: 0, originY: 0, pixelWidth: 10, pixelHeight: 10, columns: 10,
            rows: 10)
        let band = Band(
            file: SourceFile(address: path, size: nil, version: nil), number: 1, grid: grid, sample: .uint16,
            nodata: nil, radiometry: Radiometry(scale: 1e-4, offset: -1000, origin: origin))
        return Scene(id: "x", sensor: .sentinel2, bands: ["red": band])
    }

    @Test func anOffsetThatWasAppliedIsNotAppliedAgain() throws {
        let path = try folder.preparePath("B04.tif")
        try TinyRaster(columns: 100, rows: 100, values: { _, _, _ in 600 }).write(path)
        let found = try offsetChecked(scene(path))
        expectEqual(
            found.bands["red"]?.radiometry,
            Radiometry(scale: 1e-4, offset: 0, origin: .offsetAlreadyApplied))
        expectEqual(found.bands["red"]?.nodata.zero, .dark)
        let expected =
            "its XML specifies an offset of -1000, but its digital numbers are so low that the offset "
            + "must have been applied already; using 0 (`offset=-1000` overrides this)"
        expectTrue(found.warnings == [expected] && found.radiometryNote == expected)
        let chosen = try scene(path, .option)
        expectEqual(offsetChecked(chosen), chosen)
    }

    /// Small clouds over dark land: the coarse level has a tenth of its pixels below 1000, the band none.
    @Test func whatOnlyACoarseLevelShowsContradictsNothing() throws {
        let path = try folder.preparePath("B04.jp2")
        func band(dark: Double) throws -> Scene {
            try TinyRaster(
                columns: 1100, rows: 1100, values: { _, x, y in x % 41 < 12 && y % 41 < 12 ? 8000 : dark },
                driver: "JP2OpenJPEG", options: ["QUALITY=100", "REVERSIBLE=YES"]
            ).write(path)
            return try scene(path)
        }
        let clear = try band(dark: 1010)
        let coarse = try Dataset(opening: path).sample(band: 1, side: RadiometryGuard.sampleSizes[0]).values
        #expect(Double(coarse.count { $0 < 1000 }) > 0.05 * Double(coarse.count))
        expectEqual(offsetChecked(clear), clear)
        let applied = try band(dark: 600)
        expectEqual(offsetChecked(applied).bands["red"]?.radiometry.offset, 0)
        // An unreadable band proves nothing; the tasks that read it will report the failure.
        try FileManager.default.removeItem(atPath: path)
        let lost = offsetChecked(applied)
        expectEqual(lost.bands, applied.bands)
        expectTrue(lost.warnings.count == 1 && lost.warnings[0].contains("B04.jp2"))
    }

    /// A file without overviews is not read whole: some blocks or lines of it tell enough.
    @Test(arguments: [true, false]) func aLargeFileIsLookedAtInParts(_ isTiled: Bool) throws {
        let path = try folder.preparePath("large.tif")
        try TinyRaster(
            columns: 2600, rows: 2500, values: { _, x, y in x < 1300 ? 700 : Double(2000 + y) },
            options: isTiled ? ["TILED=YES"] : []
        ).write(path)
        let look = try Dataset(opening: path).sparseSample(band: 1, side: 256)
        expectEqual(look.columns, 256)
        let seen = look.values.enumerated().filter { $0.element > 0 }
        expectTrue(seen.count > 500 && seen.count < look.values.count / 2)
        for (place, value) in seen {
            let (x, y) = (
                2600 * (place % look.columns) / look.columns, 2500 * (place / look.columns) / look.rows
            )
            expectEqual(value, (x < 1300 ? 700 : Double(2000 + y)))
        }
    }
}

/// Returns the scene after its offset has been checked against the pixels of its bands.
func offsetChecked(_ scene: Scene) -> Scene {
    let referenceBands = scene.bands.mapValues { band in
        RadiometryGuard.ReferenceBand(
            file: band.file, number: band.number, nodata: band.nodata.value, isCheap: true)
    }
    return RadiometryGuard(referenceBands: referenceBands, sources: SourceLocations()).corrected(scene)
}

/// Tests which of several versions of an acquisition is kept.
struct SceneDuplicatesTests {
    private func draft(
        _ id: String, baseline: Double?, strip: String? = "20230815T095630", generated: Double = 1,
        level: String = "L2A"
    ) -> SceneDraft {
        let about = Acquisition(
            id: id, sensor: .sentinel2, level: level, tile: "33TWM", datatake: "S2A_20230815T095031",
            strip: strip, generated: generated, baseline: baseline)
        return SceneDraft(address: id, about: about)
    }

    @Test func theHighestBaselineStaysAndSaysSo() {
        let kept = SceneDuplicates.withoutSuperseded([
            draft("old", baseline: 2.09), draft("new", baseline: 5), draft("mid", baseline: 4),
        ])
        expectEqual(kept.map(\.about.id), ["new"])
        expectEqual(
            kept[0].warnings,
            [
                "ignoring old, which has the same tile and datatake, an older baseline",
                "ignoring mid, which has the same tile and datatake, an older baseline",
            ])
    }

    @Test func piecesOfADatatakeStayTogether() {
        let drafts = [
            draft("a0", baseline: 4, strip: "20220808T104632"),
            draft("a1", baseline: 4, strip: "20220808T105906"),
            draft("a1old", baseline: 3, strip: "20220808T105906"),
        ]
        expectEqual(SceneDuplicates.withoutSuperseded(drafts).map(\.about.id), ["a0", "a1"])
    }

    /// File names do not identify the datastrip, and dropping a piece would lose half the mosaic.
    @Test func piecesThatNobodyCanTellApartStayTogether() {
        let drafts = [draft("a", baseline: 4, strip: nil), draft("b", baseline: 4, strip: nil, generated: 2)]
        expectEqual(SceneDuplicates.withoutSuperseded(drafts).map(\.about.id), ["a", "b"])
    }

    @Test func ofEqualBaselinesTheLaterProcessingStays() {
        let kept = SceneDuplicates.withoutSuperseded([
            draft("b", baseline: 5, generated: 2), draft("a", baseline: 5),
        ])
        expectEqual(kept.map(\.about.id), ["b"])
        expectEqual(
            kept[0].warnings, ["ignoring a, which has the same tile and datatake, different processing"])
    }

    @Test func anUnknownStripLosesToAHigherBaseline() {
        let drafts = [draft("known", baseline: 5), draft("unknown", baseline: 2, strip: nil)]
        expectEqual(SceneDuplicates.withoutSuperseded(drafts).map(\.about.id), ["known"])
        let newer = SceneDuplicates.withoutSuperseded([
            draft("known", baseline: 2), draft("x", baseline: 5, strip: nil),
        ])
        expectEqual(newer.map(\.about.id), ["x"])
        expectEqual(
            newer[0].warnings, ["ignoring known, which has the same tile and datatake, an older baseline"])
        expectEqual(
            SceneDuplicates.withoutSuperseded([draft("x", baseline: 5), draft("y", baseline: 5, strip: nil)])
                .count, 2
        )
    }

    /// Sen2Cor leaves both levels of an acquisition side by side.
    @Test func theHigherLevelStays() {
        var plain = draft("plain", baseline: nil)
        plain.about.tile = nil
        let drafts = [draft("l2a", baseline: 5), draft("l1c", baseline: 5, level: "L1C"), plain, plain]
        expectEqual(SceneDuplicates.withoutSuperseded(drafts).map(\.about.id), ["l2a", "plain"])
    }
}
