import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Catalogues
@testable import Files
@testable import Formats

/// Tests how a node discovers scenes and their metadata in the folders on its disks.
struct ListingReaderTests {
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func read(_ name: String = "", at now: Double = Date().timeIntervalSince1970) -> ListedPath {
        ListingReader { now }.read(name.isEmpty ? folder.path : "\(folder.path)/\(name)")
    }

    @Test func aProductIsListedWithItsSearchMetadata() throws {
        let path = try TinySafe.write(in: folder)
        let listing = read(TinySafe.name)
        expectTrue(listing.problem == nil && listing.inner == [] && listing.scenes.count == 1)
        let scene = try unwrap(listing.scenes.first)
        expectEqual(scene.id, "S2A_MSIL2A_20230815T095031_N0509_R079_T33TWM_20230815T155057")
        expectTrue(scene.address == path && scene.collection == "sentinel-2-l2a" && scene.tile == "33TWM")
        expectEqual(scene.datetime?.text, "2023-08-15T09:57:57Z")
        expectTrue(scene.cloudCover == 12.5 && scene.baseline == 5.09)
        expectEqual(scene.bandNames, ["green", "nir", "red", "scl", "swir16"])
        // The footprint is the 120 m square that the test rasters cover in UTM zone 33.
        let ring = try unwrap(scene.footprint?.rings.first)
        expectTrue(ring.count == 8 && abs(ring[0] - 16.29) < 0.01 && abs(ring[1] - 46.04) < 0.01)
        expectEqual(read().inner, [TinySafe.name])
    }

    /// ESA's footprints list latitude first; all others list longitude first.
    @Test func theProductsOwnOutlineIsItsFootprint() throws {
        let path = try TinySafe.write(in: folder)
        let file = "\(path)/MTD_MSIL2A.xml"
        let outline = "<EXT_POS_LIST>46 15 46 16 47 16 46 15 </EXT_POS_LIST>"
        let text = try String(contentsOfFile: file, encoding: .utf8)
            .replacingOccurrences(of: "</Product_Info>", with: "</Product_Info>\(outline)")
        try text.write(toFile: file, atomically: true, encoding: .utf8)
        expectEqual(read(TinySafe.name).scenes.first?.footprint?.rings, [[15, 46, 16, 46, 16, 47, 15, 46]])
    }

    @Test func productsInZipsAreScenesToo() throws {
        try TinySafe.write(in: folder)
        let archive = TinySafe.name.replacingOccurrences(of: ".SAFE", with: ".zip")
        try folder.zip(TinySafe.name, to: "\(folder.path)/\(archive)")
        expectEqual(read().inner, [TinySafe.name], "the unpacked product is enough")
        try FileManager.default.removeItem(atPath: "\(folder.path)/\(TinySafe.name)")
        expectEqual(read().inner, [archive])
        let scene = try unwrap(read(archive).scenes.first)
        expectTrue(scene.address == "\(folder.path)/\(archive)" && scene.cloudCover == 12.5)
    }

    @Test func aSceneHasAnImage() throws {
        for (band, value) in [("B04", 2500.0), ("B03", 1500), ("B02", 500)] {
            var raster = TinyRaster.band(10)
            raster.values = { _, x, _ in x < 6 ? 0 : value }
            try raster.write(try folder.preparePath("a/\(band).tif"))
        }
        let picture = try LocalThumbnail.draw(try unwrap(read("a").scenes.first))
        expectEqual(picture.type, "image/png")
        try picture.bytes.write(to: URL(filePath: try folder.preparePath("a.png")))
        let image = try Dataset(opening: SourceAccess("\(folder.path)/a.png"))
        let corners = try (1...4).map { band in
            let sample = try image.sample(band: band)
            return (sample.columns, sample.values[0], sample.values[11])
        }
        expectTrue(corners.allSatisfy { $0.0 == 12 } && corners[3].1 == 0 && corners[3].2 == 255)
        expectTrue(corners[0].2 > corners[1].2 && corners[1].2 > corners[2].2)
    }

    /// Masks of a product lie beside its bands in some collections.
    @Test func aFolderOfBandsMayHaveLeftoversOfItsProduct() throws {
        for band in ["B04", "B08"] { try TinyRaster.band(10).write(try folder.preparePath("a/\(band).tif")) }
        try TinyRaster.band(10).write(try folder.preparePath("a/GRANULE/x/QI_DATA/MSK_DETFOO_B04.tif"))
        let listing = read("a")
        expectTrue(listing.scenes.map(\.id) == ["a"] && listing.scenes[0].bandNames == ["nir", "red"])
        expectEqual(listing.inner, [])
    }

    @Test func rastersThatSayTheirBandsAreScenesOfTheirOwn() throws {
        var raster = TinyRaster.band(10)
        (raster.bands, raster.descriptions) = (2, ["red", "nir"])
        try raster.write(try folder.preparePath("one.tif"))
        try TinyRaster.band(10).write(try folder.preparePath("height.tif"))
        try folder.write("notes", to: "README.txt")
        let listing = read()
        expectTrue(
            listing.problem == nil && listing.scenes == [] && listing.inner == ["height.tif", "one.tif"])
        expectTrue(read("height.tif").scenes == [] && read("height.tif").problem == nil)
        let scene = try unwrap(read("one.tif").scenes.first)
        expectTrue(scene.id == "one" && scene.bandNames == ["nir", "red"] && scene.collection == "rasters")
    }

    /// An unreadable product may be in the middle of being copied.
    @Test func aBrokenProductIsToldAndLookedAtAgain() throws {
        try folder.write("<xml", to: "\(TinySafe.name)/MTD_MSIL2A.xml")
        let listing = read(TinySafe.name)
        expectTrue(listing.scenes == [] && listing.problem?.contains("MTD_MSIL2A.xml") == true)
        #expect(!ListingReader.isCurrent(listing, at: "\(folder.path)/\(TinySafe.name)"))
    }

    @Test func aPlaceIsReadAgainWhenItChanges() throws {
        let path = try folder.preparePath("a/B04.tif")
        let before = Date().timeIntervalSince1970
        try TinyRaster.band(10).write(path)
        expectEqual(read("a", at: before).stamp, 0, "what changed just now may change again")
        let listing = read("a", at: Date().timeIntervalSince1970 + 4)
        expectTrue(listing.stamp != 0 && ListingReader.isCurrent(listing, at: "\(folder.path)/a"))
        try TinyRaster.band(10).write(try folder.preparePath("a/B08.tif"))
        #expect(!ListingReader.isCurrent(listing, at: "\(folder.path)/a"))
    }

    @Test func linksAreNotFollowed() throws {
        try TinyRaster.band(10).write(try folder.preparePath("a/B04.tif"))
        try FileManager.default.createSymbolicLink(
            atPath: "\(folder.path)/b", withDestinationPath: "\(folder.path)/a")
        expectEqual(read().inner, ["a"])
    }
}
