import CGDAL
import Foundation
import Mosaic
import Testing

@testable import Raster

/// Pictures that people upload, small and on web maps.
@Suite struct UserPictureTests {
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
            let system = OSRNewSpatialReference(nil)
            OSRImportFromEPSG(system, epsg)
            GDALSetSpatialRef(memory, system)
            OSRDestroySpatialReference(system)
            var place = [500_000.0, 100, 0, 5_200_000, 0, -100]
            GDALSetGeoTransform(memory, &place)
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

    /// Size and the pixels in the middle of the left and the right half.
    private func look(_ png: [UInt8]) throws -> (columns: Int, rows: Int, left: [UInt8], right: [UInt8]) {
        let path = "\(Self.folder)/\(UUID().uuidString)"
        try Data(png).write(to: URL(filePath: path))
        let picture = try UserPicture(path, as: .png)
        let (columns, rows) = picture.size
        let pixels = try PicturePixels(picture.handle, columns: columns, rows: rows)
        func pixel(_ column: Int) -> [UInt8] {
            (0..<4).map { pixels.planes[$0 * columns * rows + rows / 2 * columns + column] }
        }
        return (columns, rows, pixel(columns / 4), pixel(columns * 3 / 4))
    }

    @Test func aGeoTIFFIsWarpedForWebMaps() throws {
        let picture = try MapPicture(try UserPicture(write("grey.tif", 50, 200), as: .geoTIFF))
        // 4 km × 2 km east of 15°, at 46.95° north.
        #expect(abs(picture.area.west - 15) < 0.001 && abs(picture.area.east - 15.0525) < 0.001)
        #expect(abs(picture.area.north - 46.954) < 0.002 && abs(picture.area.south - 46.936) < 0.002)
        let seen = try look(picture.png)
        #expect(seen.left == [50, 50, 50, 255] && seen.right == [200, 200, 200, 255])
    }

    @Test func otherNumbersThanBytesAreStretched() throws {
        let path = write("height.tif", type: GDT_Float32, 300, 2400)
        let seen = try look(MapPicture(UserPicture(path, as: .geoTIFF)).png)
        #expect(seen.left == [0, 0, 0, 255] && seen.right == [255, 255, 255, 255])
    }

    @Test func aPictureHangsBetweenItsCorners() throws {
        let path = write("plain.png", as: "PNG", bands: 3, 10, 90, epsg: nil)
        let area = Area(west: 1, south: 2, east: 3, north: 4)
        let picture = try MapPicture(UserPicture(path, as: .png), between: area)
        #expect(picture.area == area)
        let seen = try look(picture.png)
        #expect(seen.columns == 40 && seen.rows == 20 && seen.left == [10, 10, 10, 255])
        let error = #expect(throws: RasterError.self) { try MapPicture(UserPicture(path, as: .png)) }
        #expect(error?.description.contains("give two corners") == true)
    }

    @Test func aFileIsOpenedAsWhatItIsAlone() throws {
        let path = "\(Self.folder)/vrt.tif"
        let source = write("secret.tif", 1, 2)
        let text = """
            <VRTDataset rasterXSize="40" rasterYSize="20"><VRTRasterBand dataType="Byte" band="1">
            <SimpleSource>
            <SourceFilename>\(source)</SourceFilename></SimpleSource></VRTRasterBand></VRTDataset>
            """
        try Data(text.utf8).write(to: URL(filePath: path))
        #expect(throws: RasterError.self) { try UserPicture(path, as: .geoTIFF) }
    }

    @Test func smallPicturesStandUpright() throws {
        // Stored 2 × 1: left dark, right light.
        let stored = PicturePixels(columns: 2, rows: 1, planes: [1, 9, 1, 9, 1, 9, 255, 255])
        #expect(stored.turned(by: 2).planes.prefix(2) == [9, 1])
        let turned = stored.turned(by: 6)
        #expect(turned.columns == 1 && turned.rows == 2 && turned.planes.prefix(2) == [1, 9])
        #expect(stored.turned(by: 8).planes.prefix(2) == [9, 1])
        let path = write("photo.jpg", as: "JPEG", bands: 3, 20, 220, epsg: nil)
        let small = try UserPicture(path, as: .jpeg).small(side: 10)
        #expect(small.starts(with: [0xFF, 0xD8, 0xFF]))
    }
}
