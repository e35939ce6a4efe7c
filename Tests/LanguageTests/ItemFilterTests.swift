import Testing

@testable import Mosaic

@Suite struct ItemFilterTests {
    private let item: [String: ItemFilter.Value] = [
        "platform": .text("terra"), "eo:cloud_cover": .number(12.5), "name": .text("d'Or_1"),
        "row": .text("027"),
        "datetime": .text("2024-07-03T10:00:00.000Z"), "bands": .list([.text("VV"), .text("VH")]),
        "note": .truth(true),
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
            ("platform > 3", nil),
        ] as [(String, Bool?)])
    func conditionsHoldAsInSQL(text: String, holds: Bool?) throws {
        #expect(try ItemFilter(text).holds(for: item) == holds)
    }

    @Test(arguments: [
        ("", "character 1: expected a property"), ("a = 'b", "the closing '"), ("a = 1 b = 2", "character 7"),
        ("a = null", "IS NULL"), ("datetime > 2024-07-01", "single quotes"),
        ("S_INTERSECTS(geometry, x)", "`bbox`"),
        (String(repeating: "(", count: 9000), "nested"), ("a > DATE('July')", "DATE('2024"),
    ])
    func aMistakeIsPointedAt(text: String, words: String) {
        let error = #expect(throws: RequestError.self) { try ItemFilter(text) }
        #expect(error?.description.contains(words) == true)
    }
}
