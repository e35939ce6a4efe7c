import Basics
import Foundation
import TestSupport
import Testing

@testable import Products

/// Tests the JSON parser that reads STAC items.
struct JsonTests {
    private func json(_ text: String) throws -> Json { try Json(parsing: Array(text.utf8), called: "item") }

    @Test func valuesAreThoseOfTheText() throws {
        let item = try json(
            #"""
            {"id": "a\u00e9\n\"", "n": -1.5e2, "yes": true, "no": false, "nothing": null, "empty": {},
             "list": [[1, 2], [], {"x": 0}, "]"], "caf\u00e9": 7, "twice": 1, "twice": 2}
            """#)
        expectEqual(item["id"]?.string, "aé\n\"")
        expectEqual(item["n"]?.number, -150)
        expectTrue(item["yes"]?.bool == true && item["no"]?.bool == false && item["nothing"]?.bool == nil)
        expectTrue(item["empty"]?.members?.isEmpty == true && item["empty"]?.array == nil)
        let list = try unwrap(item["list"]?.array)
        expectTrue(list.count == 4 && list[0].array?.compactMap(\.number) == [1, 2])
        expectTrue(list[2]["x"]?.number == 0 && list[3].string == "]")
        expectTrue(item["café"]?.number == 7 && item["twice"]?.number == 2)
        expectEqual(item[first: "absent", "nothing", "n"]?.number, -150)
        expectTrue(item.members?.map(\.key).first == "café" && item["yes"]?.number == nil)
    }

    /// The parser accepts exactly what Foundation accepts.
    @Test(arguments: [
        "{}", " [ ] ", "[1,2]", "[1,]", "[,1]", "{\"a\":1,}", "{\"a\"}", "{a:1}", "[1 2]", "[01]", "[-]",
        "[1.]",
        "[.5]", "[1e]", "[1E+2]", "[tru]", "[true]", "[nul", "[\"a]", "[\"\\x\"]", "[\"\t\"]", "{\"a\":[}]",
        "[1]]", "",
        "[", "{\"a\":", "[0]", "[-0.0]", "[\"\\\\\"]", "<html>", "[1]\u{0}",
    ])
    func invalidJsonIsRefused(_ text: String) {
        func passes(_ reading: () throws -> Any) -> Bool {
            if case .success = Result(catching: reading) { true } else { false }
        }
        let isJson = passes { try JSONSerialization.jsonObject(with: Data(text.utf8)) }
        expectEqual(passes { try json(text) }, isJson)
    }

    @Test func depthAndFormsOfUnicode() throws {
        let deep = String(repeating: "[", count: 512) + String(repeating: "]", count: 512)
        #expect(try json(deep).array != nil)
        #expect(throws: SceneError.self) { try json(String(repeating: "[", count: 100_000)) }
        let text = "{\"ä\": 1}"
        for encoding in [String.Encoding.utf8, .utf16] {
            let bytes = try unwrap(text.data(using: encoding))
            try expectEqual(Json(parsing: Array(bytes), called: "item")["ä"]?.number, 1)
        }
        try expectEqual(Json(parsing: [0xEF, 0xBB, 0xBF] + Array(text.utf8), called: "item")["ä"]?.number, 1)
    }
}
