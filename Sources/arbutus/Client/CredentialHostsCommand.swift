import API
import ArgumentParser
import Client

/// `arbutus credential-hosts` lists the servers to which nodes send their HTTP credentials, or removes one.
struct CredentialHostsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "credential-hosts",
        abstract: "Lists the servers to which the nodes may send their credentials.",
        discussion: """
            Nodes send the credentials in GDAL's HTTP variables only to hosts that are named in their \
            settings or in an admin's job. This command needs an admin token.
            """)

    @Option(
        help: ArgumentHelp(
            "Remove a host that a job added to the list; applies to all nodes.", valueName: "url"))
    var remove: String?

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the list as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let report = try cluster.run { [remove] in try await $0.credentialHosts(removing: remove) }
        var table = Table([.left, .left])
        table.add("host", "named by")
        for host in report.settings { table.add(host, "the settings of this node") }
        for host in report.jobs { table.add(host, "a job") }
        try Terminal.print(json ? try JSONText.of(report) : table.text)
    }
}
