import API
import ArgumentParser
import Client

/// Lists or shortens the list of the servers that get the nodes' HTTP credentials.
struct CredentialHostsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "credential-hosts", abstract: "Lists the servers that get the nodes' logins.",
        discussion: """
            Nodes send the logins in GDAL's HTTP variables only to the hosts that their settings or the \
            jobs of admins name. This command needs an admin's token.
            """)

    @Option(help: ArgumentHelp("Remove a host that a job has named, on all nodes.", valueName: "url"))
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
