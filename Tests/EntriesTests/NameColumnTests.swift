import TestSupport
import Testing

@testable import Entries

/// Tests which column of an imported table is chosen for the entries' names.
struct NameColumnTests {
    private func names(_ table: String) throws -> [String] { try Samples.read(table).entries.map(\.name) }

    @Test(arguments: [
        "Standort", "NAME_1", "Bezeichnung", "Bezeichnun", "label", "Nom", "Stationsname", "name_en", "TITEL",
    ])
    func columnsCalledLikeAName(_ column: String) throws {
        let table = "ID,Typ,\(column),Höhe,lat,lon\n7,Quelle,Grüner See,776,47.5,15.1\n"
        let entry = try Samples.read(table).entries[0]
        expectTrue(entry.name == "Grüner See" && entry.note == "id: 7\nTyp: Quelle\nHöhe: 776")
    }

    @Test func theFinestOfSeveralLevels() throws {
        let table = "NAME_0,NAME_1,NAME_2,lat,lon\nAustria,Styria,Graz,47,15\nAustria,Styria,Leoben,47.3,15\n"
        try expectEqual(names(table), ["Graz", "Leoben"])
    }

    @Test func otherwiseShortTextsThatDiffer() throws {
        try expectEqual(
            names(
                "nr,art,link,wo,lat,lon\n1,Buche,http://a.at/1,Am Bach,47,15\n"
                    + "2,Buche,http://a.at/2,Am Weg,47,15\n"
                    + "3,Buche,http://a.at/3,Im Tal,47,15\n"
            ), ["Am Bach", "Am Weg", "Im Tal"])
        try expectEqual(names("nr,art,lat,lon\n1,Buche,47,15\n2,Eiche,47,15\n"), ["Buche", "Eiche"])
    }

    @Test func numbersAndIdsComeLast() throws {
        try expectEqual(names("hoehe,nr,lat,lon\n700,1,47,15\n700,2,47,15\n"), ["1", "2"])
        try expectEqual(names("hoehe,datum,lat,lon\n700.5,2024-07-01,47,15\n"), [""])
        let id = "5f0c1f0e-8a55-4c1e-9d5c-0c8a4e1b2a3d"
        try expectEqual(names("id,lat,lon\n\(id),47,15\n"), [""])
    }

    @Test func geoJSONIsTheSame() throws {
        let read = try Samples.read(
            #"""
            {"type":"FeatureCollection","features":[{"type":"Feature","properties":{"@id":"way/1","ref":7,
            "Flurname":"Hochfeld"},"geometry":{"type":"Point","coordinates":[15,47]}}]}
            """#)
        expectTrue(read.entries.map(\.name) == ["Hochfeld"] && read.entries[0].note == "id: way/1\nref: 7")
    }
}
