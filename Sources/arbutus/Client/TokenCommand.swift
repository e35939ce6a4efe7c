import API
import ArgumentParser
import Client
import Foundation

/// `arbutus token` creates, lists and revokes the users' access tokens for the HTTP API.
struct TokenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Creates, lists and revokes personal access tokens.",
        discussion: "These commands need an admin's token, such as the one in the nodes' web.token_file.",
        subcommands: [New.self, List.self, Revoke.self])

    enum Role: String, CaseIterable, ExpressibleByArgument { case read, submit, admin }

    struct New: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "new", abstract: "Creates a token and prints it.",
            discussion: "The token is shown only once, because nodes store only its hash.")

        @Argument(help: "Name of the token's user, who becomes the owner of the jobs submitted with it.")
        var name: String

        @Option(
            help:
                """
                Role of the token: read (read-only), submit (can also submit jobs and change its own), \
                or admin (full access).
                """
        )
        var role = Role.submit

        @Flag(
            help:
                """
                Also allow the token to submit Python functions, which nodes with work.python run in a \
                sandbox.
                """
        )
        var functions = false

        @OptionGroup(title: "Cluster") var cluster: ClientOptions

        mutating func run() throws {
            try Terminal.print(
                try cluster.run { [name, role, functions] in
                    try await $0.issueToken(name, role: role.rawValue, functions: functions)
                })
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the names and roles of valid tokens.")

        @OptionGroup(title: "Cluster") var cluster: ClientOptions

        @Flag(help: "Write the list as JSON to stdout.")
        var json = false

        mutating func run() throws {
            let report = try cluster.run { try await $0.value(TokensReport.self, .anywhere("/tokens")) }
            var table = Table([.left, .left])
            table.add("name", "role")
            for token in report.tokens {
                table.add(token.name, token.role + (token.functions == true ? ", functions" : ""))
            }
            try Terminal.print(json ? try JSONText.of(report) : table.text)
        }
    }

    struct Revoke: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Revokes a token on all nodes.",
            discussion: "Ends the browser sessions and event streams that use the token. Its jobs continue.")

        @Argument(help: "Name of the token; the token in web.token_file is called admin.")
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
