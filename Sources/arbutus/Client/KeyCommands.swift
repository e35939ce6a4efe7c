import API
import ArgumentParser
import Client
import Foundation

/// `arbutus key install` distributes a new cluster key to all nodes. The other subcommands for key rotation
/// follow.
struct KeyInstall: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "install",
        abstract: "Installs a key on all nodes of the cluster and prints its id.",
        discussion: "Use `arbutus key use` to switch to the new key. The key is sent only to a node on this "
            + "machine, or by HTTPS.")

    @Argument(help: "File with the new key (create one with: arbutus key new).", completion: .file())
    var file: String

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    mutating func run() throws {
        let secret = try SecretFile.hexadecimal(file)
        try Terminal.print(try cluster.run { try await $0.installKey(secret) })
    }
}

struct KeyUse: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "use",
        abstract: "Switches the cluster to an installed key.",
        discussion: "Waits up to 15 s for every reachable node to receive the key.")

    @Argument(help: "Key id, as printed by 'arbutus key install'.")
    var id: String

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    mutating func run() throws {
        let key = id
        let keys = try cluster.run { try await $0.useKey(key).keys }
        Terminal.say(KeyListing.text(keys))
    }
}

struct KeyRetire: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "retire",
        abstract: "Deletes an old key.",
        discussion:
            """
            The command fails while any remaining member lacks the active key, because that member \
            could not reconnect.
            """
    )

    @Argument(help: "Key id.")
    var id: String

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Delete the key even if that locks out nodes that do not have the active key yet.")
    var force = false

    mutating func run() throws {
        let key = id
        let forced = force
        let keys = try cluster.run { try await $0.retireKey(key, forced: forced).keys }
        Terminal.say(KeyListing.text(keys))
    }
}

struct KeyDeny: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "deny",
        abstract: "Bans a node permanently.",
        discussion: """
            Use this command for a lost or compromised machine. It closes the node's connections and \
            switches the cluster to a new key that the node does not receive. Afterwards, replace the key \
            file of every other node with the new one. To remove a working node gracefully, use \
            `arbutus drain`.
            """)

    @Argument(help: "Name, id or id prefix of the node, as listed by arbutus members.")
    var node: String

    @Argument(help: "File with the new key (create one with: arbutus key new).", completion: .file())
    var file: String

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    mutating func run() throws {
        let text = node
        let secret = try SecretFile.hexadecimal(file)
        let (id, keys) = try cluster.run { client in
            let id = try await client.nodeID(from: text)
            return (id, try await client.deny(id, secret: secret).keys)
        }
        Terminal.say("arbutus: node \(id) is banned")
        Terminal.say(KeyListing.text(keys))
    }
}

struct KeyList: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Lists the cluster's keys without their secrets.")

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the list as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let text = try cluster.run { [json] client in
            let (keys, bytes) = try await client.keys()
            return json
                ? try JSONText.indented(bytes) : KeyListing.text(keys, await NodeNames(using: client))
        }
        try Terminal.print(text)
    }
}

/// Formats the cluster's keys as a text table.
enum KeyListing {
    static func text(_ keys: [KeyReport], _ names: NodeNames = NodeNames()) -> String {
        var table = Table([.left, .left, .left])
        table.add("key", "state", "missing on")
        for key in keys {
            let state = key.isInUse ? "in use" : key.stage
            let lacking =
                key.stage == "retired" || key.lacking.isEmpty ? "–" : names.list(key.lacking)
            table.add(key.id, state, lacking)
        }
        return table.text
    }
}
