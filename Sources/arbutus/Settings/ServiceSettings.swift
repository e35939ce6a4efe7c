import Basics
import Cluster
import Services
import Yams

/// Parses the `sources:` section of the settings, which configures STAC catalogues by name. It can add
/// catalogues, or point built-in ones at another URL, such as a mirror.
///
///     sources:
///       mine: { url: "https://stac.example.org", collections: [sentinel-2-l2a], token_file: /etc/token }
struct ServiceSettings: Equatable {
    private var services = SceneService.builtIn

    /// Every value that was set.
    private(set) var texts: [String] = []

    var list: ServiceList { ServiceList(services) }

    /// Maps each key of a catalogue to a description of its valid values.
    private static let known = [
        "url": "the URL of a STAC API, such as https://stac.example.org/v1",
        "collections": "a list of collection names in order of preference, such as [sentinel-2-l2a]",
        "tokens": "the URL that issues tokens for Azure blob containers",
        "storage":
            "the URL of object storage whose access keys are in the variables NAME_ACCESS_KEY_ID and "
            + "NAME_SECRET_ACCESS_KEY",
        "token_file": "the path of a file with a token for the API",
        "token_as": "bearer, the name of a header field such as X-Api-Key, or a parameter such as ?api_key",
        "token_hosts": "a list of file servers that take the token, such as [data.example.org]",
        "connections": "the number of requests that the service's file server accepts at a time: 1 to 64",
        "cluster_connections":
            "the number of requests that all nodes together may send for the service's files at a time: "
            + "1 to 1024",
    ]

    /// Merges the section from a settings file, overriding earlier values.
    ///
    /// - Throws: `SettingsError` that names the service and the key.
    mutating func merge(_ section: Yams.Node, from file: String) throws {
        if case .scalar(let scalar) = section, scalar.string.isEmpty { return }
        guard case .mapping(let entries) = section else {
            throw SettingsError(
                "the setting 'sources' in \(file) is not a section; write for example: sources: { mine: { "
                    + "url: https://… } }")
        }
        for (key, content) in entries {
            let name = key.string ?? "?"
            guard name.wholeMatch(of: /[a-z0-9][a-z0-9._-]{0,62}/) != nil, name != "nodes" else {
                throw SettingsError(
                    "sources in \(file): invalid service name \(RequestError.quoted(name)); use "
                        + "lowercase letters, digits and dashes")
            }
            guard case .mapping(let values) = content else {
                throw SettingsError("sources.\(name) in \(file) has no settings; it needs at least a url")
            }
            for (key, value) in values {
                let texts = value.array().compactMap(\.string)
                try set(name, key.string ?? "?", texts.isEmpty ? [value.string ?? ""] : texts, from: file)
            }
            guard services.contains(where: { $0.name == name && !$0.url.isEmpty }) else {
                throw SettingsError("sources.\(name) in \(file) has no url; add the URL of its STAC API")
            }
        }
    }

    /// Merges environment variables such as `ARBUTUS_SOURCES_EARTH_SEARCH_URL`, overriding earlier values.
    mutating func merge(environment: [String: String]) throws {
        guard environment.keys.contains(where: { $0.hasPrefix("ARBUTUS_SOURCES_") }) else { return }
        for name in services.map(\.name) {
            for key in Self.known.keys.sorted() {
                let variable = Self.variable(name, key)
                guard let text = environment[variable] else { continue }
                try set(name, key, text.split(separator: ",").map(String.init), from: variable)
            }
        }
    }

    /// Returns whether an environment variable is a setting of a known catalogue.
    func knows(_ variable: String) -> Bool {
        services.contains { service in
            Self.known.keys.contains { Self.variable(service.name, $0) == variable }
        }
    }

    private static func variable(_ name: String, _ key: String) -> String {
        "ARBUTUS_SOURCES_" + "\(name)_\(key)".uppercased().replacing(/[^A-Z0-9]/, with: "_")
    }

    private mutating func set(_ name: String, _ key: String, _ texts: [String], from origin: String) throws {
        func wrong(_ reason: String) -> SettingsError {
            SettingsError("sources.\(name).\(key) (\(origin)): \(reason)")
        }
        guard let meaning = Self.known[key] else {
            throw wrong(
                "there is no such setting; use one of \(Self.known.keys.sorted().joined(separator: ", "))")
        }
        self.texts += texts
        let text = texts.first ?? ""
        guard !text.isEmpty, texts.count == 1 || ["collections", "token_hosts"].contains(key) else {
            throw wrong("use \(meaning)")
        }
        if ["url", "tokens", "storage"].contains(key), text.wholeMatch(of: /https?:\/\/[^\s\/]+\S*/) == nil {
            throw wrong("invalid value \(RequestError.quoted(text)); use \(meaning)")
        }
        if !services.contains(where: { $0.name == name }) {
            services.append(SceneService(name: name, url: ""))
        }
        guard let index = services.firstIndex(where: { $0.name == name }) else { return }
        switch key {
        case "url": services[index].url = text
        case "collections": services[index].collections = texts
        case "tokens":
            services[index].access = .containerTokens
            services[index].files = text
        case "storage":
            services[index].access = .storageKeys
            services[index].files = text
        case "token_hosts": services[index].tokenHosts = texts
        case "token_as":
            guard let form = TokenForm(text) else {
                throw wrong("invalid value \(RequestError.quoted(text)); use \(meaning)")
            }
            services[index].tokenForm = form
        case "connections":
            guard let count = Int(text), (1...64).contains(count) else {
                throw wrong("invalid value \(RequestError.quoted(text)); use \(meaning)")
            }
            services[index].connections = count
        case "cluster_connections":
            guard let count = Int(text), (1...1024).contains(count) else {
                throw wrong("invalid value \(RequestError.quoted(text)); use \(meaning)")
            }
            services[index].clusterConnections = count
            // A node's record lists each catalogue twice, by its name and by its host.
            let maximum = EngineState.maxLimitedHosts / 2
            guard services.count(where: { $0.clusterConnections != nil }) <= maximum else {
                throw wrong(
                    "at most \(maximum) catalogues, including cdse, can have this "
                        + "setting; remove it from another one")
            }
        default: services[index].tokenFile = HomeFolder.path(text)
        }
    }
}
