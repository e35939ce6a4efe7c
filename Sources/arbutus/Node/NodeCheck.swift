import ArgumentParser
import CDispatch
import Cluster
import Foundation
import NodeRuntime

/// Collects the errors and warnings for `arbutus node --check`. Unlike a real start, it continues after the
/// first error.
struct NodeCheck {
    private(set) var errors: [String] = []
    private(set) var warnings: [String] = []
    /// What the tests of the seeds have found to be in order, or could not test.
    private var notes: [String] = []

    /// Reads the settings, recording each invalid value and using its default instead. Returns nil if the
    /// remaining settings are still unusable.
    mutating func settings(
        of layers: (SettingsTable.ErrorHandler) throws -> SettingsTable,
        _ read: (SettingsTable) throws -> NodeSettings
    ) -> NodeSettings? {
        do {
            var table = try layers { errors.append("\($0)") }
            while true {
                do { return try read(table) } catch let error as SettingsError {
                    errors.append("\(error)")
                    guard let key = error.key, table.values[key] != nil else { return nil }
                    table.forget(key)
                }
            }
        } catch {
            errors.append("\(error)")
            return nil
        }
    }

    /// Runs one check. If it throws, records the error and returns nil.
    mutating func attempt<T>(_ body: () throws -> T) -> T? {
        do { return try body() } catch {
            let text = "\(error)"
            if !errors.contains(text) { errors.append(text) }
            return nil
        }
    }

    mutating func warn(_ texts: [String]) { warnings += texts }

    mutating func record(_ findings: [PreflightFinding]) {
        for finding in findings where !errors.contains(finding.text) {
            if finding.isFatal { errors.append(finding.text) } else { warnings.append(finding.text) }
        }
    }

    mutating func record(_ findings: [SeedFinding]) {
        warnings += findings.filter(\.isWarning).map(\.text)
        notes += findings.filter { !$0.isWarning }.map(\.text)
    }

    /// Prints what was found.
    ///
    /// - Throws: the exit code for wrong settings, when the node would not start.
    func report() throws {
        for text in notes { try Terminal.print(Terminal.printable(text)) }
        for text in errors { Terminal.say("error: " + Terminal.printable(text)) }
        for text in warnings { Terminal.say("warning: " + Terminal.printable(text)) }
        guard errors.isEmpty else { throw ExitCode(ExitStatus.usage) }
        try Terminal.print(warnings.isEmpty ? "the node can start" : "the node can start; see the warnings")
    }
}

/// Finds settings that are valid but deserve a warning.
enum SettingsAdvice {
    /// - Parameters:
    ///   - file: the settings file, if any.
    ///   - table: all settings as they were written.
    static func warnings(
        _ table: SettingsTable, from file: String?, _ environment: [String: String]
    ) -> [String] {
        let unknown = table.unknownVariables(environment).map {
            "ignoring unknown setting \($0); see arbutus node --help for the settings"
        }
        return unknown + [file.flatMap { exposedPassword(table, in: $0) }].compactMap(\.self)
            + literalTildes(table) + exposedTLSKey(table)
    }

    /// Warns if a node listens on IPv4 only, although it advertises an IPv6 address or has only such seeds.
    static func ipVersionWarnings(_ settings: NodeSettings) -> [String] {
        guard settings.listen.isIPv4 else { return [] }
        let conflict: String
        if let advertise = settings.advertise, advertise.isIPv6 {
            conflict = "cluster.advertise is the IPv6 address \(advertise)"
        } else {
            guard !settings.seeds.isEmpty, settings.seeds.allSatisfy(\.isIPv6) else { return [] }
            conflict = "all of cluster.seeds are IPv6 addresses"
        }
        let host = settings.keyFile == nil ? "::1" : "::"
        return [
            "cluster.listen: \(settings.listen) accepts IPv4 only, but \(conflict); set cluster.listen to "
                + "\(HostPort(host: host, port: settings.listen.port))"
        ]
    }

    private static func exposedTLSKey(_ table: SettingsTable) -> [String] {
        var info = stat()
        guard let path = (table.values["web.tls.key_file"]?.texts.first).map({ HomeFolder.path($0) }),
            stat(path, &info) == 0, !SecretFile.isPrivate(info)
        else { return [] }
        return ["other users can read the TLS key \(path); run: chmod 600 \(path)"]
    }

    /// Warns if a settings file that other users can read contains a password.
    private static func exposedPassword(_ table: SettingsTable, in file: String) -> String? {
        var info = stat()
        guard let value = table.values["share.postgres"], value.origin == file, stat(file, &info) == 0,
            info.st_mode & 0o044 != 0,
            value.texts.contains(where: { $0.contains(/:\/\/[^\/@]*:[^\/@]+@|password *=/) })
        else { return nil }
        return
            "other users can read \(file), which holds the password of share.postgres; run: chmod 600 \(file)"
    }

    /// Warns of folders named `~`. Earlier releases did not expand `~`, and may have left data there.
    private static func literalTildes(_ table: SettingsTable) -> [String] {
        ["node.data", "outputs.store"].compactMap { key in
            guard let text = table.values[key]?.texts.first, text.hasPrefix("~"),
                access("./" + text, F_OK) == 0
            else { return nil }
            let here = FileManager.default.currentDirectoryPath
            return "\(key): \(text) now expands to \(HomeFolder.path(text)). An earlier version left data in "
                + "\(here)/\(text); to keep that data, stop this node and move it to the new path"
        }
    }
}
