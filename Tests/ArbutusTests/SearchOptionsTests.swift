import ArgumentParser
import Basics
import Foundation
import NodeScenes
import Requests
import Services
import TestSupport
import Testing

@testable import arbutus

/// Tests the options for scene searches, the settings of catalogues, and the tables of results.
struct SearchOptionsTests {
    private let area = ["--bbox", "15,46,16,47"]

    @Test func everyFlagReachesTheQuery() throws {
        let found = try request(
            "--stac", "earth-search", "--collection", "a", "--collection", "b,c", "--datetime", "2024-07",
            "--max-cloud", "20%", "--limit", "3", "--bbox", "15,46,16,47")
        var query = SceneQuery(stac: "earth-search")
        query.collections = ["a", "b", "c"]
        query.datetime = try DateRange("2024-07")
        (query.maxCloud, query.limit) = (20, 3)
        expectEqual(found.search, query)
        try expectEqual(request("--earthdaily").search, SceneQuery(stac: "earthdaily"))
        try expectEqual(request("A").search, nil)
    }

    /// The date and cloud filters also apply to scenes given by path, with or without a search.
    @Test func datesAndCloudsNeedNoSearch() throws {
        let byPath = try request("A", "--datetime", "2024-07", "--max-cloud", "20")
        expectTrue(byPath.datetime?.text == "2024-07" && byPath.maxCloud == 20 && byPath.search == nil)
        let both = try request("A", "--stac", "nodes", "--datetime", "2024-07")
        expectTrue(both.datetime?.text == "2024-07" && both.search?.datetime?.text == "2024-07")
        try expectEqual(request("--stac", "nodes", "--datetime", "2024-07").datetime, nil)
    }

    @Test(arguments: [
        (
            ["A", "--datetime", "2024-07", "--limit", "3"],
            "arbutus: --limit needs a catalogue to search; choose one with --stac, such as "
                + "--stac earth-search"
        ),
        (
            ["--datetime", "2024-07"],
            "arbutus: --datetime needs a catalogue to search; choose one with --stac, such as "
                + "--stac earth-search"
        ),
        (
            ["--stac", "earth-search", "--datetime", "1.7.2024"],
            "arbutus: --datetime: \"1.7.2024\" is not a date or period; use 2024-07-01"
        ),
        (
            ["--stac", "earth-search", "--limit", "many"],
            "arbutus: invalid limit \"many\": use --limit with an integer of at least 1"
        ),
        (
            ["--stac", "cdse", "--earthdaily"],
            "arbutus: --earthdaily and --stac cdse both choose a service; use one of them"
        ),
        (
            ["--stac", "earth-search"],
            "arbutus: a search needs an area; give a bounding box, two corners, a clip or fields"
        ),
    ])
    func anInvalidSearchGivesAUsageError(words: [String], expected: String) throws {
        do {
            _ = try parsed(["run"] + words, as: RunCommand.self).request.validated()
            Issue.record("\(words) were taken")
        } catch {
            let ending = CommandExit(error, arguments: ["run"] + words)
            expectEqual(ending.errorMessage, expected)
            expectEqual(ending.status, ExitStatus.usage)
        }
    }

    /// Stored search results are kept unless the query changes.
    @Test func aRequestFileWithScenesIsNotSearchedAgain() throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "arbutus-\(UUID().uuidString).json")
            .path
        defer { Program.remove(file) }
        let text = #"{"bbox": [15, 46, 16, 47], "search": {"stac": "x", "datetime": "2024"}, "found": []}"#
        try text.write(toFile: file, atomically: true, encoding: .utf8)
        try expectEqual(request("--request", file).found, [])
        try expectEqual(request("--request", file, "--datetime", "2024").found, [])
        let other = try request("--request", file, "--limit", "1")
        expectEqual(other.found, nil)
        expectTrue(other.search?.datetime?.text == "2024" && other.search?.limit == 1)
    }

    private func services(_ yaml: String, environment: [String: String] = [:]) throws -> ServiceList {
        var table = SettingsTable(known: NodeSettings.validValues)
        try table.merge(yaml: yaml, from: "config.yaml")
        try table.merge(environment: environment)
        return table.services.list
    }

    @Test func servicesComeFromTheSettings() throws {
        let list = try services(
            """
            sources:
              mine: { url: "https://stac.example.org/v1", collections: [a, b], token_file: /etc/t }
              earth-search: { url: "https://mirror.example.org" }
              keyed: { url: "https://k.example.org", token_as: "?api_key", token_hosts: [a.example.org, b] }
              store: { url: "https://s.example.org", storage: "https://files.example.org:81", connections: 8 }
            """, environment: ["ARBUTUS_SOURCES_PLANETARY_COMPUTER_TOKENS": "http://127.0.0.1:9/t"])
        let mine = try list.service("mine")
        expectTrue(mine.collections == ["a", "b"] && mine.tokenFile == "/etc/t" && mine.access == .open)
        try expectEqual(list.service("earth-search").url, "https://mirror.example.org")
        try expectEqual(list.service("earth-search").collections, ["sentinel-2-c1-l2a", "sentinel-2-l2a"])
        try expectEqual(list.service("store").access, .storageKeys)
        try expectEqual(list.service("store").fileHost, "files.example.org:81")
        try expectEqual(list.service("store").connections, 8)
        try expectEqual(list.service("keyed").tokenForm, .parameter("api_key"))
        try expectEqual(list.service("keyed").tokenHosts, ["a.example.org", "b"])
        try expectEqual(list.service("cdse").connections, 4)
        try expectEqual(list.service("planetary-computer").files, "http://127.0.0.1:9/t")
        try expectEqual(list.service("https://stac.example.org/v1"), mine)
    }

    @Test(arguments: [
        ("sources: { mine: { collections: [a] } }", "sources.mine in config.yaml has no url"),
        ("sources: { mine: { uri: x } }", "sources.mine.uri (config.yaml): there is no such setting"),
        ("sources: { mine: { url: /data } }", "sources.mine.url (config.yaml): invalid value \"/data\""),
        ("sources: { nodes: { url: \"https://a\" } }", "sources in config.yaml: invalid service name"),
        ("sources: 3", "the setting 'sources' in config.yaml is not a section"),
        ("sources: { cdse: { token_as: \"a b\" } }", "sources.cdse.token_as (config.yaml): invalid value"),
        ("sources: { cdse: { connections: 0 } }", "sources.cdse.connections (config.yaml): invalid value"),
        ("sources: { cdse: { cluster_connections: 0 } }", "sources.cdse.cluster_connections (config.yaml):"),
        ("sources: { cdse: { cluster_connections: x } }", "sources.cdse.cluster_connections (config.yaml):"),
    ])
    func aWrongServiceStopsTheStart(_ yaml: String, _ start: String) {
        #expect { try services(yaml) } throws: { "\($0)".hasPrefix(start) }
    }

    @Test func eachHostHasTheLowestClusterLimitOfItsCatalogues() throws {
        let list = try services(
            """
            sources:
              one: { url: "https://Files.example.org:81/v1", cluster_connections: 2 }
              two: { url: "https://files.example.org:81/v2", cluster_connections: 100 }
            """)
        expectEqual(
            list.clusterConnections(environment: [:]),
            [
                "files.example.org:81": 2, "catalogue one": 2, "catalogue two": 100,
            ])
        let cdse = "eodata.dataspace.copernicus.eu"
        expectEqual(list.clusterConnections(environment: ["CDSE_ACCESS_KEY_ID": "key"])[cdse], 4)
        let raised = try services("sources: { cdse: { cluster_connections: 20 } }")
        expectEqual(raised.clusterConnections(environment: [:]), [cdse: 20, "catalogue cdse": 20])
    }

    @Test func moreLimitedCataloguesThanARecordHoldsAreRefused() {
        let entries = (1...5).map { "s\($0): { url: 'https://s\($0).example.org', cluster_connections: 1 }" }
        #expect { try services("sources: { \(entries.joined(separator: ", ")) }") } throws: {
            "\($0)".hasPrefix("sources.s5.cluster_connections (config.yaml): at most 5 catalogues")
        }
    }

    @Test func scenesOnDisksAreListedWithTheirNodes() {
        var scene = FoundScene(id: "S2A_1", collection: "sentinel-2-l2a", sensor: .sentinel2)
        (scene.datetime, scene.tile, scene.cloudCover) = (SceneTime("2024-07-03T10:07:35.5Z"), "33TWM", 12.34)
        (scene.address, scene.nodes) = ("/data/S2A_1.SAFE", ["n1", "n2"])
        var known = NodesScenes()
        (known.scenes, known.names) = ([scene], ["n1": "vm1"])
        let lines = ScenesCommand.table(known).split(separator: "\n")
        expectEqual(lines.last, "2024-07-03T10:07:35Z  33TWM  12.3 %  vm1, n2  /data/S2A_1.SAFE")
    }

    @Test func theTableHasALineForEachScene() {
        var scene = FoundScene(id: "S2A_1", collection: "c1", sensor: .sentinel2)
        (scene.datetime, scene.tile, scene.cloudCover) = (SceneTime("2024-07-03T10:07:35.5Z"), "33TWM", 12.34)
        let lines = SearchCommand.table([scene]).split(separator: "\n")
        expectEqual(lines.last, "2024-07-03T10:07:35Z  33TWM  12.3 %  c1          S2A_1")
    }
}
