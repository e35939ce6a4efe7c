import Foundation
import TestSupport
import Testing

@testable import Entries
@testable import Features

/// Tests importing map entries from KML as Google Earth, My Maps and phones save it.
struct KmlTests {
    @Test func foldersNamespacesAndDescriptions() throws {
        let read = try Samples.read(
            """
            <?xml version="1.0" encoding="UTF-8"?>
            <!DOCTYPE kml [<!ENTITY x "xxxxxxxxxx"><!ENTITY y SYSTEM "file:///etc/hostname">]>
            <k:kml xmlns:k="http://earth.google.com/kml/2.1"><k:Document><k:name>Trees</k:name>
            <k:Style id="a"><k:IconStyle/></k:Style>
            <k:Folder><k:Folder><k:Placemark id="p1"><!-- <k:name>no</k:name> -->
              <k:name><![CDATA[Oak & Co]]> &#x2013; &uuml; &x;&y; R&D</k:name>
              <k:description><![CDATA[<style>b {}</style><b>Tall</b><br/>and&nbsp;old<table><tr>
                <td>height</td>
                <td>12</td></tr></table><img src="http://example.org/x.png">]]></k:description>
              <k:TimeStamp><k:when>2024-07-01</k:when></k:TimeStamp>
              <k:ExtendedData><k:Data name="species"><k:value>Quercus</k:value></k:Data>
                <k:SchemaData schemaUrl="#s"><k:SimpleData name="girth">3.1</k:SimpleData></k:SchemaData>
              </k:ExtendedData>
              <k:Point><k:coordinates>
                15.4395, 47.0707, 350
              </k:coordinates></k:Point></k:Placemark></k:Folder></k:Folder>
            <k:GroundOverlay/></k:Document></k:kml>
            """)
        let entry = try unwrap(read.entries.first)
        expectEqual(entry.name, "Oak & Co – ü &x;&y; R&D")
        expectEqual(entry.note, "Tall\nand old\nheight 12\nspecies: Quercus\ngirth: 3.1")
        expectTrue(entry.shape == .point(Entry.Position(15.4395, 47.0707)) && entry.date == "2024-07-01")
        expectEqual(
            read.warnings, ["Images on the map (GroundOverlay) were left out; upload them as overlays."])
    }

    @Test func tracksAreasAndSeveralGeometries() throws {
        let ring = "<LinearRing><coordinates>1,1 2,1 2,2 1,1</coordinates></LinearRing>"
        let entries = try Samples.read(
            """
            <kml xmlns:gx="http://www.google.com/kml/ext/2.2"><Placemark><name>Walk</name><gx:Track>
            <when>2024-07-01T09:30:00Z</when><when>2024-07-01T09:31:00Z</when>
            <gx:coord>15 47 350</gx:coord><gx:coord>15.1 47.1 351</gx:coord></gx:Track></Placemark>
            <Placemark><MultiGeometry><Polygon><outerBoundaryIs>\(ring)</outerBoundaryIs>
            <innerBoundaryIs>\(ring)</innerBoundaryIs></Polygon>
            <Point><coordinates>1,1</coordinates></Point></MultiGeometry></Placemark></kml>
            """
        ).entries
        expectEqual(entries[0].shape, .line([Entry.Position(15, 47), Entry.Position(15.1, 47.1)]))
        expectEqual(entries[0].date, "2024-07-01T09:30:00Z")
        let corners = [
            Entry.Position(1, 1), Entry.Position(2, 1), Entry.Position(2, 2), Entry.Position(1, 1),
        ]
        expectEqual(entries[1].shape, .several([.area([corners, corners]), .point(corners[0])]))
    }

    @Test func whatIsWrongIsNamed() {
        expectEqual(
            Samples.failure("<kml>\n<Placemark>\n<name>x</nme>"),
            "cannot read “places”: line 3: </name> is missing")
        #expect(Samples.failure("<kml>\n<Document>\n").contains("line 3: the file ends within <Document>"))
        #expect(
            Samples.failure("<kml><Placemark><Point/></Placemark></kml>").contains(
                "placemark 1: the point has no coordinates"))
        #expect(Samples.failure("<kml><Document/></kml>").contains("it has no placemarks"))
        #expect(Samples.failure("<html></html>").contains("it is a web page"))
        #expect(Samples.failure("<osm></osm>").contains("<osm> is not KML or GPX"))
        #expect(
            Samples.failure("<?xml version='1.0' encoding='koi8-r'?><kml/>").contains(
                "in koi8-r; save it in UTF-8"))
    }

    @Test func packedFiles() throws {
        let packed = Array(try unwrap(Data(base64Encoded: Self.archive)))
        let entries = try EntryFile.read(packed, name: "trees.kmz").entries
        expectTrue(entries.count == 12 && entries[0].name == "Buche 0" && entries[11].name == "Ahorn 11")
        expectEqual(entries[0].shape, .point(Entry.Position(15.5692, 47.8023)))
        for count in [packed.count - 30, 200, 30] {
            #expect(throws: EntryError.self) { try EntryFile.read(Array(packed[..<count]), name: "x") }
        }
        #expect(throws: EntryError("it unpacks to more than 0 MiB; split the file")) {
            try ZipInflater.unpack([0x4B, 0x4C, 0x4A, 0x4E, 0x49, 0x84, 0x62, 0x00], limit: 3)
        }
    }

    /// `images/x.png` and `doc.kml` with twelve placemarks, as Python's zipfile packs them.
    static let archive =
        "UEsDBBQAAAAIAEqGl12DFtyMAwAAAAEAAAAMAAAAaW1hZ2VzL3gucG5nqwAAUEsDBBQAAAAIAEqGl11Wl4Ui/AAAAN"
        + "EEAAAHAAAAZG9jLmttbKWUzYrDIBSFXyUPMFS9V68RROjQ7rroZh4gpEJDo0Lavv+gKUyZRRycpfjzce45R3sLs7OH"
        + "ND6Djw9nz/Mw+jAsN2fjELz7fI5X33HLysqe05RPjSktlykOD393Qu0UGfiQetdzQMveNy173WBvD/9mHKfMENsMUE"
        + "pkhjRKNjD217TEDrYZUkPRgdpQA2OdFW4zuEGTGRx6bNYhKzoQ+szQ9A8/1DaDjCoMIMLmWVElV0YUPwQHaGCcpnjx"
        + "na74gZxWP5pydbxnHX2FwV/96EWLjq85+M5U6iGoyJAAor2CtZ6DpjVXqJuzKypFVwpKQVCqv0DYz9/F8l/2DVBLAQ"
        + "IUAxQAAAAIAEqGl12DFtyMAwAAAAEAAAAMAAAAAAAAAAAAAACAAQAAAABpbWFnZXMveC5wbmdQSwECFAMUAAAACABK"
        + "hpddVpeFIvwAAADRBAAABwAAAAAAAAAAAAAAgAEtAAAAZG9jLmttbFBLBQYAAAAAAgACAG8AAABOAQAAAAA="
}

struct GpxTests {
    @Test func waypointsRoutesAndTracks() throws {
        let read = try Samples.read(
            """
            <?xml version="1.0" encoding="ISO-8859-1"?><gpx version="1.0"
            xmlns="http://www.topografix.com/GPX/1/0">
            <metadata><name>no</name></metadata>
            <wpt lat='47.0707' lon='15.4395'><ele>350</ele><time>2024-07-01T09:30:00Z</time><name>Oak</name>
            <cmt>tall</cmt><desc>tall</desc><sym>Flag</sym>
            <link href="https://example.org/oak"><text>x</text></link></wpt>
            <rte><name>There</name><rtept lat="1" lon="179.5"/><rtept lat="2" lon="-179.5"/></rte>
            <trk><name>Back</name><trkseg><trkpt lat="1" lon="2">
            <time>2024-07-02T10:00:00+02:00</time></trkpt>
            <trkpt lat="3" lon="4"/></trkseg><trkseg/><trkseg><trkpt lat="5" lon="6"/></trkseg></trk>
            <trk><name>empty</name></trk></gpx>
            """)
        let (oak, there, back) = (read.entries[0], read.entries[1], read.entries[2])
        expectTrue(oak.name == "Oak" && oak.note == "tall\nlink: https://example.org/oak")
        expectTrue(
            oak.date == "2024-07-01T09:30:00Z" && oak.shape == .point(Entry.Position(15.4395, 47.0707)))
        expectEqual(there.shape, .line([Entry.Position(179.5, 1), Entry.Position(180.5, 2)]))
        let line = Entry.Shape.line([Entry.Position(2, 1), Entry.Position(4, 3)])
        expectTrue(
            back.shape == .several([line, .point(Entry.Position(6, 5))])
                && back.date == "2024-07-02T08:00:00Z")
        expectEqual(
            read.warnings,
            [
                "Left out: track 2: a geometry is empty.",
                "Elevations and times of track points were left out.",
            ])
    }

    @Test func whatIsWrongIsNamed() {
        #expect(
            Samples.failure("<gpx><wpt lat='47'/></gpx>").contains(
                "waypoint 1: a <wpt> has no readable lat and lon"))
        #expect(Samples.failure("<gpx></gpx>").contains("it has no waypoints, routes or tracks"))
    }
}
