import CPNG
import Foundation
import Requests
import TestSupport
import Testing

@testable import Writers

/// Decodes our PNGs with libpng, the format's reference implementation.
struct LibpngTests {
    /// The wider image has strips that are compressed in several pieces.
    @Test(arguments: [(1, 1025), (2100, 1030)])
    func joinedStripsDecode(columns: Int, rows: Int) throws {
        let folder = try TestFolder()
        let indices = PngWriterTests.indices(columns, rows)
        try PngWriterTests.write(indices, columns, rows, to: folder, name: "p.png")
        let pixels = try decode(Array(Data(contentsOf: URL(filePath: folder.path + "/p.png"))))
        let colours = Colormap.rdylgn.palette.entries.enumerated().map { index, colour in
            SIMD4<UInt8>(colour.red, colour.green, colour.blue, index == 0 ? 0 : 255)
        }
        let isEqual = haveSameBytes(pixels, tabulated(indices.count) { colours[Int(indices[$0])] })
        #expect(isEqual)
    }

    @Test func aPreviewKeepsColoursAndOpacity() throws {
        let file = try SmallImage.png(columns: 2, rows: 1, planes: [1, 2, 3, 4, 5, 6, 128, 255])
        try expectEqual(decode(file), [1, 3, 5, 128, 2, 4, 6, 255])
    }

    private func decode(_ file: [UInt8]) throws -> [UInt8] {
        let image = UnsafeMutablePointer<png_image>.allocate(capacity: 1)
        defer { image.deallocate() }
        image.initialize(to: png_image())
        image.pointee.version = UInt32(PNG_IMAGE_VERSION)
        return try file.withUnsafeBytes { bytes in
            try #require(png_image_begin_read_from_memory(image, bytes.baseAddress, bytes.count) != 0)
            image.pointee.format = arb_png_rgba
            var pixels = [UInt8](repeating: 0, count: 4 * Int(image.pointee.width * image.pointee.height))
            png_image_finish_read(image, nil, &pixels, 0, nil)
            expectEqual(image.pointee.warning_or_error, 0)
            return pixels
        }
    }
}
