import Basics
import Foundation
import HummingbirdCore
import TestSupport
import Testing

@testable import Web

/// Tests filtering, sorting and field selection in STAC searches, in every supported syntax.
struct StacFilterTests {
    /// Two clear scenes, a cloudy one, and a mosaic of unknown cloud cover.
    private static let items = [
        item("a", "2024-07-10T10:00:00Z", clouds: 3, west: 15),
        item("b", "2024-07-15T10:00:00Z", clouds: 40, west: 16),
        item("c", "2024-07-20T10:00:00.5Z", clouds: 5, west: 15), item("d", nil, clouds: nil, west: 15),
    ]

    private static func item(_ id: String, _ time: String?, clouds: Double?, west: Double) -> JSONValue {
        var properties: [String: JSONValue] = [
            "datetime": time.map { .text($0) } ?? .none, "platform": .text("S2%A"),
        ]
        if let clouds { properties["eo:cloud_cover"] = .number(clouds) }
        if time == nil {
            properties["start_datetime"] = .text("2024-07-10T00:00:00Z")
            properties["end_datetime"] = .text("2024-07-20T00:00:00Z")
        }
        let ring = [(0.0, 46.0), (1, 46), (1, 47), (0, 47), (0, 46)].map { x, y in
            JSONValue.list([.number(west + x), .number(y)])
        }
        return .object([
            "id": .text(id), "properties": .object(properties),
            "geometry": .object(["type": .text("Polygon"), "coordinates": .list([.list(ring)])]),
        ])
    }

    /// Returns the ids of the items that a JSON search matches.
    private func found(_ body: String) throws -> String {
        let query = try StacQuery(parsing: body.utf8)
        return try ids(query)
    }

    private func ids(_ query: StacQuery) throws -> String {
        let items = try Self.items.filter { try query.matches($0) }
        return query.resultOptions.order(of: items).compactMap { items[$0]["id"]?.text }.joined()
    }

    /// Returns the ids of the items that a CQL2 text filter matches.
    private func found(where text: String) throws -> String {
        try found(String(decoding: try JSONEncoder().encode(["filter": text]), as: UTF8.self))
    }

    private func refusal(_ body: String) -> String {
        do { return "found \(try found(body))" } catch { return (error as? Problem)?.detail ?? "\(error)" }
    }

    @Test func theOlderQueryHolds() throws {
        try expectEqual(found(#"{"query": {"eo:cloud_cover": {"lt": 5}}}"#), "a")
        try expectEqual(found(#"{"query": {"eo:cloud_cover": {"gte": 3, "lte": 5}}}"#), "ac")
        // pystac-client makes a text of the number in "eo:cloud_cover<5".
        try expectEqual(found(#"{"query": {"eo:cloud_cover": {"lt": "5"}}}"#), "a")
        try expectEqual(found(#"{"query": {"datetime": {"gt": "2024-07-10T12:00:00+02:00"}}}"#), "bc")
        try expectEqual(found(#"{"query": {"id": {"in": ["a", "d"]}}}"#), "ad")
        try expectEqual(found(#"{"query": {"platform": {"contains": "2%"}}}"#), "abcd")
        try expectEqual(found(#"{"query": {"platform": {"startsWith": "%"}}}"#), "")
        #expect(refusal(#"{"query": {"eo:cloud_cover": {"below": 5}}}"#).contains("unknown operator below"))
        #expect(refusal(#"{"query": {"eo:cloud_cover": 5}}"#).contains("`query.eo:cloud_cover`"))
    }

    @Test func cql2HoldsInBothForms() throws {
        let clouds = #"{"op": "<=", "args": [{"property": "eo:cloud_cover"}, 5]}"#
        try expectEqual(found(#"{"filter-lang": "cql2-json", "filter": \#(clouds)}"#), "ac")
        try expectEqual(found(#"{"filter": {"op": "not", "args": [\#(clouds)]}}"#), "b")
        for (text, ids) in [
            ("eo:cloud_cover <= 5 AND datetime >= TIMESTAMP('2024-07-15T00:00:00Z')", "c"),
            ("properties.eo:cloud_cover > 5 OR id = 'a'", "ab"),
            ("\"eo:cloud_cover\" BETWEEN 4 AND 50", "bc"),
            ("eo:cloud_cover IS NULL", "d"), ("NOT (id IN ('a', 'b'))", "cd"), ("id <> 'a'", "bcd"),
            ("CASEI(platform) LIKE CASEI('s2\\%_')", "abcd"), ("platform LIKE '%B'", ""),
            ("S_INTERSECTS(geometry, POINT(16.5 46.5))", "b"),
            ("s_intersects(geometry, POLYGON((15.2 46.2, 15.4 46.2, 15.4 46.4, 15.2 46.2)))", "acd"),
            ("T_INTERSECTS(datetime, INTERVAL('2024-07-12T00:00:00Z', '2024-07-16T00:00:00Z'))", "bd"),
            ("S_INTERSECTS(BBOX(16.1, 46.1, 16.2, 46.2), geometry)", "b"),
            ("id != 'a' AND NOT NOT id == 'b'", "b"), ("datetime = DATE('2024-07-15')", "b"),
            ("t_after(datetime, DATE('2024-07-16'))", "c"),
            ("T_DURING(datetime, INTERVAL('..', '2024-07-16T00:00:00Z'))", "ab"),
        ] {
            try expectEqual(found(where: text), ids, "\(text)")
        }
    }

    @Test func whatCannotBeReadIsNamed() {
        for (text, reason) in [
            ("eo:cloud_cover <", "character 17: expected a"), ("clouds ~ 5", "character 8"),
            ("S_TOUCHES(geometry, POINT(1 2))", "unknown operator s_touches"),
            ("id = 'a", "the closing '"),
            ("id = 'a' id = 'b'", "character 10"),
            (String(repeating: "(", count: 99) + "id = 'a'", "nested more than 64"),
        ] {
            #expect(throws: Problem.self, "\(text)") { try found(where: text) }
            #expect(refusal(#"{"filter": "\#(text)"}"#).contains(reason), "\(text)")
        }
        #expect(refusal(#"{"cloudiness": 5}"#).hasPrefix("unknown parameter `cloudiness`; use one of bbox,"))
        #expect(
            refusal(#"{"filter-lang": "cql-json", "filter": "id = 'a'"}"#).contains("`filter-lang` cql-json"))
        expectEqual(refusal(#"{"ids": 5}"#), "`ids` must be a list of strings")
        #expect(refusal(#"{"intersects": {"type": "Polygon"}}"#).contains("is not GeoJSON"))
        #expect(
            refusal(#"{"intersects": {"type": "Point", "coordinates": [46, 150]}}"#).contains(
                "longitude first"))
    }

    @Test func queryStringsMatchJSONSearches() throws {
        func found(_ query: String) throws -> String {
            try ids(StacQuery(query: query))
        }
        try expectEqual(found("filter=eo:cloud_cover+%3C+5&filter-lang=cql2-text"), "a")
        // A percent-encoded plus sign is not a space.
        try expectEqual(found("filter=%27a%2Bb%27+%3D+%27a+b%27"), "")
        try expectEqual(found("query=%7B%22eo:cloud_cover%22:%7B%22lt%22:5%7D%7D"), "a")
        try expectEqual(found("ids=a&ids=b,c&sortby=-properties.datetime"), "cba")
        try expectEqual(found("sortby=%2Beo:cloud_cover"), "acbd")
        try expectEqual(found("bbox=15.9,46.1,15.95,46.2"), "acd")
        #expect(throws: Problem.self) { try found("cloudiness=5") }
    }

    @Test func fieldsAreLeftOut() throws {
        func cut(_ body: String) throws -> JSONValue {
            try StacQuery(parsing: body.utf8).resultOptions.selectingFields(Self.items[0])
        }
        let short = try cut(
            #"{"fields": {"include": ["properties.eo:cloud_cover"], "exclude": ["geometry"]}}"#)
        expectTrue(short["geometry"] == nil && short["id"]?.text == "a")
        expectEqual(short["properties"]?.fields?.keys.sorted(), ["datetime", "eo:cloud_cover"])
        try expectEqual(cut("{}"), Self.items[0])
    }

    @Test func shapesMeetWhereTheyShareAPlace() throws {
        func shape(_ kind: String, _ coordinates: String) throws -> GeoShape {
            let text = #"{"type": "\#(kind)", "coordinates": \#(coordinates)}"#
            return try GeoShape(try JSONValue(parsing: text.utf8))
        }
        let ring = "[[0,0],[9,0],[9,9],[0,9],[0,0]]"
        let frame = try shape("Polygon", "[\(ring),[[1,1],[8,1],[8,8],[1,8],[1,1]]]")
        expectTrue(
            try frame.intersects(shape("Point", "[0.5,5]")) && !frame.intersects(shape("Point", "[5,5]")))
        #expect(try !frame.intersects(shape("Polygon", "[[[3,3],[4,3],[4,4],[3,3]]]")), "in the hole")
        #expect(try frame.intersects(shape("LineString", "[[5,5],[5,20]]")))
        #expect(
            try frame.intersects(shape("MultiPolygon", "[[[[-1,-1],[20,-1],[20,20],[-1,20]]]]")), "around it")
        #expect(
            try !frame.intersects(shape("Polygon", "[[[9.1,0],[30,0],[30,30],[9.1,30],[9.1,0]]]")),
            "beside it")
        let pacific = GeoShape(west: 179, south: -1, east: -179, north: 1)
        expectTrue(
            try pacific.intersects(shape("Point", "[-179.5,0]"))
                && pacific.intersects(shape("Point", "[179.5,0]")))
        #expect(try !pacific.intersects(shape("Point", "[0,0]")))
    }
}
