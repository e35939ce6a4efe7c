import Foundation
import Mosaic
import Yams

/// A setting that was given wrongly: which key, which value, what is allowed.
struct SettingsError: Error, Equatable, CustomStringConvertible {
    let description: String
    /// The key whose value is wrong, where one is.
    let key: String?

    init(_ description: String, key: String? = nil) { (self.description, self.key) = (description, key) }
}

/// Settings by dotted key (`cluster.listen`), each with where it came from. Later layers hide earlier ones:
/// file < `ARBUTUS_*` environment < flags (Settings.md, Where settings come from).
struct SettingsTable {
    /// Texts of one key; a list has several, and a plain value one.
    struct Value: Equatable {
        var texts: [String]
        /// A variable's text as it stands, for keys that take no list.
        var whole: String?
        /// For messages: `node.yaml`, `ARBUTUS_NODE_NAME`, `--name`.
        var origin: String
    }

    /// Every key that there is, and what it takes.
    let known: [String: String]
    private(set) var values: [String: Value] = [:]
    /// Section `sources`, whose keys are names of the user's.
    private(set) var services = ServiceSettings()
    /// The user's home folder, which `~` stands for.
    var home: String?

    /// Takes an error in one place of a file; what it does not throw on is left out.
    typealias Complaint = (any Error) throws -> Void

    init(known: [String: String]) { self.known = known }

    /// Lays the YAML text of a configuration file over what is there.
    ///
    /// - Parameter complain: told of each section and key that is wrong.
    /// - Throws: `SettingsError` that names the key, or the line where the file is no YAML.
    mutating func lay(yaml text: String, from file: String, _ complain: Complaint = { throw $0 }) throws {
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
            do { try lay(section.string ?? "?", content, from: file, complain) } catch { try complain(error) }
        }
    }

    /// Reads a setting, or a section with everything below it. Each dot of a key may be written as a dot or
    /// as a level of the file: `web.tls.key_file: x` equals `web: { tls: { key_file: x } }`.
    private mutating func lay(
        _ key: String, _ content: Node, from file: String, _ complain: Complaint
    ) throws {
        if key == "sources" { return try services.lay(content, from: file) }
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
            do { try lay("\(key).\(name.string ?? "?")", value, from: file, complain) } catch {
                try complain(error)
            }
        }
    }

    /// Lays environment variables over what is there: `ARBUTUS_CLUSTER_LISTEN` is `cluster.listen`; lists
    /// are separated by commas. Others that begin with `ARBUTUS_` are left alone.
    mutating func lay(environment: [String: String]) throws {
        for key in known.keys.sorted() {
            let name = Self.variable(key)
            guard let text = environment[name] else { continue }
            try set(
                key, text.split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }, from: name)
            values[key]?.whole = text
        }
        try services.lay(environment: environment)
    }

    /// Variables that look like settings and are none, such as misspelled ones.
    func unknownVariables(_ environment: [String: String]) -> [String] {
        // Of the client commands, of the build and of tests.
        let others = ["ARBUTUS_NODES", "ARBUTUS_TOKEN", "ARBUTUS_WARNINGS", "ARBUTUS_HOLD"]
        let names = Set(known.keys.map(Self.variable) + others)
        return environment.keys.filter {
            $0.hasPrefix("ARBUTUS_") && !names.contains($0) && !services.knows($0)
        }.sorted()
    }

    private static func variable(_ key: String) -> String {
        "ARBUTUS_" + key.replacing(".", with: "_").uppercased()
    }

    /// Lays one value over what is there.
    ///
    /// - Throws: `SettingsError` when there is no such key.
    mutating func set(_ key: String, _ texts: [String]?, from origin: String) throws {
        guard known[key] != nil else { throw unknown(key, in: origin, of: Set(known.keys)) }
        guard let texts else {
            throw SettingsError("\(key) in \(origin) is not a value; use \(known[key] ?? "a value")")
        }
        values[key] = Value(texts: texts, origin: origin)
    }

    /// The text of a key that may hold a password, commas and all: no message repeats it. Nil when it was not
    /// given.
    func secret(_ key: String) throws -> String? {
        guard let value = values[key] else { return nil }
        guard let text = value.whole ?? value.texts.first, value.whole != nil || value.texts.count == 1,
            !text.isEmpty
        else { throw SettingsError("\(key) (\(value.origin)): use \(known[key] ?? "a value")", key: key) }
        return text
    }

    /// The single text of a key; nil when it was not given.
    func text(_ key: String) throws -> String? {
        guard let value = values[key] else { return nil }
        guard value.texts.count == 1, let text = value.texts.first, !text.isEmpty else {
            throw wrong(key, value.texts.joined(separator: ", "))
        }
        return text
    }

    /// The path of a key, in which `~` is the home folder; nil when it was not given.
    func path(_ key: String) throws -> String? { try text(key).map { try path($0, key) } }

    /// A path that may begin with `~`: no shell reads settings.
    func path(_ text: String, _ key: String) throws -> String {
        guard !text.hasPrefix("$") else {
            throw wrong(key, text, because: "because settings know no variables")
        }
        let path = HomeFolder.path(text, environment: home.map { ["HOME": $0] } ?? [:])
        guard !path.hasPrefix("~") else {
            throw wrong(key, text, because: "because there is no such user, whose home folder ~ would be")
        }
        return path
    }

    /// Forgets a value: the default counts.
    mutating func forget(_ key: String) { values[key] = nil }

    /// The texts of a list; nil when it was not given.
    func list(_ key: String) -> [String]? { values[key]?.texts.filter { !$0.isEmpty } }

    /// The error for a value that the key does not take.
    func wrong(_ key: String, _ text: String, because reason: String = "") -> SettingsError {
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
        case .sequence(let items):
            items.reduce(into: [String]?.some([])) { texts, item in
                guard let text = item.string else {
                    texts = nil
                    return
                }
                texts?.append(text)
            }
        default: nil
        }
    }
}
