import Foundation
import NodeRuntime
import TestSupport
import Testing
import Web

@testable import arbutus

/// Tests a node's settings: their defaults, the precedence of file, environment and flags, and error
/// messages.
struct NodeSettingsTests {
    private func settings(
        _ yaml: String = "", environment: [String: String] = [:], flags: [String: [String]] = [:],
        user: UInt32 = 1000
    ) throws -> NodeSettings {
        var table = SettingsTable(known: NodeSettings.validValues)
        try table.merge(yaml: yaml, from: "node.yaml")
        try table.merge(environment: environment)
        for (key, texts) in flags { try table.set(key, texts, from: "--flag") }
        return try NodeSettings(example: table, user: user)
    }

    private func errorMessage(_ yaml: String, environment: [String: String] = [:]) -> String {
        do {
            return "taken: \(try settings(yaml, environment: environment))"
        } catch {
            return "\(error)"
        }
    }

    @Test func aPersonalNodeWithoutATokenServesOnlyItsUser() throws {
        expectTrue(try settings().isOwnUserOnly && settings(user: 0).isOwnUserOnly)
        #expect(try !settings(user: 998).isOwnUserOnly)
        #expect(try settings("web: {users: own}", user: 998).isOwnUserOnly)
        #expect(try !settings("web: {users: all}").isOwnUserOnly)
        #expect(try !settings("web: {token_file: /t}").isOwnUserOnly)
        #expect(errorMessage("web: {users: own, token_file: /t}").contains("the token decides"))
        #expect(errorMessage("web: {users: me}").contains("or all"))
    }

    @Test func jobRetentionIsParsed() throws {
        try expectEqual(settings().keepJobs, nil)
        for (text, hours) in [("1h", 1.0), ("12h", 12), ("30d", 720), ("8w", 1344), ("365d", 8760)] {
            try expectEqual(settings("jobs: {keep: \(text)}").keepJobs, hours * 3600)
        }
        for text in ["30", "0d", "-1d", "3651d", "1.5d", "5m", "for ever"] {
            #expect(errorMessage("jobs: {keep: \(text)}").contains("from 1h to 3650d"), "\(text)")
        }
    }

    @Test func aNodeListensOnBothIPVersionsOrWarns() throws {
        func warnings(_ cluster: String) throws -> [String] {
            SettingsAdvice.ipVersionWarnings(try settings("cluster: {key_file: /key, \(cluster)}"))
        }
        try expectEqual(settings("cluster: {key_file: /key}").listen, HostPort(host: "::", port: 7480))
        #expect(try warnings("advertise: '[fd00::1]:7480'").isEmpty)
        #expect(try warnings("listen: '0.0.0.0:7480', seeds: ['[fd00::1]:7480', 'vm1:7480']").isEmpty)
        for other in ["advertise: '[fd00::1]:7480'", "seeds: ['[fd00::1]:7480']"] {
            let text = try warnings("listen: '0.0.0.0:7480', \(other)").joined()
            #expect(text.hasSuffix("set cluster.listen to [::]:7480"), "\(other)")
        }
    }

    @Test func guestsTakeFreePorts() throws {
        let guest = try settings("node: {guest: true, leave_when_idle: 5m}\ncluster: {advertise: 'vm1:0'}")
        expectTrue(guest.isGuest && guest.leaveWhenIdle == 300)
        expectEqual([guest.listen.port, guest.web.port, guest.advertise?.port], [0, 0, 0])
        try expectEqual(settings("cluster: {listen: '127.0.0.1:0'}").listen.port, 0)
    }

    @Test func aSecretOwnedByRootMayBeGroupReadable() {
        func isClosed(_ mode: mode_t, owner: uid_t = 0, group: gid_t = 7, user: uid_t = 999) -> Bool {
            var facts = stat()
            (facts.st_mode, facts.st_uid, facts.st_gid) = (mode, owner, group)
            return SecretFile.isPrivate(facts, user: user, groups: [7])
        }
        expectTrue(isClosed(0o440) && isClosed(0o640) && isClosed(0o600, owner: 999))
        expectTrue(!isClosed(0o444) && !isClosed(0o460) && !isClosed(0o440, group: 8))
        expectTrue(!isClosed(0o640, owner: 999) && !isClosed(0o640, user: 0))
    }

    @Test func everythingHasADefault() throws {
        let settings = try settings()
        expectEqual(settings.name, "vm1")
        expectEqual(settings.data, "/home/u/.local/share/arbutus")
        expectEqual(settings.listen, HostPort(host: "127.0.0.1", port: 7480))
        expectEqual(settings.advertise, nil)
        expectEqual(settings.seeds, [])
        expectEqual(settings.web, HostPort(host: "127.0.0.1", port: 8480))
        expectEqual(settings.slots, 3)
        expectEqual(settings.memory, 6_000_000_000)
        expectEqual(settings.sceneRoots, [])
        expectEqual(settings.outputs, "/home/u/.local/share/arbutus/mosaics")
    }

    @Test func readsTheWholeExample() throws {
        let settings = try settings(
            """
            node:    { name: vm1, data: /var/lib/arbutus }
            cluster: { listen: "0.0.0.0:7480", advertise: "vm1:7480", seeds: ["vm1:7480", "[fe80::1]:7481"],
                       key_file: /etc/arbutus/cluster.key }
            web:     { listen: "127.0.0.1:8480", token_file: /etc/arbutus/web.token,
                       origins: ["https://maps.example.org"], names: [vm1, "[fe80::1]"], private: true }
            work:    { slots: 2, memory: 50%, scene_roots: ["/data/sentinel"] }
            outputs: { store: "/var/lib/arbutus/mosaics" }
            """)
        expectEqual(settings.name, "vm1")
        expectEqual(settings.listen, HostPort(host: "0.0.0.0", port: 7480))
        expectEqual(
            settings.seeds, [HostPort(host: "vm1", port: 7480), HostPort(host: "fe80::1", port: 7481)])
        expectEqual(settings.keyFile, "/etc/arbutus/cluster.key")
        expectEqual(settings.origins, ["https://maps.example.org"])
        expectEqual(settings.names, [HostName("vm1"), HostName("fe80::1")])
        #expect(settings.isPrivate)
        expectEqual(settings.slots, 2)
        expectEqual(settings.memory, 5_000_000_000)
        expectEqual(settings.sceneRoots, ["/data/sentinel"])
    }

    @Test func objectStorageGetsACopyOfTheLocalFolder() throws {
        let settings = try settings(
            "outputs: { store: s3://team/mosaics, url: \"https://maps.example.org/m/\", check: bytes }")
        expectEqual(settings.outputs, "/home/u/.local/share/arbutus/mosaics")
        expectEqual(settings.store.map { "\($0.address)" }, "s3://team/mosaics")
        expectEqual(settings.store?.url, "https://maps.example.org/m")
        expectEqual(settings.store?.readsBack, true)
        #expect(!errorMessage("outputs: { store: \"s3://key:password@team/mosaics\" }").contains("password"))
    }

    @Test func laterLayersOverrideEarlierOnes() throws {
        let yaml = "node: { name: a }\nwork: { slots: 1 }"
        try expectEqual(settings(yaml).name, "a")
        let environment = [
            "ARBUTUS_NODE_NAME": "b", "ARBUTUS_CLUSTER_SEEDS": "x:1, y:2", "ARBUTUS_NODES": "z",
        ]
        let second = try settings(yaml, environment: environment)
        expectEqual(second.name, "b")
        expectEqual(second.slots, 1)
        expectEqual(second.seeds, [HostPort(host: "x", port: 1), HostPort(host: "y", port: 2)])
        try expectEqual(settings(yaml, environment: environment, flags: ["node.name": ["c"]]).name, "c")
        try expectEqual(
            settings("web: { listen: \"127.0.0.1:0\" }").web, HostPort(host: "127.0.0.1", port: 0))
    }

    @Test(arguments: [
        ("vm1:8480", "http://vm1:8480"), ("http://[fe80::1]:8480/", "http://[fe80::1]:8480"),
        ("https://vm1.example.org", "https://vm1.example.org"),
    ]) func pagesAreAdvertisedAsBrowsersOpenThem(_ text: String, _ url: String) throws {
        try expectEqual(settings("web: { advertise: \"\(text)\" }").webAdvertise, url)
        try expectEqual(settings(environment: ["ARBUTUS_WEB_ADVERTISE": text]).webAdvertise, url)
    }

    @Test(arguments: [
        ("node: { nome: a }", ["node.nome", "node.name", "node.yaml"]),
        ("claster: { listen: x }", ["\"claster\"", "cluster"]),
        ("node: [1]", ["node", "section"]),
        ("node: { name: [a, b] }", ["node.name", "64"]),
        ("node: { name: { a: b } }", ["node.name", "not a value"]),
        ("node: { name: ä }", ["node.name", "ä"]),
        ("cluster: { listen: \"0.0.0.0:7480\" }", ["cluster.listen", "cluster.key_file", "arbutus key new"]),
        ("cluster: { seeds: [vm1] }", ["cluster.seeds", "vm1", "addresses with ports"]),
        ("cluster: { listen: \"127.0.0.1:99999\" }", ["cluster.listen", "99999"]),
        ("cluster: { listen: \"127.0.0.1:0\", advertise: \"vm1:7480\" }", ["cluster.advertise", "vm1:0"]),
        ("cluster: { advertise: \"vm1:0\" }", ["cluster.advertise", "vm1:0"]),
        ("node: { guest: perhaps }", ["node.guest", "perhaps"]),
        ("node: { guest: true, leave_when_idle: 5 }", ["node.leave_when_idle", "5m"]),
        ("node: { leave_when_idle: 5m }", ["node.leave_when_idle", "--guest"]),
        (
            "cluster: { advertise: \"\(String(repeating: "a", count: 250)):7480\" }", ["cluster.advertise"]
        ),
        ("outputs: { store: \"http://host/mosaics\" }", ["outputs.store", "s3://", "az://"]),
        ("outputs: { url: \"https://maps.example.org\" }", ["outputs.url", "outputs.store"]),
        ("outputs: { check: often }", ["outputs.check", "often", "bytes"]),
        ("web: { origins: [maps.example.org] }", ["web.origins", "maps.example.org", "https://"]),
        ("web: { advertise: vm1 }", ["web.advertise", "vm1:8480", "https://"]),
        ("web: { advertise: \"ftp://vm1:21\" }", ["web.advertise", "ftp"]),
        ("web: { advertise: \"https://example.org/vm1?a\" }", ["web.advertise", "example.org/vm1"]),
        ("web: { advertise: \"0.0.0.0:8480\" }", ["web.advertise", "browsers cannot"]),
        ("web: { names: [\"vm1:8480\"] }", ["web.names", "vm1:8480", "without ports"]),
        ("web: { private: true }", ["web.private", "web.token_file"]),
        ("web: { private: maybe }", ["web.private", "maybe", "true", "false"]),
        ("work: { slots: 0 }", ["work.slots", "1 to 1024"]),
        ("work: { memory: 99TB }", ["work.memory", "10.0 GB"]),
        ("work: { memory: 150MB }", ["work.memory", "192 MB to 10.0 GB"]),
        ("work: { memory: much }", ["work.memory", "60%"]),
        ("work: { scene_roots: [data] }", ["work.scene_roots", "absolute"]),
        ("work: { scene_roots: [\"/data/../etc\"] }", ["work.scene_roots", "/data/../etc"]),
        ("node: {", ["node.yaml", "YAML"]),
        ("- a", ["node.yaml", "sections"]),
    ]) func saysWhatIsWrong(_ yaml: String, _ words: [String]) {
        let text = errorMessage(yaml)
        for word in words { #expect(text.contains(word), "\(text)") }
        #expect(!text.hasPrefix("taken"))
    }

    /// No shell expands `~` in settings, so the node has to.
    @Test func aTildeIsTheHomeFolderOfTheNodesUser() throws {
        let settings = try settings(
            """
            node: { data: ~/x }
            cluster: { key_file: ~/cluster.key }
            web: { token_file: ~/web.token }
            work: { scene_roots: [~/scenes, /data] }
            outputs: { store: ~/mosaics }
            """)
        expectEqual(settings.data, "/home/u/x")
        expectEqual(settings.keyFile, "/home/u/cluster.key")
        expectEqual(settings.tokenFile, "/home/u/web.token")
        expectEqual(settings.sceneRoots, ["/home/u/scenes", "/data"])
        expectEqual(settings.outputs, "/home/u/mosaics")
        try expectEqual(self.settings(environment: ["ARBUTUS_NODE_DATA": "~/y"]).data, "/home/u/y")
        #expect(errorMessage("node: { data: ~nobody-has-this-name/x }").contains("does not exist"))
        #expect(errorMessage("node: { data: $HOME/x }").contains("variables are not expanded"))
    }

    @Test func aCheckSaysAllThatIsWrong() throws {
        var check = NodeCheck()
        let yaml = """
            nodes: { name: a }
            node: { nome: a, name: "a b", data: /srv/a }
            work: { slots: none }
            """
        let settings = check.settings(
            of: { complain in
                var table = SettingsTable(known: NodeSettings.validValues)
                try table.merge(yaml: yaml, from: "node.yaml", complain)
                return table
            }, { try NodeSettings($0, hostName: "vm1", home: "/home/u", cores: 3, installed: 10_000_000_000) }
        )
        expectEqual(settings?.data, "/srv/a")
        expectEqual(settings?.name, "vm1")
        expectEqual(check.errors.count, 4)
        for (error, word) in zip(check.errors, ["\"nodes\"", "node.nome", "node.name", "work.slots"]) {
            #expect(error.contains(word))
        }
    }

    @Test func saysWhichVariableIsWrong() {
        #expect(errorMessage("", environment: ["ARBUTUS_WORK_SLOTS": "many"]).contains("ARBUTUS_WORK_SLOTS"))
    }

    @Test func findsMisspelledVariables() {
        let environment = [
            "ARBUTUS_CLUSTER_LISTN": "x", "ARBUTUS_CLUSTER_LISTEN": "x", "ARBUTUS_NODES": "x", "HOME": "x",
        ]
        let table = SettingsTable(known: NodeSettings.validValues)
        expectEqual(table.unknownVariables(environment), ["ARBUTUS_CLUSTER_LISTN"])
    }

    @Test(arguments: ["vm1", ":1", "a:0", "a b:1", "::1:80", "[a]:1", "a:b", ""])
    func rejectsInvalidAddresses(_ text: String) { expectEqual(HostPort(text), nil) }
}
