import Foundation
import TestSupport
import Testing

@testable import Entries

/// Tests importing map entries from GeoJSON.
struct GeoJSONTests {
    private let point = #"{"type":"Point","coordinates":[15.4,47.1,350]}"#
    private let place = Entry.Shape.point(Entry.Position(15.4, 47.1))

    @Test func collectionsFeaturesAndBareGeometries() throws {
        let feature =
            #"{"type":"Feature","id":"A-7","properties":{"title":"Oak","height":12},"geometry":\#(point)}"#
        let files = [
            #"{"type":"FeatureCollection","features":[\#(feature)]}"#, feature, "[\(feature)]",
            "\(feature)\n\(feature)\n", "\u{1E}\(feature)\n",
        ]
        for file in files {
            let entry = try unwrap(try Samples.read(file).entries.last)
            expectTrue(entry.name == "Oak" && entry.note == "id: A-7\nheight: 12" && entry.shape == place)
        }
        try expectEqual(Samples.read(point).entries.map(\.shape), [place])
        let pair = #"{"type":"MultiPoint","coordinates":[[1,2]]}"#
        let several =
            #"{"type":"GeometryCollection","geometries":[\#(point),\#(pair)]}"#
        try expectEqual(
            Samples.read(several).entries[0].shape, .several([place, .point(Entry.Position(1, 2))]))
    }

    @Test func propertiesBecomeNameNoteAndDate() throws {
        let read = try Samples.read(
            #"""
            {"type":"Feature","geometry":\#(point),"properties":{"Name":" Felsen\r\n",
            "Beschreibung":"steil\r\nund nass",
            "marker-color":"#f00","observed_on":"2024-07-01T11:30:00+02:00","user":"Änne",
            "empty":null,"ok":true}}
            """#)
        let entry = read.entries[0]
        expectTrue(entry.name == "Felsen" && entry.note == "steil\nund nass\nok: true")
        expectTrue(entry.date == "2024-07-01T09:30:00Z" && entry.creator == "Änne" && read.warnings == [])
    }

    @Test func otherReferenceSystems() throws {
        func file(_ code: String) -> String {
            #"""
            {"type":"FeatureCollection","crs":{"type":"name",
            "properties":{"name":"urn:ogc:def:crs:EPSG::\#(code)"}},
            "features":[{"type":"Feature","properties":{},
            "geometry":{"type":"Point","coordinates":[1718717.28,5953621.76]}}]}
            """#
        }
        #expect(Samples.failure(file("900913")).hasSuffix("no way from EPSG:3857"))
        #expect(Samples.failure(file("31256")).hasSuffix("no way from EPSG:31256"))
        #expect(Samples.failure(file("4326")).contains("save the coordinates in degrees"))
    }

    @Test func whatIsWrongIsNamed() {
        expectEqual(
            Samples.failure("{\n\"type\": \"FeatureCollection\"\n\"features\""),
            "cannot read “places”: line 3 is not valid JSON: a comma is missing")
        let swapped = #"{"type":"Point","coordinates":[47.1,115.4]}"#
        #expect(
            Samples.failure(swapped).contains(
                "latitude 115.4 is outside -90…90; are latitude and longitude swapped?"))
        #expect(Samples.failure(#"{"type":"Topology","objects":{}}"#).contains("TopoJSON"))
        #expect(
            Samples.failure(#"{"type":"FeatureCollection","features":[]}"#).contains("it has no features"))
        #expect(Samples.failure("").contains("it is empty"))
    }

    @Test func whatDoesNotFitIsLeftOutWithAReason() throws {
        let features = [
            #"{"type":"Feature","properties":{},"geometry":null}"#, point,
            #"{"type":"Feature","geometry":{"type":"Polygon","coordinates":[[[1,2],[3,4]]]}}"#,
        ]
        let read = try Samples.read("[\(features.joined(separator: ","))]")
        expectEqual(read.entries.count, 1)
        expectEqual(
            read.warnings,
            [
                "Left out: feature 1 has no geometry; "
                    + "feature 3: the outline of an area has fewer than 3 vertices."
            ])
    }

    @Test func longitudesStayAroundZero() throws {
        func bounds(_ west: Double, _ east: Double) throws -> [Double] {
            let shape = try Entry.Shape.line([Entry.Position(west, 1), Entry.Position(east, 2)]).checked()
            return [shape.bounds.west, shape.bounds.east]
        }
        try expectEqual(bounds(190, 200), [-170, -160])
        try expectEqual(bounds(-200, -190), [160, 170])
        try expectEqual(bounds(170, 190), [170, 190])
        try expectEqual(bounds(175, 190), [-185, -170])
        try expectEqual(bounds(-180, 180), [-180, 180])
    }
}

/// Tests the Feature of the HTTP API.
struct EntryFeatureTests {
    private let digest = String(repeating: "ab", count: 32)

    private var entry: Entry {
        var entry = Samples.entries[0]
        let file = Entry.File(digest: digest, size: 7, type: "image/jpeg", name: "Fels/1 ä.jpg")
        entry.photos = [Entry.Photo(file: file, width: 4, height: 3)]
        entry.overlay = Entry.Overlay(file: file, image: file)
        return entry
    }

    @Test func aFeatureIsValidJSONWithTheContractsMembers() throws {
        let feature = EntryFeature(
            entry, created: "2024-07-01T09:30:00Z", version: "0f", copies: 2, others: [EntryFeature(entry)])
        let json = try unwrap(
            try JSONSerialization.jsonObject(with: Data(feature.json)) as? [String: Any])
        #expect(json["id"] as? String == "00000000-0000-4000-8000-000000000001")
        #expect(json["bbox"] as? [Double] == [-15.4395, -0.00001, -15.4395, -0.00001])
        let properties = try unwrap(json["properties"] as? [String: Any])
        expectTrue(properties["name"] as? String == entry.name && properties["note"] as? String == entry.note)
        expectTrue(properties["kind"] as? String == "overlay" && properties["shared"] as? Bool == true)
        expectTrue(properties["updated"] is NSNull && properties["copies"] as? Int == 2)
        let photo = try unwrap((properties["photos"] as? [[String: Any]])?.first)
        #expect(photo["href"] as? String == "/entries/files/\(digest)/Fels%2F1%20%C3%A4.jpg")
        expectTrue(photo["width"] as? Int == 4 && photo["size"] as? Int == 7)
        expectEqual((properties["others"] as? [[String: Any]])?.count, 1)

        let page = try JSONSerialization.jsonObject(
            with: Data(EntryFeature.collection([feature, feature], matched: 9)))
        #expect((page as? [String: Any])?["numberMatched"] as? Int == 9)
        let imported = try JSONSerialization.jsonObject(
            with: Data(EntryFeature.imported([], warnings: ["a \"b\"\n"])))
        #expect((imported as? [String: Any])?["warnings"] as? [String] == ["a \"b\"\n"])
    }

    @Test func aFeatureIsADraftAgain() throws {
        let draft = try EntryDraft(EntryFeature(entry, version: "0f").json)
        var plain = entry
        (plain.photos, plain.overlay) = ([], nil)
        expectEqual(draft.entry(id: try unwrap(draft.id)), plain)
        expectEqual(draft.photos, [EntryDraft.Attachment(digest: digest, name: "Fels/1 ä.jpg")])
        expectTrue(draft.overlay?.digest == digest && draft.corners == nil && !draft.keepsPlace)
    }

    @Test func whatAClientSends() throws {
        let draft = try EntryDraft(
            Array(
                #"""
                {"type":"Feature","geometry":null,"properties":{"name":" Map ",
                "date":"01.07.2024","shared":true,
                "keepPlace":true,"photos":[{"href":"/entries/files/\#(digest)/a.jpg"}],
                "overlay":{"file":"\#(digest)","corners":[[15,47],[16,48]]}}}
                """#.utf8))
        expectTrue(draft.name == "Map" && draft.date == "2024-07-01" && draft.isShared && draft.keepsPlace)
        expectTrue(draft.shape == nil && draft.corners == [Entry.Position(15, 47), Entry.Position(16, 48)])
        expectTrue(draft.photos == [EntryDraft.Attachment(digest: digest)] && draft.id == nil)
    }

    @Test(arguments: [
        ("{", "not valid JSON"), ("{}", "“type” must be “Feature”"),
        (#"{"type":"Feature"}"#, "“geometry” is missing"),
        (#"{"type":"Feature","id":7}"#, "“id” is not a UUID"),
        (#"{"type":"Feature","properties":{"name":7}}"#, "“name” must be text"),
        (#"{"type":"Feature","properties":{"shared":"yes"}}"#, "“shared” must be true or false"),
        (#"{"type":"Feature","properties":{"date":"03/04/2024"}}"#, "use 2024-07-01"),
        (#"{"type":"Feature","properties":{"photos":[{"file":"../x"}]}}"#, "“photos” has no “file”"),
        (#"{"type":"Feature","geometry":{"type":"Point","coordinates":[1,91]}}"#, "latitude 91 is outside"),
    ])
    func whatIsWrongIsNamed(_ text: String, _ reason: String) {
        let error = #expect(throws: EntryError.self) { try EntryDraft(Array(text.utf8)) }
        expectEqual(error?.description.contains(reason), true)
    }
}
