import Requests
import TestSupport
import Testing

/// Tests decoding of `mosaic.json`, the STAC item that describes a job's outputs.
struct ResultItemTests {
    @Test func onlyAssetsAreRequired() throws {
        let text = #"{"assets": {"a": {"href": "./a.tif", "file:size": 5000000000}}}"#
        let item = try unwrap(ResultItem(parsing: text.utf8))
        expectEqual(item.assets["a"]?.file, "a.tif")
        expectEqual(item.assets["a"]?.size, 5_000_000_000)
        expectTrue(!item.isFromArbutus && item.sideFiles == nil && item.grid == nil)
    }

    @Test(arguments: ["", "[]", "{}", #"{"assets": {"a": {}}}"#])
    func otherDocumentsAreRefused(text: String) { #expect(ResultItem(parsing: text.utf8) == nil) }
}
