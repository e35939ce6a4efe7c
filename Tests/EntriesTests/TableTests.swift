import Foundation
import TestSupport
import Testing

@testable import Entries
@testable import Features

/// Tests importing map entries from CSV as spreadsheets, GPS programs and databases save it.
struct TableTests {
    private static let graz = Entry.Shape.point(Entry.Position(15.4395, 47.0707))

    /// Every input describes the same named point.
    @Test(arguments: [
        "name,lat,lon\nOak,47.0707,15.4395\n", "name;Latitude;Longitude\r\nOak;47,0707;15,4395\r\n",
        "Name\tY\tX\rOak\t47.0707\t15.4395", "sep=;\nname;lat;lng\nOak;47.0707;15.4395",
        "Trees of Graz,,\n,,\nname,lat,lon\nOak,47.0707,15.4395\n,,\n",
        "# made by hand\nname, lat, lon\nOak, 47.0707, 15.4395",
        "\"name\",\"lat\",\"lon\",\"\"\n\"Oak\",\"47.0707\",\"15.4395\",\"\"\n",
        "lon,name,decimalLatitude\n15.4395,Oak,47.0707",
        "GPS Latitude (°),GPS Longitude (°),Title\n47.0707° N,15.4395° E,Oak",
        "name,coordinates\nOak,\"47.0707, 15.4395\"", "name;Koordinaten\nOak;N 47,0707° E 15,4395°",
        "name,lonlat\nOak,\"15.4395,47.0707\"", "name,location\nOak,POINT (15.4395 47.0707)",
        "name,WKT,lat\nOak,SRID=4326;POINT Z (15.4395 47.0707 350),1",
        "name|geom\nOak|{\"type\":\"Point\",\"coordinates\":[15.4395,47.0707]}",
    ])
    func onePlaceInManyForms(_ text: String) throws {
        let read = try Samples.read(text)
        expectTrue(read.entries.map(\.shape) == [Self.graz] && read.entries.map(\.name) == ["Oak"])
        expectEqual(read.warnings, [])
    }

    @Test(arguments: [
        "47°04'14.52\"N", "47° 4′ 14.52″ N", "N 47 04 14.52", "47°04.242'", "47:04:14.52", "47,0707",
        "47.0707 Nord",
        "+47.0707",
    ])
    func latitudes(_ text: String) throws {
        let angle = try unwrap(try AngleText.read(text, count: 1)?.first)
        expectTrue(abs(angle.degrees - 47.0707) < 1e-9 && angle.axis != .longitude)
    }

    @Test(arguments: [
        "47°04'14.52\"S 15°26'22.2\"W", "S47.0707 W15.4395", "-47.0707,-15.4395", "-47,0707 -15,4395",
        "47.0707° S, 15.4395° W", "−47°04'14.52\" −15°26'22.2\"",
    ])
    func pairs(_ text: String) throws {
        let pair = try unwrap(try AngleText.read(text, count: 2))
        expectTrue(abs(pair[0].degrees + 47.0707) < 1e-9 && abs(pair[1].degrees + 15.4395) < 1e-9)
    }

    @Test(arguments: [
        "", "n/a", "about 47", "47 61 0", "1.234.567", "47.07 15.43", "47-04", "NaN", "0x1F", "N N 4",
        "(15.4)",
    ])
    func whatIsNoLatitude(_ text: String) throws {
        try expectEqual(AngleText.read(text, count: 1)?.first, nil)
    }

    @Test func encodings() throws {
        let text = "name,lat,lon\nFöhre – 5 €,47.0707,15.4395\n"
        for encoding in [String.Encoding.utf8, .utf16, .utf16LittleEndian, .utf16BigEndian] {
            let bytes = Array(try unwrap(text.data(using: encoding)))
            try expectEqual(EntryFile.read(bytes, name: "x").entries.map(\.name), ["Föhre – 5 €"])
        }
        let western = text.unicodeScalars.map { scalar -> UInt8 in
            switch scalar {
            case "–": 0x96
            case "€": 0x80
            default: UInt8(scalar.value)
            }
        }
        let read = try EntryFile.read(western, name: "x")
        expectEqual(read.entries.map(\.name), ["Föhre – 5 €"])
        expectEqual(read.warnings.first?.contains("Windows-1252"), true)
    }

    @Test func otherColumnsStayInTheNote() throws {
        let entry = try Samples.read(
            "id,Common name,lat,lon,Comment,height,date,time\n"
                + "17,Oak,47,15,\"tall\nand old\",12,1.7.2024,9:30\n"
        ).entries[0]
        expectTrue(entry.name == "Oak" && entry.note == "tall\nand old\nid: 17\nheight: 12")
        expectEqual(entry.date, "2024-07-01T09:30:00Z")
    }

    @Test func badRowsAreNamedAndTheRestIsRead() throws {
        let read = try Samples.read("lat,lon\ndeg,deg\n47,15\n,\n,15\n47,O 15\n47,0,15,0\n99,15\n1,1\n")
        expectEqual(read.entries.count, 2)
        expectEqual(
            read.warnings,
            [
                "Left out: line 2: lon “deg” is not a coordinate such as 47.0707; line 5: lat is empty; "
                    + "line 6: “O” means east in German and west in French; write E or W; "
                    + "line 7 has 4 values for 2 columns; with decimal commas, "
                    + "separate columns by semicolons; "
                    + "line 8: latitude 99 is outside -90…90; are latitude and longitude swapped?"
            ])
    }

    @Test func filesThatAreNoTablesWithPlaces() {
        #expect(
            Samples.failure("a,b\n1,2\n").contains(
                "no column has coordinates (a, b); name two columns latitude"))
        #expect(Samples.failure("lat,lon\n").contains("it has a header but no rows"))
        expectEqual(
            Samples.failure("lat,lon,n\n1,2,\"x\n3,4,y\n"),
            "cannot read “places”: line 2: a quotation mark is not closed")
        #expect(
            Samples.failure("x,y\n4500000,5300000\n").contains("line 2: latitude 5300000 is outside -90…90"))
    }

    @Test func wellKnownText() throws {
        let texts = [
            "LINESTRING(1 2,3 4)", "MULTIPOINT((1 2),(3 4))", "MULTIPOINT(1 2, 3 4)",
            "GEOMETRYCOLLECTION (POINT (1 2), LINESTRINGZ (1 2 0, 3 4 0))",
        ]
        let points = [Entry.Position(1, 2), Entry.Position(3, 4)]
        let shapes: [Entry.Shape] = [
            .line(points), .several(points.map(Entry.Shape.point)), .several(points.map(Entry.Shape.point)),
            .several([.point(points[0]), .line(points)]),
        ]
        try expectEqual(texts.map(WellKnownText.read), shapes)
        for text in [
            "POINT EMPTY", "POINT (1)", "POINT (1 2", "CIRCLE (1 2)", "POINT (1 2) x",
            "SRID=31256;POINT (1 2)",
        ] {
            #expect(throws: EntryError.self) { try WellKnownText.read(text) }
        }
    }
}

struct DateTextTests {
    @Test(arguments: [
        ("2024-07-01", "2024-07-01"), ("1.7.2024", "2024-07-01"), ("01.07.24", "2024-07-01"),
        ("20240701", "2024-07-01"), ("2024/07/01", "2024-07-01"), ("1 Jul 2024", "2024-07-01"),
        ("July 1st, 2024", "2024-07-01"), ("1. März 2024", "2024-03-01"), ("7/13/2024", "2024-07-13"),
        ("13/7/2024", "2024-07-13"), ("5/5/24", "2024-05-05"), ("29.2.2024", "2024-02-29"),
        ("2024-07-01T09:30:00.25Z", "2024-07-01T09:30:00Z"), ("2024-07-01 09:30", "2024-07-01T09:30:00Z"),
        ("2024-07-01 01:30:00+02", "2024-06-30T23:30:00Z"),
        ("2024-07-01T09:30:00-0530", "2024-07-01T15:00:00Z"),
        ("7/13/2024 9:30:05 PM", "2024-07-13T21:30:05Z"), ("1719826200", "2024-07-01T09:30:00Z"),
        ("1719826200000", "2024-07-01T09:30:00Z"), ("1923-05-01", "1923-05-01"),
    ])
    func dates(_ text: String, _ value: String) { expectEqual(DateText(text)?.value(), value) }

    @Test(arguments: [
        "", "2024", "2024-07", "30.2.2023", "45474", "2024-13-01", "soon", "1.7.2024 25:00", "2024-07-01 x",
    ])
    func whatIsNoDate(_ text: String) { expectEqual(DateText(text)?.value(), nil) }

    @Test func theFileDecidesWhetherTheDayComesFirst() throws {
        let table = "lat,lon,date\n1,1,03/04/2024\n1,2,"
        let dayFirst = try Samples.read(table + "13/04/2024\n")
        expectTrue(dayFirst.entries.map(\.date) == ["2024-04-03", "2024-04-13"] && dayFirst.warnings == [])
        try expectEqual(
            Samples.read(table + "04/13/2024\n").entries.map(\.date), ["2024-03-04", "2024-04-13"])
        let unknown = try Samples.read(table + "\n")
        expectTrue(unknown.entries[0].date == nil && unknown.entries[0].note == "date: 03/04/2024")
        expectEqual(unknown.warnings.first?.contains("the day or the month"), true)
    }
}
