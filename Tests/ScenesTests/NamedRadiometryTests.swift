import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Products

/// Tests inferring the reflectance scale and offset from file names and pixel values when metadata are
/// missing.
struct NamedRadiometryTests {
    private let folder: TemporaryFolder
    private let product = "S2A_MSIL2A_20230815T095031_N0509_R079_T33TWL_20230815T154052"

    init() throws { folder = try TemporaryFolder() }

    private func write(
        _ name: String, value: Double = 2500, type: GDALDataType = GDT_UInt16, _ bands: [String] = []
    )
        throws -> String
    {
        var raster = TinyRaster.band(10, value: value, type: type)
        (raster.bands, raster.descriptions) = (max(1, bands.count), bands)
        let path = try folder.preparePath(name)
        try raster.write(path)
        return path
    }

    private func red(_ address: String, offset: Double? = nil) throws -> Radiometry? {
        try resolve(address, needed: ["red"]) { ($0.offset, $0.mask) = (offset, .none) }[0].bands["red"]?
            .radiometry
    }

    private let corrected = Radiometry(scale: 1e-4, offset: -1000, origin: .processingBaseline)

    @Test func theBaselineMayComeFromAParentFolder() throws {
        let images = "\(product).SAFE/GRANULE/L2A_T33TWL_A042557_20230815T095630/IMG_DATA"
        _ = try write("\(images)/R10m/T33TWL_20230815T095031_B04_10m.tif")
        try expectEqual(red("\(folder.path)/\(images)"), corrected)
        try expectEqual(red("\(folder.path)/\(images)/R10m"), corrected)
        try expectEqual(red(write("\(product).tif", ["B04", "B08"])), corrected)
        try expectEqual(red(write("\(product)/stack.tif", ["red", "nir"])), corrected)
        // A folder can hold what was made of another product.
        let other = try write("\(product)/T33TWL_20170815T095031_B04.tif")
        try expectEqual(red(other)?.origin, .assumed)
    }

    /// The product is found even if the given path does not contain its name.
    @Test func aLinkLeadsToTheProduct() throws {
        _ = try write("\(product)/B04.tif")
        try FileManager.default.createSymbolicLink(
            atPath: "\(folder.path)/latest", withDestinationPath: "\(folder.path)/\(product)")
        try expectEqual(red("\(folder.path)/latest"), corrected)
    }

    /// All ESA products since 25 January 2022 have the offset. Older dates may have been reprocessed.
    @Test(arguments: [
        ("T33TWL_20220125T095031_B04_10m.jp2", true), ("T33TWL_20240815T095031_B04.jp2", true),
        ("L2A_T33TWL_20240815T095031_B04_10m.jp2", true), ("T33TWL_20220124T095031_B04_10m.jp2", false),
        ("B04.jp2", false), ("field_20240815T095031_B04.tif", false),
    ])
    func aDateProvesTheOffsetOfESAsOwnFiles(_ name: String, _ provesOrder: Bool) throws {
        expectEqual(RadiometryEvidence.isOriginalWithOffset(name), provesOrder)
        let evidence = RadiometryEvidence(named: [name, "data"], sensor: .sentinel2)
        expectEqual(evidence.baseline, (provesOrder ? 4 : nil))
    }

    @Test func harmonisedNumbersHaveNoOffset() throws {
        let path = try write("S2_SR_HARMONIZED_2023.tif", ["B4", "B8"])
        try expectEqual(red(path), Radiometry(scale: 1e-4, offset: 0, origin: .offsetAlreadyApplied))
    }

    @Test(arguments: [GDT_Float32, GDT_Float64]) func numbersStayNumbersAsFloats(_ type: GDALDataType) throws
    {
        _ = try write("\(product)/B04.tif", type: type)
        try expectEqual(red("\(folder.path)/\(product)"), corrected)
        let landsat = try write("landsat8.tif", value: 9000, type: type, ["SR_B4", "SR_B5"])
        let radiometry = try unwrap(try red(landsat))
        #expect(abs(radiometry.scale * (20_000 + radiometry.offset) - 0.35) < 1e-12)
        let plain = try write("plain.tif", type: type, ["red", "nir"])
        try expectEqual(red(plain), Radiometry(scale: 1e-4, offset: 0, origin: .assumed))
    }

    @Test func reflectanceStaysReflectance() throws {
        let path = try write("\(product).tif", value: 0.3, type: GDT_Float32, ["B04", "B08"])
        let asStored = Radiometry(scale: 1, offset: 0, origin: .assumed)
        try expectEqual(red(path), asStored)
        // An offset in digital numbers is for the job's other scenes.
        try expectEqual(red(path, offset: -1000), asStored)
        // The file still carries the scale of the integers from which it was converted.
        var raster = TinyRaster.band(10, value: 0.3, type: GDT_Float32)
        raster.scale = (1e-4, -0.1)
        try raster.write(try folder.preparePath("left/B04.tif"))
        try expectEqual(red("\(folder.path)/left"), asStored)
    }

    @Test func slipsInTheOffsetAreCaught() throws {
        let path = try write("\(product).tif", ["B04", "B08"])
        #expect(thrownMessage { try red(path, offset: -0.1) }.hasSuffix("use `offset=-1000`"))
        #expect(thrownMessage { try red(path, offset: 1000) }.hasSuffix("use `offset=-1000`"))
        try expectEqual(red(path, offset: -1000)?.origin, .option)
        try expectEqual(red(path, offset: 0)?.offset, 0)
    }

    /// EarthDaily's assets declare scale 1 and offset 0, although their values have 1000 added.
    @Test func earthDailysMosaicsHaveTheOffset() throws {
        let evidence = RadiometryEvidence(item: BandFacts(scale: 1, offset: 0))
        let radiometry = evidence.decide(
            sensor: .earthDaily, sample: .uint16, fileScale: 1, fileOffset: 0, option: nil)
        expectEqual(radiometry, Radiometry(scale: 1e-4, offset: -1000, origin: .earthDaily))
        let stated = RadiometryEvidence(item: BandFacts(scale: 1e-4, offset: 0)).decide(
            sensor: .earthDaily, sample: .uint16, fileScale: nil, fileOffset: nil, option: nil)
        expectEqual(stated.offset, 0)
    }
}
