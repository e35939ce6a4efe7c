import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import Scenes

/// Tests reading Sentinel-2 products in ESA's SAFE format.
struct SafeProductTests {
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    @Test func aProductIsReadByItsOwnMetadata() throws {
        let scene = try unwrap(try resolve(TinySafe.write(in: folder)).first)
        expectEqual(scene.id, "S2A_MSIL2A_20230815T095031_N0509_R079_T33TWM_20230815T155057")
        expectEqual(scene.sensor, .sentinel2)
        expectEqual(scene.level, "L2A")
        expectEqual(scene.tile, "33TWM")
        expectEqual(scene.datatake, "S2A_20230815T095031")
        expectEqual(scene.baseline, 5.09)
        expectEqual(scene.cloudCover, 12.5)
        expectEqual(scene.acquired, 1_692_093_477.2462)
        expectEqual(scene.bands.keys.sorted(), ["green", "nir", "red", "swir16"])
        expectEqual(scene.warnings, [])
        let red = try unwrap(scene.bands["red"])
        #expect(red.file.address.hasSuffix("R10m/T33TWM_20230815T095031_B04_10m.jp2"))
        expectEqual(red.radiometry, Radiometry(scale: 1e-4, offset: -1000, origin: .productMetadata))
        expectEqual(
            red.grid,
            Grid(
                crs: CRS("EPSG:32633"), originX: 600_000, originY: 5_100_000, pixelWidth: 10,
                pixelHeight: 10,
                columns: 12, rows: 12))
        expectEqual(scene.bands["swir16"]?.grid.pixelWidth, 20)
        expectEqual(scene.classification?.grid.pixelWidth, 20)
        expectEqual(scene.classification?.sample, .uint8)
    }

    @Test func aProductWithoutOffsetsHasNone() throws {
        for baseline in ["03.01", "99.99"] {
            let scene = try resolve(TinySafe.write(in: folder, offset: nil, baseline: baseline))[0]
            expectEqual(
                scene.bands["red"]?.radiometry,
                Radiometry(scale: 1e-4, offset: 0, origin: .productMetadata), "\(baseline)")
            expectEqual(scene.warnings, [])
            // The field stays nil, so that these products keep the task keys of older releases.
            expectEqual(scene.bands["red"]?.nodata.zero, nil)
        }
    }

    @Test func aProductThatLostItsOffsetsHasThoseOfItsBaselineAndSaysSo() throws {
        let scene = try resolve(TinySafe.write(in: folder, offset: nil))[0]
        expectEqual(
            scene.bands["red"]?.radiometry,
            Radiometry(scale: 1e-4, offset: -1000, origin: .processingBaseline))
        expectEqual(
            scene.warnings,
            [
                "its XML lists no offsets, although products of its baseline have them; "
                    + "assuming -1000"
            ])
    }

    @Test func whereTheFinestImageIsMissingACoarserOneIsRead() throws {
        let path = try TinySafe.write(in: folder)
        try FileManager.default.removeItem(atPath: "\(path)/GRANULE/\(TinySafe.granule)/IMG_DATA/R10m")
        let scene = try resolve(path, needed: ["red", "swir16"])[0]
        expectEqual(scene.bands["red"]?.file.address.hasSuffix("_B04_20m.jp2"), true)
        expectEqual(
            scene.warnings,
            [
                "files listed in the product's XML are missing: green, nir",
                "the highest-resolution files of red are missing; using coarser ones",
            ])
    }

    /// A mosaic that claims to be cloud-masked but is not would be silently wrong.
    @Test func aProductThatLostItsClassificationIsNotMaskedWithoutIt() throws {
        let path = try TinySafe.write(in: folder)
        for image in TinySafe.images where image.contains("_SCL_") {
            try FileManager.default.removeItem(atPath: "\(path)/\(image).jp2")
        }
        #expect(thrownMessage { try resolve(path) }.contains("the classification file (SCL)"))
        try expectEqual(resolve(path) { $0.mask = .none }[0].classification, nil)
    }

    @Test func anOffsetThatNoSensorHasIsRefused() throws {
        let path = try TinySafe.write(in: folder, offset: 99_999_999)
        #expect(thrownMessage { try resolve(path) }.contains("an impossible offset of 99999999.0"))
        #expect(throws: Never.self) { try resolve(path) { $0.offset = 0 } }
    }

    @Test func theOptionSettlesTheOffset() throws {
        let scene = try resolve(TinySafe.write(in: folder)) { $0.offset = 0 }[0]
        expectEqual(scene.bands["red"]?.radiometry, Radiometry(scale: 1e-4, offset: 0, origin: .option))
    }

    @Test func aProductWithoutXMLIsReadByNamesAndSaysSo() throws {
        let scene = try resolve(TinySafe.write(in: folder, hasXML: false))[0]
        expectEqual(scene.bands.keys.sorted(), ["green", "nir", "red", "swir16"])
        expectEqual(scene.bands["red"]?.grid.pixelWidth, 10)
        expectEqual(scene.tile, "33TWM")
        expectEqual(scene.datatake, "S2A_20230815T095031")
        expectEqual(
            scene.bands["red"]?.radiometry,
            Radiometry(scale: 1e-4, offset: -1000, origin: .processingBaseline))
        expectEqual(
            scene.warnings, ["the product's XML is missing; bands and baseline are taken from file names"])
    }

    @Test func aZipIsReadWithoutUnpacking() throws {
        try TinySafe.write(in: folder)
        let zip = "\(folder.path)/product.zip"
        try folder.zip(TinySafe.name, to: zip)
        for address in [zip, "/vsizip/\(zip)", "/vsizip/\(zip)/\(TinySafe.name)"] {
            let scene = try resolve(address)[0]
            expectEqual(scene.bands.keys.sorted(), ["green", "nir", "red", "swir16"])
            expectEqual(scene.bands["red"]?.file.address.hasPrefix("/vsizip/\(zip)/"), true)
            #expect(scene.bands["red"]?.file.size ?? 0 > 0)
        }
    }

    /// No scene may be silently missing from a mosaic.
    @Test func aFolderOfProductsGivesThemAll() throws {
        let (b, c) = ("S2B_MSIL2A_B.SAFE", "S2B_MSIL2A_C.SAFE")
        try TinySafe.write(in: folder, name: "all/\(TinySafe.name)")
        try TinySafe.write(in: folder, name: "all/\(c)/\(c)")
        try TinySafe.write(in: folder, name: b)
        try folder.zip(b, to: "\(folder.path)/all/\(b).zip")
        try folder.write("unpacked beside it", to: "all/\(c).zip")
        try folder.write("not ours", to: "all/notes.zip")
        let all = "\(folder.path)/all"
        try expectEqual(
            SafeProduct.find(at: all, called: all).map(\.folder).sorted(),
            [
                "\(all)/\(TinySafe.name)", "\(all)/\(c)/\(c)", "/vsizip/\(all)/\(b).zip/\(b)",
            ].sorted())
        try folder.write("incomplete", to: "all/S2B_MSIL2A_D.SAFE/manifest.safe")
        #expect(
            thrownMessage { try resolve(all) }.contains(
                "\(all)/S2B_MSIL2A_D.SAFE: it has neither images nor the product's XML"))
    }

    @Test func anL1CProductTakesItsRadiometricOffset() throws {
        let name = "S2A_MSIL1C_20230815T095031_N0509_R079_T33TWM_20230815T133204.SAFE"
        let granule = "L1C_T33TWM_A042547_20230815T095630"
        let images = ["B04", "B08", "B10"].map { "GRANULE/\(granule)/IMG_DATA/T33TWM_20230815T095031_\($0)" }
        for (image, pixel) in zip(images, [10.0, 10, 60]) {
            var raster = TinyRaster.band(pixel)
            raster.driver = "JP2OpenJPEG"
            try raster.write(try folder.preparePath("\(name)/\(image).jp2"))
        }
        let xml = TinySafe.xml(images: images, level: "1C", granule: granule, uri: name)
        try folder.write(xml, to: "\(name)/MTD_MSIL1C.xml")
        let scene = try resolve("\(folder.path)/\(name)")[0]
        expectEqual(scene.level, "L1C")
        expectEqual(scene.bands.keys.sorted(), ["cirrus", "nir", "red"])
        expectEqual(scene.bands["red"]?.grid.crs, CRS("EPSG:32633"))
        expectEqual(
            scene.bands["red"]?.radiometry, Radiometry(scale: 1e-4, offset: -1000, origin: .productMetadata)
        )
        expectEqual(scene.classification, nil)
        #expect(scene.warnings.contains("it has no scene classification (SCL), so its clouds are not masked"))
    }

    /// Before 2016 one product held many granules, each with names of its own.
    @Test func anOldProductGivesASceneForEachGranule() throws {
        let name = "S2A_OPER_PRD_MSIL1C_PDMC_20160607T000000_R008_V20160606T105942_20160606T105942.SAFE"
        let granules = ["T30TYM", "T31TCJ"].map {
            "S2A_OPER_MSI_L1C_TL_SGS__20160606T154623_A005138_\($0)_N02.02"
        }
        var list = ""
        for granule in granules {
            let images = ["B04", "B08"].map { granule.replacing("_N02.02", with: "_\($0)") }
            for image in images {
                try TinyRaster.band(10).write(
                    try folder.preparePath("\(name)/GRANULE/\(granule)/IMG_DATA/\(image).jp2"))
            }
            let ids = images.map { "<IMAGE_ID>\($0)</IMAGE_ID>" }.joined()
            list +=
                "<Granule_List><Granules granuleIdentifier=\"\(granule)\">\(ids)</Granules></Granule_List>"
        }
        try folder.write(
            """
            <n1:Level-1C_User_Product xmlns:n1="x"><Product_Info>
            <PROCESSING_BASELINE>02.02</PROCESSING_BASELINE>
            <Datatake datatakeIdentifier="GS2A_20160606T105942_004995_N02.02"/>
            <Product_Organisation>\(list)</Product_Organisation></Product_Info>
            <QUANTIFICATION_VALUE>10000</QUANTIFICATION_VALUE></n1:Level-1C_User_Product>
            """,
            to: "\(name)/S2A_OPER_MTD_SAFL1C_PDMC_20160607T000000_R008_V20160606T105942_20160606T105942.xml")
        let scenes = try resolve("\(folder.path)/\(name)")
        expectEqual(scenes.map(\.id), granules)
        expectEqual(scenes.map(\.tile), ["30TYM", "31TCJ"])
        expectEqual(scenes.map { $0.bands.keys.sorted() }, [["nir", "red"], ["nir", "red"]])
        expectEqual(
            scenes[0].bands["red"]?.radiometry, Radiometry(scale: 1e-4, offset: 0, origin: .productMetadata)
        )
    }

    @Test(arguments: ["../../etc/B04", "/etc/B04", "GRANULE/./B04", "GRANULE//B04", "GRANULE/a\\b_B04"])
    func anImageOutsideTheProductIsRefused(_ image: String) throws {
        try folder.write(TinySafe.xml(images: [image]), to: "p.SAFE/MTD_MSIL2A.xml")
        #expect(thrownMessage { try resolve("\(folder.path)/p.SAFE") }.contains("outside the product"))
    }

    @Test func brokenMetadataEndInAnError() throws {
        try folder.write("<a><b></a>", to: "a.SAFE/MTD_MSIL2A.xml")
        #expect(thrownMessage { try resolve("\(folder.path)/a.SAFE") }.contains("not valid XML"))
        try folder.write("<html/>", to: "b.SAFE/MTD_MSIL2A.xml")
        #expect(
            thrownMessage { try resolve("\(folder.path)/b.SAFE") }.contains(
                "not a Sentinel-2 L1C or L2A product"))
        let odd = TinySafe.xml(images: TinySafe.images).replacing(
            "band_id=\"3\">-1000", with: "band_id=\"3\">lots")
        try folder.write(odd, to: "c.SAFE/MTD_MSIL2A.xml")
        #expect(
            thrownMessage { try resolve("\(folder.path)/c.SAFE") }.contains(
                "the offset 'lots' of band_id '3'"))
        try folder.write(TinySafe.xml(images: TinySafe.images), to: "d.SAFE/MTD_MSIL2A.xml")
        #expect(
            thrownMessage { try resolve("\(folder.path)/d.SAFE") }.contains(
                "all images listed in its XML are missing"))
        let bomb = "<!DOCTYPE a [<!ENTITY x \"yyyyyyyy\">]><a>&x;&x;</a>"
        try expectEqual(
            MetadataElement(parsing: Array(bomb.utf8), called: "bomb").text.contains("yyyy"), false)
        let deep = String(repeating: "<a>", count: 500) + String(repeating: "</a>", count: 500)
        #expect(
            thrownMessage { try MetadataElement(parsing: Array(deep.utf8), called: "deep") }.contains(
                "deeper"))
    }

    @Test func missingImagesOfTheListAreToldAndOthersUsed() throws {
        let product = try TinySafe.write(in: folder)
        try FileManager.default.removeItem(
            atPath: "\(product)/GRANULE/\(TinySafe.granule)/IMG_DATA/R10m/T33TWM_20230815T095031_B03_10m.jp2")
        let scene = try resolve(product, needed: ["nir"])[0]
        expectEqual(scene.bands.keys.sorted(), ["nir"])
        expectEqual(scene.warnings, ["files listed in the product's XML are missing: green"])
        #expect(
            thrownMessage { try resolve(product, needed: ["green"]) }.contains(
                "has no band green; it has nir, red, swir16"))
    }

    @Test func theGuardComparesMetadataAndPixels() throws {
        let applied = try resolve(TinySafe.write(in: folder, value: 600))[0]
        // 144 pixels of red and as many of green are too few to prove anything.
        expectEqual(offsetChecked(applied), applied)
        let fine = try resolve(TinySafe.write(in: folder, value: 1600, name: "fine.SAFE"))[0]
        expectEqual(offsetChecked(fine), fine)
    }

    /// NDMI reads neither red nor green, but the offset is still checked against them.
    @Test func theGuardLooksAtBandsThatTheJobDoesNotRead() throws {
        let product = try TinySafe.write(in: folder, value: 600)
        let red = "\(product)/GRANULE/\(TinySafe.granule)/IMG_DATA/R10m/T33TWM_20230815T095031_B04_10m.jp2"
        let green = red.replacing("_B04_10m", with: "_B03_10m")
        var raster = TinyRaster.band(5, value: 600)
        (raster.driver, raster.options) = ("JP2OpenJPEG", ["QUALITY=100", "REVERSIBLE=YES"])
        for path in [red, green] { try raster.write(path) }
        var request = MosaicRequest()
        request.scenes = [product]
        let resolver = SceneResolver(request: request, needed: ["nir", "swir16"])
        try expectEqual(resolver.resolve()[0].bands.keys.sorted(), ["nir", "swir16"])
        let scene = try resolver.resolve(checkingRadiometry: true)[0]
        #expect(scene.bands.values.allSatisfy { $0.radiometry.offset == 0 })
        expectTrue(
            scene.warnings.count == 1 && scene.warnings[0].hasPrefix("its XML specifies an offset of -1000"))
        try "damaged".write(toFile: red, atomically: true, encoding: .utf8)
        try TinyRaster.band(5, value: 1600).write(green)
        let other = try resolver.resolve(checkingRadiometry: true)[0]
        expectEqual(other.bands.keys.sorted(), ["nir", "swir16"])
        #expect(other.bands.values.allSatisfy { $0.radiometry.offset == -1000 })
        expectEqual(other.warnings.count, 1)
        #expect(other.warnings[0].hasPrefix("checking the radiometry without red: cannot read"))
    }
}
