import TestSupport
import Testing

@testable import Entries

/// Tests importing tables of survey plots, as field sheets, GPS loggers and Excel write them.
struct PlotTableTests {
    private func place(_ header: String, _ row: String) throws -> Entry.Shape {
        try Samples.read("Site,\(header)\nP1,\(row)\n").entries[0].shape
    }

    @Test(arguments: [
        ("Latitude (decimal degrees),Longitude (decimal degrees)", "-33.5,-70.25"),
        ("location-lat,location-long", "-33.5,-70.25"), ("Lat (N),Long (E)", "-33.5,-70.25"),
        ("Lat [°N/S],Lon [°E/W]", "-33.5,-70.25"), ("Plot Latitude,Plot Longitude", "-33.5,-70.25"),
        ("Latitude (°S),Longitude (°W)", "33.5,70.25"), ("Lat,N/S,Lon,E/W", "33.5,S,70.25,W"),
        ("GPSLatitudeRef,GPSLongitudeRef,GPSLatitude,GPSLongitude", "South,West,33.5,-70.25"),
        ("lat,,lon,", "33.5,s,70.25,w"), ("lat,lon,Hemisphere", "33.5,70.25,SW"),
        ("lat_deg,lat_min,lat_dir,lon_deg,lon_min,lon_dir", "33,30,S,70,15,W"),
        ("lat,lon,aspect", "-33.5,-70.25,N"), ("latitude_error,lat_wgs84,lon_wgs84", "4,-33.5,-70.25"),
    ])
    func southAndWestGiveNegativeCoordinates(header: String, row: String) throws {
        try expectEqual(place(header, row), .point(Entry.Position(-70.25, -33.5)))
    }

    @Test func whatIsAmbiguousIsNamed() throws {
        #expect(Samples.failure("Lat (S),Lon (W)\n-33.5,70\n").contains("negative in the column “Lat (S)”"))
        #expect(
            Samples.failure("lat,NS,lon\n-33.5,N,70\n").contains("contradicts the hemisphere column"))
        #expect(Samples.failure("lat,lon,E/W\n33.5,70,O\n").contains("“O” means east in German"))
        #expect(
            Samples.failure("start_lat,start_lon,end_lat,end_lon\n1,2,3,4\n").contains(
                "several columns have latitudes (start_lat, end_lat)"))
        let slope = try Samples.read("lat,lon,aspect\n33.5,70,W\n")
        expectEqual(slope.entries[0].shape, .point(Entry.Position(70, 33.5)))
        expectEqual(slope.warnings.first?.contains("“aspect” was not read as the hemisphere"), true)
    }

    @Test func plotCodesBecomeNames() throws {
        func names(_ table: String) throws -> [String] { try Samples.read(table).entries.map(\.name) }
        try expectEqual(names("plot,lat,lon\nA1,46,15\nA1,46,15\nA2,47,15\n"), ["A1", "A1", "A2"])
        try expectEqual(names("cover,Plot No,lat,lon\n12,1,46,15\n40,2,47,15\n"), ["1", "2"])
        try expectEqual(names("height,ref,lat,lon\n12m,B7,46,15\n40m,B8,47,15\n"), ["B7", "B8"])
    }

    /// A hidden sheet and one of notes come first; cells lack their places, or are left out.
    private func workbook(_ properties: String, day: Int, tag: (value: Double, format: String) = (7, "000"))
        -> [UInt8]
    {
        func sheet(_ rows: String) -> String {
            "<x:worksheet><x:sheetData>\(rows)</x:sheetData></x:worksheet>"
        }
        func row(_ texts: String...) -> String {
            "<row>" + texts.map { "<c t='inlineStr'><is><t>\($0)</t></is></c>" }.joined() + "</row>"
        }
        let links = (1...3).map { "<Relationship Id='r\($0)' Target='/xl/s\($0).xml'/>" }.joined()
        let files = [
            "xl/workbook.xml": "<workbook><workbookPr \(properties)/><sheets>"
                + "<sheet name='Old' state='hidden' r:id='r1'/><sheet name='Notes' r:id='r2'/>"
                + "<sheet name='Plots' r:id='r3'/></sheets></workbook>",
            "xl/_rels/workbook.xml.rels": "<Relationships>\(links)</Relationships>",
            "xl/sharedStrings.xml":
                "<sst><si><r><t>Čret, </t></r><r><t>\"b\"</t></r><rPh><t>x</t></rPh></si></sst>",
            "xl/styles.xml": "<styleSheet><numFmts><numFmt numFmtId='164' formatCode='dd\\.mm\\.yyyy'/>"
                + "<numFmt numFmtId='165' formatCode='0.0&quot; deg&quot;'/><numFmt numFmtId='166' "
                + "formatCode='\(tag.format)'/></numFmts><cellXfs><xf/><xf numFmtId='164'/>"
                + "<xf numFmtId='165'/><xf numFmtId='166'/></cellXfs></styleSheet>",
            "xl/s1.xml": sheet(row("lat", "lon") + row("1", "2")), "xl/s2.xml": sheet(row("Read me")),
            "xl/s3.xml": sheet(
                row("name", "gap", "lat", "lon", "date", "tag")
                    + "<row r='4'><c r='A4' t='s' s='1'><v>0</v></c>"
                    + "<c r='C4' s='2'><v>46.100000000000001</v></c>"
                    + "<c><f>5*3</f><v>15</v></c><c s='1'><v>\(day)</v></c>"
                    + "<c s='3'><v>\(tag.value)</v></c></row>"
                    + "<row r='9'><c r='A9' t='s'><v>0</v></c></row>"),
        ]
        return VectorFileSetTests.archive(files.map { ($0, Array($1.utf8)) })
    }

    @Test(arguments: [
        (0.59375, "hh:mm", "14:15:00"), (1.5, "[h]:mm", "36:00:00"), (0.03125, "mm:ss.0", "00:45:00"),
        (1234.5, "#,##0.00_D_M", "1234.5"), (2.5, "0.0 d", "2.5"), (2.5, "General", "2.5"),
    ])
    func onlyFormatsOfTimeMakeATime(value: Double, format: String, shown: String) throws {
        let read = try EntryFile.read(workbook("", day: 45474, tag: (value, format)), name: "plots.xlsx")
        expectEqual(read.entries.first?.note, "tag: " + shown)
    }

    @Test(arguments: [("", 45474), ("date1904='1'", 44012), ("date1904='true'", 44012)])
    func aWorkbookIsReadAsExcelShowsIt(properties: String, day: Int) throws {
        let read = try EntryFile.read(workbook(properties, day: day), name: "plots.xlsx")
        let entry = try unwrap(read.entries.first)
        expectTrue(entry.name == "Čret, \"b\"" && entry.date == "2024-07-01" && entry.note == "tag: 007")
        expectEqual(entry.shape, .point(Entry.Position(15, 46.1)))
        expectEqual(read.warnings, ["Left out: line 9 has no coordinates."])
    }
}
