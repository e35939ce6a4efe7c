import ArgumentParser
import Foundation
import TestSupport
import Testing

@testable import arbutus

/// Tests that every setting in Settings.md works in each documented form: file, variable and option.
struct DocumentedSettingsTests {
    /// A value for each setting that differs from its default.
    private static let values = [
        "node.name": "vm7", "node.data": "/data", "node.guest": "true", "node.leave_when_idle": "90s",
        "log.level": "debug", "cluster.key_file": "/key", "cluster.listen": "127.0.0.1:7000",
        "cluster.advertise": "vm7:7480", "cluster.seeds": "vm1:7480", "web.listen": "127.0.0.1:8000",
        "web.advertise": "https://vm7.example.org", "web.token_file": "/token", "web.users": "all",
        "web.tls.certificate_file": "/vm7.pem", "web.tls.key_file": "/vm7.key", "web.private": "true",
        "web.names": "arbutus.example.org", "web.origins": "https://maps.example.org", "work.slots": "7",
        "work.retry_seconds": "60", "work.memory": "1GB", "work.scene_roots": "/scenes",
        "work.credential_hosts": "archive.example.org", "work.python": "/usr/bin/python3",
        "entries.largest_file": "1GB",
        "entries.room": "7GB", "outputs.store": "s3://team/mosaics", "outputs.url": "https://m.example.org",
        "outputs.check": "bytes", "outputs.old_versions": "delete", "jobs.keep": "30d",
        "share.postgres": "postgresql://db.example.org/team",
        "share.url": "https://mosaics.example.org", "share.largest_area": "700",
        "share.overlay_catalogue": "cdse",
    ]

    /// The settings that take effect only together with another one.
    private static let prerequisites = [
        "node.leave_when_idle": "node.guest", "web.private": "web.token_file",
        "web.tls.certificate_file": "web.tls.key_file", "web.tls.key_file": "web.tls.certificate_file",
        "outputs.url": "outputs.store", "outputs.check": "outputs.store",
        "outputs.old_versions": "outputs.store", "share.url": "share.postgres",
        "share.largest_area": "share.postgres", "share.overlay_catalogue": "share.postgres",
    ]

    private static let catalogueValues = [
        "url": "https://mirror.example.org", "collections": "landsat", "token_file": "/token",
        "token_as": "X-Api-Key", "token_hosts": "data.example.org", "tokens": "https://tokens.example.org",
        "storage": "https://s3.example.org", "connections": "7", "cluster_connections": "7",
    ]

    /// Returns the first two cells of each table row whose first cell is a lowercase key.
    private func rows(ofCatalogues: Bool) throws -> [(key: String, second: String)] {
        let parts = try Repository.text("docs/reference/Settings.md").components(separatedBy: "## Catalogues")
        let text =
            ofCatalogues ? try unwrap(parts[1].components(separatedBy: "| catalogue |").first) : parts[0]
        return text.split(separator: "\n").compactMap { line in
            line.prefixMatch(of: /\| `([a-z_.]+)` \|([^|]*)\|/).map {
                (String($0.1), $0.2.trimmingCharacters(in: CharacterSet(charactersIn: " `")))
            }
        }
    }

    private func settings(for key: String, _ fill: (inout SettingsTable) throws -> Void) throws
        -> NodeSettings
    {
        var table = SettingsTable(known: NodeSettings.validValues)
        try fill(&table)
        if let other = Self.prerequisites[key] {
            try table.set(other, [try unwrap(Self.values[other])], from: "test")
        }
        return try NodeSettings(example: table)
    }

    @Test func thePageListsExactlyTheSettingsOfANode() throws {
        try expectEqual(rows(ofCatalogues: false).map(\.key).sorted(), NodeSettings.validValues.keys.sorted())
    }

    @Test func fileVariableAndOptionSetTheSameValue() throws {
        for (key, option) in try rows(ofCatalogues: false) {
            let value = try unwrap(Self.values[key], "add a value for \(key) to this test")
            let expected = try settings(for: key) { try $0.set(key, [value], from: "test") }
            #expect((try? settings(for: key) { _ in }) != expected, "\(key) has no effect")
            let levels = key.split(separator: ".")
            let nested = levels.reversed().reduce("\"\(value)\"") { "{ \($1): \($0) }" }
            let section = "\(levels[0]):\n  \(levels.dropFirst().joined(separator: ".")): \"\(value)\""
            for yaml in [nested, section, "\(key): \"\(value)\""] {
                try expectEqual(
                    settings(for: key) { try $0.merge(yaml: yaml, from: "file") }, expected, "\(yaml)")
            }
            let variable = "ARBUTUS_" + levels.joined(separator: "_").uppercased()
            try expectEqual(
                settings(for: key) { try $0.merge(environment: [variable: value]) }, expected, "\(key)")
            guard option.hasPrefix("--") else { continue }
            let command = try NodeCommand.parse(value == "true" ? [option] : [option, value])
            // The command also reads the variables of this process, and the test runner sets some.
            let inherited = try settings(for: key) {
                $0 = try NodeCommand.parse([]).table()
                try $0.set(key, [value], from: "test")
            }
            try expectEqual(settings(for: key) { $0 = try command.table() }, inherited, "\(option)")
        }
    }

    @Test func fileAndVariableSetTheSameValueOfACatalogue() throws {
        let keys = try rows(ofCatalogues: true).map(\.key)
        expectEqual(keys.sorted(), Self.catalogueValues.keys.sorted())
        for (key, value) in Self.catalogueValues {
            let fromFile = try settings(for: key) {
                try $0.merge(yaml: "sources: { earth-search: { \(key): \"\(value)\" } }", from: "file")
            }
            let fromVariable = try settings(for: key) {
                try $0.merge(environment: ["ARBUTUS_SOURCES_EARTH_SEARCH_\(key.uppercased())": value])
            }
            expectEqual(fromFile, fromVariable, "\(key)")
            #expect(try fromFile != settings(for: key) { _ in }, "\(key) has no effect")
        }
    }

    @Test(arguments: [
        ("web: { tls: { key: /a } }", #"there is no setting "web.tls.key""#),
        ("web: { tls: true }", "web.tls in file is not a section"),
        ("web: { tls: { key_file: { a: b } } }", "web.tls.key_file in file is a nested structure"),
        ("web.users: all\nweb: { users: own }", "web.users is set twice in file"),
    ])
    func aMistakeInANestedSectionIsNamed(yaml: String, message: String) {
        var table = SettingsTable(known: NodeSettings.validValues)
        let error = #expect(throws: SettingsError.self) { try table.merge(yaml: yaml, from: "file") }
        expectEqual(error?.description.hasPrefix(message), true, "\(String(describing: error))")
    }
}
