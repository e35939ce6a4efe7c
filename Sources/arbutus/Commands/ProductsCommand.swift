import ArgumentParser
import Foundation
import Products

/// `arbutus products` lists the built-in satellite products, or prints the YAML profile that describes one.
struct ProductsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "products",
        abstract: "Lists the products that are recognised, or shows the profile of one.",
        discussion:
            """
            To write your own profile, start from a copy of a built-in one. Pass it to a job with \
            --product FILE.
            """
    )

    @Argument(
        help: "Name of a product to show, or a profile file to check.",
        completion: .file(extensions: ["yaml", "yml"]))
    var name: String?

    @Flag(help: "Write the list as JSON to stdout.")
    var json = false

    private struct Row: Encodable {
        let name: String
        let title: String
        let bands: [String]
    }

    mutating func run() throws {
        let chosen = try name.map { try Product(requested: ProfileFile.product($0)) }
        if let chosen, !json { return try Terminal.print(chosen.text.trimmingCharacters(in: .newlines)) }
        let rows = (chosen.map { [$0] } ?? Product.builtIn).map {
            Row(name: $0.name, title: $0.title, bands: $0.bandNames)
        }
        var table = Table([.left, .left, .left])
        table.add("name", "product", "bands")
        for row in rows { table.add(row.name, row.title, row.bands.joined(separator: " ")) }
        try Terminal.print(json ? JSONText.of(rows) : table.text)
    }
}
