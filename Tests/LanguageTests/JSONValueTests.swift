import Basics
import Foundation
import TestSupport
import Testing

/// Tests the exact text that `JSONValue` writes, on which output files and task keys depend.
struct JSONValueTests {
    private func copy(_ text: String) throws -> String {
        try JSONValue(copying: Json(Array(text.utf8))).written()
    }

    @Test func keysAreSortedAsInADictionary() throws {
        let keys = ["a_b", "a-b", "a:b", "a2", "A3", "a10", "ab", "b", "B", "é", "s:y", "s2:x", "z"]
        let object = JSONValue.object(Dictionary(uniqueKeysWithValues: keys.map { ($0, .flag(true)) }))
        try expectEqual(Json(Array(object.written().utf8)).fields?.map(\.key), keys)
    }

    @Test func asciiKeysAreSortedAsTheRootLocaleSortsThem() throws {
        let parts = ["", "a", "B", "z", "_", "-", ".", "0", "09", "10", "7"]
        let keys = Set(
            parts.flatMap { first in parts.flatMap { second in parts.map { first + second + $0 } } })
        let options: String.CompareOptions = [.numeric, .caseInsensitive, .forcedOrdering]
        let sorted = keys.sorted()
        for (index, key) in sorted.enumerated() {
            for other in [1, 2, 5, 17, 101].map({ sorted[(index + $0) % sorted.count] }) {
                let order = key.compare(other, options: options, locale: NSLocale.system)
                guard order != .orderedSame else { continue }
                let text = try JSONValue.object([key: .none, other: .none]).written()
                #expect(text.hasPrefix("{\"\(order == .orderedAscending ? key : other)\":"))
            }
        }
    }

    @Test func indentedTextHasOneValuePerLine() throws {
        let value: JSONValue = ["b": [[:], ["x": .none]], "a": []]
        let lines = [
            "{", #"  "a" : ["#, "", "  ],", #"  "b" : ["#, "    {", "", "    },", "    {",
            #"      "x" : null"#,
            "    }", "  ]", "}",
        ]
        try expectEqual(value.written(indented: true), lines.joined(separator: "\n"))
        try expectEqual(value.written(), #"{"a":[],"b":[{},{"x":null}]}"#)
    }

    @Test func controlCharactersAreEscapedAndSlashesOnlyOnRequest() throws {
        let value = JSONValue.text("ä/\u{1}\u{1F}\u{8}\u{C}\n\r\t\\\"x")
        try expectEqual(value.written(), #""ä/\u0001\u001f\b\f\n\r\t\\\"x""#)
        try expectEqual(JSONValue.text("a/b").written(escapingSlashes: true), #""a\/b""#)
    }

    @Test func numbersAreShortAndFinite() throws {
        try expectEqual(JSONValue.numbers([5, -0.0, 0.1, 1e-5, 1e16]).written(), "[5,-0,0.1,1e-05,1e+16]")
        try expectEqual(JSONValue.integer(.max).written(), "9223372036854775807")
        #expect(throws: (any Error).self) { try JSONValue.number(.nan).written() }
    }

    @Test func aCopyKeepsLongNumbersAndTheLastOfEqualKeys() throws {
        let long = "[9007199254740993,123456789012345678901234567890,12.3456789012345678]"
        try expectEqual(copy(long), long)
        try expectEqual(copy("[1.0, 1.50, 1e3]"), "[1,1.5,1000]")
        try expectEqual(copy(#"{"a": 1, "a": 2}"#), #"{"a":2}"#)
        #expect(throws: JsonSyntaxError.self) { try copy("[1e999]") }
    }
}
