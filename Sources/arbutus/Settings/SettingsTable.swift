import Basics
import Foundation
import Yams

/// An error in the settings. Its message names the key, the invalid value and the values that are allowed.
struct SettingsError: Error, Equatable, CustomStringConvertible {
    let description: String
    /// The key whose value is invalid, if the error concerns one key.
    let key: String?

    init(_ description: String, key: String? = nil) {
        self.description = description
        self.key = key
    }
}

/// Holds unparsed settings by dotted key (`cluster.listen`), each with its origin. Flags override `ARBUTUS_*`
/// environment variables, which override the file (Settings.md, Where settings come from).
struct SettingsTable {
    /// The value of one key: several strings for a list, or one for a scalar.
    struct Value: Equatable {
        var texts: [String]
        /// An environment variable's text before it is split at commas, for keys that take no list.
        var unsplit: String?
        /// The value's source, for messages: `node.yaml`, `ARBUTUS_NODE_NAME` or `--name`.
        var origin: String
    }

    /// Maps every valid key to a description of its valid values.
    let known: [String: String]
    private(set) var values: [String: Value] = [:]
    /// The `sources` section, which is separate because the user chooses its keys.
    private(set) var services = ServiceSettings()
    /// The user's home folder, which `~` stands for.
    var home: String?

    /// Handles an error in one entry of a file. If it does not rethrow, the entry is skipped.
    typealias ErrorHandler = (any Error) throws -> Void

    init(known: [String: String]) { self.known = known }

    /// Merges the YAML text of a settings file, overriding earlier values.
    ///
    /// - Parameter onError: receives the error for each invalid section or key.
    /// - Throws: `SettingsError` that names the key, or the line with a YAML syntax error.
    mutating func merge(yaml text: String, from file: String, _ onError: ErrorHandler = { throw $0 }) throws {
        let root: Node?
        do { root = try Yams.compose(yaml: text) } catch {
            throw SettingsError(
                "\(file) is not valid YAML: \("\(error)".replacing("\n", with: " ")); correct that line")
        }
        guard let root, root != Node("", Tag(.null)) else { return }
        guard case .mapping(let sections) = root else {
            throw SettingsError("\(file) has no sections; write for example: node: { name: vm1 }")
        }
        for (section, content) in sections {
            do { try merge(section.string ?? "?", content, from: file, onError) } catch { try onError(error) }
        }
    }

    /// Reads a setting, or a section with everything below it. Each dot of a key may be written as a dot or
    /// as a level of the file: `web.tls.key_file: x` equals `web: { tls: { key_file: x } }`.
    private mutating func merge(
        _ key: String, _ content: Node, from file: String, _ onError: ErrorHandler
    ) throws {
        if key == "sources" { return try services.merge(content, from: file) }
        if known[key] != nil {
            guard values[key]?.origin != file else {
                throw SettingsError("\(key) is set twice in \(file); remove one of them")
            }
            return try set(key, Self.texts(content), from: file)
        }
        guard known.keys.contains(where: { $0.hasPrefix(key + ".") }) else {
            let sections = known.keys.compactMap { $0.split(separator: ".").first.map(String.init) }
            throw unknown(
                key, in: file, of: key.contains(".") ? Set(known.keys) : Set(sections + ["sources"]))
        }
        if case .scalar(let scalar) = content, scalar.string.isEmpty { return }
        guard case .mapping(let entries) = content else {
            throw SettingsError("\(key) in \(file) is not a section; write for example: \(key): { … }")
        }
        for (name, value) in entries {
            do { try merge("\(key).\(name.string ?? "?")", value, from: file, onError) } catch {
                try onError(error)
            }
        }
    }

    /// Merges environment variables, overriding earlier values. `ARBUTUS_CLUSTER_LISTEN` sets
    /// `cluster.listen`, and lists are separated by commas. Unknown `ARBUTUS_` variables are ignored.
    mutating func merge(environment: [String: String]) throws {
        for key in known.keys.sorted() {
            let name = Self.variable(key)
            guard let text = environment[name] else { continue }
            try set(
                key, text.split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }, from: name)
            values[key]?.unsplit = text
        }
        try services.merge(environment: environment)
    }

    /// Returns the `ARBUTUS_` variables that match no setting, such as misspelled ones.
    func unknownVariables(_ environment: [String: String]) -> [String] {
        // The client commands, the build and the tests use these variables.
        let others = [
            "ARBUTUS_NODES", "ARBUTUS_TOKEN", "ARBUTUS_WARNINGS", "ARBUTUS_HOLD", "ARBUTUS_PLAN_SCENES",
            "ARBUTUS_TEST_ENGINE",
        ]
        let names = Set(known.keys.map(Self.variable) + others)
        return environment.keys.filter {
            $0.hasPrefix("ARBUTUS_") && !names.contains($0) && !services.knows($0)
        }.sorted()
    }

    private static func variable(_ key: String) -> String {
        "ARBUTUS_" + key.replacing(".", with: "_").uppercased()
    }

    /// Sets one value, overriding an earlier one.
    ///
    /// - Throws: `SettingsError` when there is no such key.
    mutating func set(_ key: String, _ texts: [String]?, from origin: String) throws {
        guard known[key] != nil else { throw unknown(key, in: origin, of: Set(known.keys)) }
        guard let texts else {
            throw SettingsError(
                "\(key) in \(origin) is a nested structure, not a value; use \(known[key] ?? "a value")")
        }
        values[key] = Value(texts: texts, origin: origin)
    }

    /// Returns a value that may contain a password, or nil if it is not set. Commas are kept, and error
    /// messages omit the value.
    func secret(_ key: String) throws -> String? {
        guard let value = values[key] else { return nil }
        guard let text = value.unsplit ?? value.texts.first, value.unsplit != nil || value.texts.count == 1,
            !text.isEmpty
        else { throw SettingsError("\(key) (\(value.origin)): use \(known[key] ?? "a value")", key: key) }
        return text
    }

    /// The single text of a key; nil when it was not given.
    func text(_ key: String) throws -> String? {
        guard let value = values[key] else { return nil }
        guard value.texts.count == 1, let text = value.texts.first, !text.isEmpty else {
            throw invalidValue(key, value.texts.joined(separator: ", "))
        }
        return text
    }

    /// The path of a key, in which `~` is the home folder; nil when it was not given.
    func path(_ key: String) throws -> String? { try text(key).map { try path($0, key) } }

    /// Expands a leading `~` in a path, because no shell does that for settings.
    func path(_ text: String, _ key: String) throws -> String {
        guard !text.hasPrefix("$") else {
            throw invalidValue(key, text, because: "because variables are not expanded in settings")
        }
        let path = HomeFolder.path(text, environment: home.map { ["HOME": $0] } ?? [:])
        guard !path.hasPrefix("~") else {
            throw invalidValue(
                key, text, because: "because the user named after ~ does not exist")
        }
        return path
    }

    /// Removes a value, so that its default applies.
    mutating func forget(_ key: String) { values[key] = nil }

    /// The texts of a list; nil when it was not given.
    func list(_ key: String) -> [String]? { values[key]?.texts.filter { !$0.isEmpty } }

    /// The error for a value that the key does not take.
    func invalidValue(_ key: String, _ text: String, because reason: String = "") -> SettingsError {
        let origin = values[key].map { " (\($0.origin))" } ?? ""
        let why = reason.isEmpty ? "" : ", \(reason)"
        return SettingsError(
            "\(key): \(RequestError.quoted(text)) is not allowed\(origin)\(why); use "
                + "\(known[key] ?? "a value")", key: key)
    }

    private func unknown(_ key: String, in origin: String, of keys: Set<String>) -> SettingsError {
        SettingsError(
            "there is no setting \(RequestError.quoted(key)) (\(origin)); use one of "
                + keys.sorted().joined(separator: ", "))
    }

    private static func texts(_ node: Node) -> [String]? {
        switch node {
        case .scalar(let scalar): [scalar.string]
        case .sequence(let items): items.allSatisfy { $0.string != nil } ? items.compactMap(\.string) : nil
        default: nil
        }
    }
}
