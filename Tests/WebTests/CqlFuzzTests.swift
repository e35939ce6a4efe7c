import Foundation
import Fuzzing
import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Fuzzes the CQL2 parser. Random filters must evaluate as expected, as text and as JSON, and damaged ones
/// must be parsed or rejected without a crash.
struct CqlFuzzTests {
    private static let item = JSONValue.object([
        "id": .text("it's"),
        "properties": .object(["eo:cloud_cover": .number(20), "datetime": .text("2024-07-10T10:00:00Z")]),
        "geometry": .object(["type": .text("Point"), "coordinates": .list([.number(15), .number(47)])]),
    ])

    /// Predicates with their truth value for the item; nil if it lacks the property.
    private static let facts: [(String, Bool?)] = [
        ("eo:cloud_cover <= 20", true), ("eo:cloud_cover<2e1", false), ("\"eo:cloud_cover\" <> -.5", true),
        ("eo:cloud_cover BETWEEN 1 AND +20.", true), ("eo:cloud_cover NOT IN (1, 20)", false),
        ("gsd > 10", nil), ("gsd IS NULL", true), ("id = 'it''s'", true), ("CASEI(id) LIKE 'I%'", false),
        ("id like '_t%s'", true), ("datetime >= TIMESTAMP('2024-08-01T00:00:00Z')", false),
        ("T_INTERSECTS(datetime, INTERVAL('2024-07-01T00:00:00Z', '..'))", true),
        ("S_INTERSECTS(geometry, POLYGON((14 46, 16 46, 16 48, 14 48, 14 46)))", true),
        ("S_INTERSECTS(geometry, BBOX(0, 0, 1, 1))", false),
    ]

    private static func filter(_ depth: Int, _ fuzzer: inout Fuzzer) -> (text: String, holds: Bool?) {
        guard depth > 0 else { return fuzzer.pick(facts) }
        let (a, b) = (filter(depth - 1, &fuzzer), filter(fuzzer.below(depth), &fuzzer))
        let both = [a.holds, b.holds]
        switch fuzzer.below(3) {
        case 0: return ("NOT (\(a.text))", a.holds.map { !$0 })
        case 1:
            return (
                "(\(a.text)) AND (\(b.text))", both.contains(false) ? false : both.contains(nil) ? nil : true
            )
        // AND binds more strongly.
        default:
            return ("\(a.text) or \(b.text)", both.contains(true) ? true : both.contains(nil) ? nil : false)
        }
    }

    @Test func aFilterMeansWhatItsTreeMeans() throws {
        try Fuzzer.rounds(300) { fuzzer in
            let (text, holds) = Self.filter(fuzzer.below(5), &fuzzer)
            let json = try FilterParser.json(text)
            try expectEqual(
                ItemFilter(json: json).holds(forItem: Self.item), holds, "seed \(fuzzer.seed): \(text)")
            try expectEqual(
                JSONValue(parsing: try JSONEncoder().encode(json)), json, "seed \(fuzzer.seed): \(text)"
            )
        }
    }

    @Test func aDamagedFilterIsReadOrRefused() throws {
        var (read, refused) = (0, 0)
        try Fuzzer.rounds(1000) { fuzzer in
            let text = Self.filter(fuzzer.below(3), &fuzzer).text
            let words = ["NOT ", "POINT(", "DATE(", "()", "[]", "null", "{}", "%", "\\"]
            let json = Array(try JSONEncoder().encode(try FilterParser.json(text)))
            let asText = fuzzer.below(2) == 0
            do {
                let damaged =
                    asText
                    ? try FilterParser.json(fuzzer.damaged(text, words: words))
                    : try JSONValue(parsing: fuzzer.damaged(json, words: words))
                _ = try ItemFilter(json: damaged).holds(forItem: Self.item)
                read += 1
            } catch {
                expectTrue(error is RequestError || error is JsonSyntaxError, "seed \(fuzzer.seed): \(error)")
                refused += 1
            }
        }
        expectTrue(read > 0 && refused > 0)
    }

    @Test func functionsInFunctionsEndAtTheLimitOfParentheses() {
        #expect(throws: RequestError.self) {
            try FilterParser.json("id = " + String(repeating: "CASEI(", count: 40_000))
        }
    }
}
