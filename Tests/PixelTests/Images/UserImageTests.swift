import CGDAL
import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import MapTiles

/// Tests converting uploaded images into thumbnails and web map overlays.
struct UserImageTests {
    private static let folder: String = {
        let path = NSTemporaryDirectory() + "arbutus-pictures-\(UUID().uuidString)"
        mkdir(path, 0o755)
        return path
    }()

    /// A raster whose left half has one value and whose right half another.
    private func write(
        _ name: String, as driver: String = "GTiff", type: GDALDataType = GDALByte, bands: Int = 1,
        _ left: Double, _ right: Double, epsg: Int32? = 32633
    ) -> String {
        let path = "\(Self.folder)/\(name)"
        GDALRuntime.start()
        let memory = GDALCreate(GDALGetDriverByName("MEM"), "", 40, 20, Int32(bands), type, nil)
        if let epsg {
            let crs = OSRNewSpatialReference(nil)
            OSRImportFromEPSG(crs, epsg)
            GDALSetSpatialRef(memory, crs)
            OSRDestroySpatialReference(crs)
            var transform = [500_000.0, 100, 0, 5_200_000, 0, -100]
            GDALSetGeoTransform(memory, &transform)
        }
        for band in 1...bands {
            var values = (0..<800).map { $0 % 40 < 20 ? left : right }
            _ = GDALRasterIO(
                GDALGetRasterBand(memory, Int32(band)), GF_Write, 0, 0, 40, 20, &values, 40, 20, GDT_Float64,
                0, 0)
        }
        GDALClose(GDALCreateCopy(GDALGetDriverByName(driver), path, memory, 0, nil, nil, nil))
        GDALClose(memory)
        return path
    }

    /// Returns a PNG's size and the centre pixels of its left and right halves.
    private func inspect(_ png: [UInt8]) throws -> (columns: Int, rows: Int, left: [UInt8], right: [UInt8]) {
        let path = "\(Self.folder)/\(UUID().uuidString)"
        try Data(png).write(to: URL(filePath: path))
        let image = try UserImage(path, as: .png)
        let (columns, rows) = image.size
        let pixels = try ImagePixels(image.handle, columns: columns, rows: rows)
        func pixel(_ column: Int) -> [UInt8] {
            (0..<4).map { pixels.planes[$0 * columns * rows + rows / 2 * columns + column] }
        }
        return (columns, rows, pixel(columns / 4), pixel(columns * 3 / 4))
    }

    @Test func aGeoTIFFIsWarpedForWebMaps() throws {
        let image = try MapImage(try UserImage(write("grey.tif", 50, 200), as: .geoTIFF))
        // 4 km × 2 km east of 15°, at 46.95° north.
        expectTrue(abs(image.area.west - 15) < 0.001 && abs(image.area.east - 15.0525) < 0.001)
        expectTrue(abs(image.area.north - 46.954) < 0.002 && abs(image.area.south - 46.936) < 0.002)
        let seen = try inspect(image.png)
        expectTrue(seen.left == [50, 50, 50, 255] && seen.right == [200, 200, 200, 255])
    }

    @Test func otherNumbersThanBytesAreStretched() throws {
        let path = write("height.tif", type: GDT_Float32, 300, 2400)
        let seen = try inspect(MapImage(UserImage(path, as: .geoTIFF)).png)
        expectTrue(seen.left == [0, 0, 0, 255] && seen.right == [255, 255, 255, 255])
    }

    @Test func anImageIsPlacedByItsCorners() throws {
        let path = write("plain.png", as: "PNG", bands: 3, 10, 90, epsg: nil)
        let area = Area(west: 1, south: 2, east: 3, north: 4)
        let image = try MapImage(UserImage(path, as: .png), between: area)
        expectEqual(image.area, area)
        let seen = try inspect(image.png)
        expectTrue(seen.columns == 40 && seen.rows == 20 && seen.left == [10, 10, 10, 255])
        let error = #expect(throws: RasterError.self) { try MapImage(UserImage(path, as: .png)) }
        expectEqual(error?.description.contains("give two corners"), true)
    }

    @Test func aFileIsOpenedOnlyInItsDeclaredFormat() throws {
        let path = "\(Self.folder)/vrt.tif"
        let source = write("secret.tif", 1, 2)
        let text = """
            <VRTDataset rasterXSize="40" rasterYSize="20"><VRTRasterBand dataType="Byte" band="1">
            <SimpleSource>
            <SourceFilename>\(source)</SourceFilename></SimpleSource></VRTRasterBand></VRTDataset>
            """
        try Data(text.utf8).write(to: URL(filePath: path))
        #expect(throws: RasterError.self) { try UserImage(path, as: .geoTIFF) }
    }

    @Test func smallImagesStandUpright() throws {
        // Stored 2 × 1: left dark, right light.
        let stored = ImagePixels(columns: 2, rows: 1, planes: [1, 9, 1, 9, 1, 9, 255, 255])
        expectEqual(stored.turned(by: 2).planes.prefix(2), [9, 1])
        let turned = stored.turned(by: 6)
        expectTrue(turned.columns == 1 && turned.rows == 2 && turned.planes.prefix(2) == [1, 9])
        expectEqual(stored.turned(by: 8).planes.prefix(2), [9, 1])
        let path = write("photo.jpg", as: "JPEG", bands: 3, 20, 220, epsg: nil)
        let small = try UserImage(path, as: .jpeg).thumbnail(side: 10)
        #expect(small.starts(with: [0xFF, 0xD8, 0xFF]))
    }
}
