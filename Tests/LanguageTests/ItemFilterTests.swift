import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Tests parsing of CQL2 text filters and their evaluation on the properties of a STAC item.
struct ItemFilterTests {
    private let item: [String: ItemFilter.Value] = [
        "platform": .text("terra"), "eo:cloud_cover": .number(12.5), "name": .text("d'Or_1"),
        "row": .text("027"),
        "datetime": .text("2024-07-03T10:00:00.000Z"), "bands": .list([.text("VV"), .text("VH")]),
        "note": .truth(true), "geometry": .text(#"{"type": "Point", "coordinates": [15, 47]}"#),
    ]

    @Test(
        arguments: [
            ("platform = 'terra'", true), ("platform<>'terra'", false),
            ("\"properties.platform\" = 'Terra'", false),
            ("CASEI(platform) = casei('Terra')", true), ("platform NOT LIKE 't_r%'", false),
            ("name = 'd''Or_1'", true),
            ("name LIKE '%\\_1'", true), ("platform LIKE '%r'", false),
            ("eo:cloud_cover NOT BETWEEN -1 AND 1.25e1", false),
            ("20 > eo:cloud_cover and note = TRUE", true), ("row IN (26, 27)", true), ("bands = 'VH'", true),
            ("bands NOT IN ('VH')", false),
            ("datetime = TIMESTAMP('2024-07-03T12:00:00+02:00')", true), ("datetime <= '2024-07-03'", true),
            ("DATE('2024-07-03') < datetime", false),
            ("row = 1 AND row = 2 OR row = 27", true), ("row = 1 AND (row = 2 OR row = 27)", false),
            ("gone IS NULL", true), ("NOT gone = 1", nil), ("gone = 1 OR row = 27", true),
            ("platform > 3", nil), ("row NOT = 27", false), ("row=27AND row BETWEEN-1 AND+30", true),
            ("name = 'd\\'Or_1'", true), ("name = 'C:\\'", false), ("NOT NOT not-cloudy IS NULL", true),
            ("S_INTERSECTS(geometry, BBOX(14, 46, 16, 48))", true),
            ("S_DISJOINT(geometry, MULTIPOINT((1 2), (15 47)))", false),
            ("T_INTERSECTS(datetime, INTERVAL('2024-07-01', '..'))", true),
            ("T_BEFORE(gone, DATE('2024-07-01'))", nil),
            (#"{"op": "=", "args": [{"property": "bands"}, ["VV", "VH"]]}"#, true),
            (#"{"op": "=", "args": [{"property": "bands"}, ["VV"]]}"#, false),
        ] as [(String, Bool?)])
    func conditionsHoldAsInSQL(text: String, holds: Bool?) throws {
        try expectEqual(ItemFilter(text).holds(for: item), holds)
    }

    @Test(arguments: [
        ("", "character 1: expected a property"), ("a = 'b", "the closing '"), ("a = 1 b = 2", "character 7"),
        ("a = null", "IS NULL"), ("datetime > 2024-07-01", "single quotes"),
        ("S_INTERSECTS(geometry, x)", "POINT(15 47)"), ("{", "not valid JSON"),
        ("upper(a) = 1", "unknown function"),
        (String(repeating: "(", count: 9000), "nested"), ("a > DATE('July')", "DATE('2024"),
    ])
    func aMistakeIsPointedAt(text: String, words: String) {
        let error = #expect(throws: RequestError.self) { try ItemFilter(text) }
        expectEqual(error?.description.contains(words), true)
    }
}
