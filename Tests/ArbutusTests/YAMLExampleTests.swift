import Foundation
import TestSupport
import Testing
import Yams

@testable import arbutus

/// Tests that the program accepts every YAML example in the manual and every shipped YAML file.
struct YAMLExampleTests {
    private static func pages() throws -> [String] {
        try ["README.md"] + Repository.files(below: "docs", suffixes: [".md"])
    }

    /// The files for Prometheus are left out, because test_alert_rules.py checks them with promtool.
    private static func shippedFiles() throws -> [String] {
        try ["cluster-configs", "scripts/lib/package-files"].flatMap {
            try Repository.files(below: $0, suffixes: [".yaml", ".yml"])
        }.filter { !$0.contains("/prometheus/") }
    }

    /// Returns the key with which a text begins after its comments, or nil if it does not begin like YAML.
    private func firstKey(_ text: String) -> String? {
        let line = text.split(separator: "\n").first { !$0.hasPrefix("#") }
        return line?.prefixMatch(of: /([A-Za-z_.-]+):(?: |$)/).map { String($0.1) }
    }

    private func isSettings(_ text: String) -> Bool {
        guard let section = firstKey(text)?.split(separator: ".").first else { return false }
        return section == "sources" || NodeSettings.validValues.keys.contains { $0.hasPrefix(section + ".") }
    }

    /// Returns the fenced blocks, indented blocks and inline code of a page that are YAML.
    private func examples(in page: String) -> [String] {
        var found: [String] = []
        for (index, part) in page.components(separatedBy: "```").enumerated() {
            guard index.isMultiple(of: 2) else {
                if part.hasPrefix("yaml\n") { found.append(String(part.dropFirst(5))) }
                continue
            }
            for paragraph in part.components(separatedBy: "\n\n") {
                let lines = paragraph.split(separator: "\n")
                if lines.allSatisfy({ $0.hasPrefix("    ") }) {
                    let block = lines.map { $0.dropFirst(4) }.joined(separator: "\n")
                    if firstKey(block) != nil { found.append(block) }
                } else {
                    // Inline code in capitals, such as an HTTP header, is not YAML.
                    found += paragraph.components(separatedBy: "`").enumerated().filter { index, code in
                        !index.isMultiple(of: 2) && code.contains(": ")
                            && firstKey(code)?.first?.isLowercase == true
                    }.map(\.element)
                }
            }
        }
        return found
    }

    @discardableResult
    private func load(yaml: String = "", variables: [String: String] = [:]) throws -> NodeSettings {
        var table = SettingsTable(known: NodeSettings.validValues)
        try table.merge(yaml: yaml, from: "the example")
        try table.merge(environment: variables)
        expectEqual(table.unknownVariables(variables), [])
        return try NodeSettings(example: table)
    }

    @Test func everyExampleInTheManualIsAccepted() throws {
        var kinds: [String: Int] = [:]
        for page in try Self.pages() {
            for example in examples(in: try Repository.text(page)) {
                let kind =
                    isSettings(example) ? "settings" : firstKey(example) == "name" ? "profile" : "request"
                kinds[kind, default: 0] += 1
                #expect(throws: Never.self, "\(page):\n\(example)") {
                    switch kind {
                    case "settings": try load(yaml: example)
                    case "profile": _ = try ProfileFile.product(example)
                    default: _ = try RequestFile.decode(Data(example.utf8))
                    }
                }
            }
        }
        // These counts fail the test if the search stops finding examples.
        expectTrue(kinds["settings", default: 0] >= 7 && kinds["profile", default: 0] >= 1, "\(kinds)")
    }

    @Test(arguments: try shippedFiles())
    func aShippedFileIsAccepted(path: String) throws {
        let text = try Repository.text(path)
        if path.hasSuffix("/functions.yaml") {
            // This file only amends the deployment beside it.
            let folder = String(path.dropLast("functions.yaml".count))
            let all = try Self.shippedFiles().filter { $0.hasPrefix(folder) }.map { try Repository.text($0) }
            return try loadVariables(ofDeployment: all.joined(separator: "\n---\n"))
        }
        guard isSettings(text) else { return try loadVariables(ofDeployment: text) }
        let settings = try load(yaml: text)
        expectEqual((settings.keyFile == nil), settings.listen.isLoopback)
        // Readers enable the settings that are commented out, so these must be valid too.
        let enabled = text.split(separator: "\n").map { line in
            line.wholeMatch(of: /( *)# ( *[a-z_]+:(?: .*)?)/).map { "\($0.1)\($0.2)" } ?? String(line)
        }
        try load(yaml: enabled.joined(separator: "\n"))
    }

    /// Loads each value that a file for Compose, Kubernetes or cloud-init gives to an `ARBUTUS_` variable,
    /// together with the file's other variables.
    private func loadVariables(ofDeployment text: String) throws {
        var documents = try Yams.compose_all(yaml: text)
        var found: [(name: String, value: String)] = []
        while let document = documents.next() { found += variables(in: document) }
        #expect(documents.error == nil)
        #expect(found.count >= 4, "the file is neither a settings file nor does it set variables")
        let all = Dictionary(found) { first, _ in first }
        for (name, value) in found { try load(variables: all.merging([name: value]) { $1 }) }
    }

    private func variables(in node: Node) -> [(name: String, value: String)] {
        switch node {
        case .mapping(let mapping):
            if let name = mapping["name"]?.string, name.hasPrefix("ARBUTUS_") {
                // Kubernetes takes a missing value, and the variable in this reference, from the pod's name.
                let value = mapping["value"]?.string ?? "arbutus-0"
                return [(name, value.replacing("$(ARBUTUS_NODE_NAME)", with: "arbutus-0"))]
            }
            return mapping.flatMap { key, value in
                guard let name = key.string, name.hasPrefix("ARBUTUS_") else { return variables(in: value) }
                return [(name, value.string ?? "")]
            }
        case .sequence(let items): return items.flatMap(variables)
        case .scalar(let scalar):
            return scalar.string.matches(of: /(ARBUTUS_\w+)=(.*)/).map { (String($0.1), String($0.2)) }
        default: return []
        }
    }
}
