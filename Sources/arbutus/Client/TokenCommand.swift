import API
import ArgumentParser
import Client
import Foundation

struct TokenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Gives people tokens of their own, and revokes them.",
        discussion: "These commands need an admin's token, such as the one in the nodes' web.token_file.",
        subcommands: [New.self, List.self, Revoke.self])

    enum Role: String, CaseIterable, ExpressibleByArgument { case read, submit, admin }

    struct New: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Creates a token and prints it.",
            discussion: "Nodes keep only its hash, so it is shown once.")

        @Argument(help: "Who gets it; the owner of the jobs that it submits.")
        var name: String

        @Option(help: "What it may do: read, also submit and change its own jobs, or everything.")
        var role = Role.submit

        @OptionGroup(title: "Cluster") var cluster: ClientOptions

        mutating func run() throws {
            try Terminal.print(
                try cluster.run { [name, role] in try await $0.issueToken(name, role: role.rawValue) })
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Lists the names and roles of valid tokens.")

        @OptionGroup(title: "Cluster") var cluster: ClientOptions

        @Flag(help: "Write the list as JSON to stdout.")
        var json = false

        mutating func run() throws {
            let report = try cluster.run { try await $0.value(TokensReport.self, .anywhere("/tokens")) }
            var table = Table([.left, .left])
            table.add("name", "role")
            for token in report.tokens { table.add(token.name, token.role) }
            try Terminal.print(json ? try JSONText.of(report) : table.text)
        }
    }

    struct Revoke: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Revokes a token on all nodes.",
            discussion: "Its cookies and streams end. Its jobs continue.")

        @Argument(help: "Name of the token; admin is the one in web.token_file.")
        var name: String

        @OptionGroup(title: "Cluster") var cluster: ClientOptions

        mutating func run() throws {
            try cluster.run { [name] in try await $0.revokeToken(name) }
            Terminal.say("arbutus: the token of \(name) is revoked")
            if name == "admin" {
                Terminal.say(
                    "arbutus: write a new token into web.token_file on each node; no restart is needed")
            }
        }
    }
}
