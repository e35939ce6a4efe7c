import TestSupport
import Testing

@testable import Basics
@testable import MapTiles
@testable import Writers

/// Tests layering PNG images, where later ones fill the transparent pixels of earlier ones.
struct ImageStackTests {
    /// Encodes one row of grey pixels as a PNG; nil is transparent.
    private func image(_ greys: [UInt8?]) throws -> [UInt8] {
        let colours = greys.map { $0 ?? 0 }
        return try SmallImage.png(
            columns: greys.count, rows: 1,
            planes: colours + colours + colours + greys.map { $0 == nil ? 0 : 255 })
    }

    @Test func theNextImageFillsTheHoles() throws {
        let stack = try ImageStack.png([image([nil, 10, nil]), image([20, 30, nil])])
        try expectEqual(stack, image([20, 10, nil]))
        #expect(throws: RasterError.self) { try ImageStack.png([image([1]), image([1, 2])]) }
        #expect(throws: RasterError.self) { try ImageStack.png([[1, 2, 3]]) }
    }
}
