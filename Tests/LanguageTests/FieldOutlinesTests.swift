import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests `FieldOutlines`, the polygons in pixel coordinates that a plan carries for zonal statistics.
struct FieldOutlinesTests {
    private static func square(_ x: Double, _ y: Double, _ side: Double) -> FieldOutlines.Ring {
        .init(x: [x, x + side, x + side, x, x], y: [y, y, y + side, y + side, y])
    }

    private static func hole(_ x: Double, _ y: Double, _ side: Double) -> FieldOutlines.Ring {
        let ring = square(x, y, side)
        return .init(x: ring.x.reversed(), y: ring.y.reversed())
    }

    /// Four fields: one with a hole, one with two distant parts, one outside the grid and an empty one.
    private static var fields: FieldOutlines {
        var fields = FieldOutlines(columns: 3000, rows: 2000)
        fields.add("ring", [[square(10.25, 20.5, 4), hole(11, 21, 1)]])
        fields.add("parts", [[square(500, 100, 20)], [square(2900, 1900, 200)]])
        fields.add("beside", [[square(-50, 3, 10)]])
        fields.add("empty", [])
        return fields
    }

    @Test func areasCountHolesAndWhatLiesOutside() {
        expectEqual(Self.fields.areas, [15, 400 + 40_000, 100, 0])
    }

    @Test func fieldsAreFoundByTheirBlocks() {
        let fields = Self.fields
        func found(_ x: Int, _ y: Int) -> [Int] {
            fields.fields(in: PixelWindow(x: x, y: y, width: 512, height: 512))
        }
        expectTrue(found(0, 0) == [0, 1] && found(512, 0) == [1] && found(2560, 1536) == [1])
        expectTrue(
            found(1024, 512) == []
                && fields.windows(in: PixelWindow(x: 1024, y: 0, width: 512, height: 512)) == [])
        expectEqual(fields.window(of: 0), PixelWindow(x: 10, y: 20, width: 5, height: 5))
        expectEqual(fields.window(of: 1), PixelWindow(x: 500, y: 100, width: 2500, height: 1900))
        expectTrue(fields.window(of: 2).isEmpty && fields.window(of: 3).isEmpty)
    }

    @Test func outlinesSurviveEncoding() throws {
        let fields = Self.fields
        let bytes = try JSONEncoder().encode(fields)
        let read = try JSONDecoder().decode(FieldOutlines.self, from: bytes)
        expectTrue(read == fields && read.names == ["ring", "parts", "beside", "empty"])
        let corners = read.withVertices(of: 0) { x, _, ends in ((0..<10).map { x[$0] }, Array(ends)) }
        expectTrue(
            corners.0 == [10.25, 14.25, 14.25, 10.25, 10.25, 11, 11, 12, 12, 11] && corners.1 == [5, 10])
        let text = String(decoding: bytes, as: UTF8.self)
        for damaged in [
            text.replacing("\"empty\"", with: "\"empty\",\"more\""), text.replacing(",\"empty\"", with: ""),
        ] {
            #expect(damaged != text)
            #expect(throws: PlanError.self) {
                try JSONDecoder().decode(FieldOutlines.self, from: Data(damaged.utf8))
            }
        }
    }

    @Test func packedNumbersRoundTrip() {
        let numbers = [0, 1, -1, 15, -16, 16, 1 << 40, -(1 << 61), 4_000_000_000]
        var bytes: [UInt8] = []
        for number in numbers { PackedNumbers.put(number, &bytes) }
        var reader = PackedNumbers(bytes, from: 0)
        expectTrue(numbers.map { _ in reader.next() } == numbers && reader.next() == nil)
        #expect(bytes.allSatisfy { (63...126).contains($0) })
    }

    @Test func aTableNeedsNothingOfARaster() {
        func errorMessage(_ change: (inout MosaicRequest) -> Void) -> String {
            var request = MosaicRequest()
            request.scenes = ["a.tif"]
            request.fields = "parcels.gpkg"
            change(&request)
            do { try request.validate() } catch { return "\(error)" }
            return ""
        }
        expectEqual(errorMessage { _ in }, "")
        #expect(
            errorMessage { $0.provenance = true }.hasPrefix("`provenance` applies only to raster outputs"))
        #expect(errorMessage { $0.overlay = true }.hasPrefix("`overlay` applies only to raster outputs"))
        #expect(
            errorMessage {
                $0.fields = nil
                $0.fieldID = "id"
            }.contains("add `fields=FILE`"))
    }
}
