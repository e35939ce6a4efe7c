import ArgumentParser
import Cluster
import Foundation
import Mosaic
import NodeRuntime

/// What `arbutus node --check` says: all that a start would complain of, and not the first of it alone.
struct NodeCheck {
    private(set) var errors: [String] = []
    private(set) var warnings: [String] = []

    /// The settings as far as they make sense: a wrong value is said, and its default taken instead. Nil when
    /// no node can be made of the rest.
    mutating func settings(
        of layers: (SettingsTable.Complaint) throws -> SettingsTable,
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

    /// Notes an error in something that can be left out.
    mutating func attempt<T>(_ body: () throws -> T) -> T? {
        do { return try body() } catch {
            let text = "\(error)"
            if !errors.contains(text) { errors.append(text) }
            return nil
        }
    }

    mutating func warn(_ texts: [String]) { warnings += texts }

    mutating func take(_ findings: [PreflightFinding]) {
        for finding in findings where !errors.contains(finding.text) {
            if finding.isFatal { errors.append(finding.text) } else { warnings.append(finding.text) }
        }
    }

    /// Prints what was found.
    ///
    /// - Throws: the exit code for wrong settings, when the node would not start.
    func report() throws {
        for text in errors { Terminal.say("error: " + Terminal.printable(text)) }
        for text in warnings { Terminal.say("warning: " + Terminal.printable(text)) }
        guard errors.isEmpty else { throw ExitCode(ExitStatus.usage) }
        try Terminal.print(warnings.isEmpty ? "the node can start" : "the node can start; see the warnings")
    }
}

/// What is worth a warning in settings that are valid.
enum SettingsAdvice {
    /// - Parameters:
    ///   - file: the settings file; nil: none.
    ///   - table: all settings as they were written.
    static func warnings(
        _ table: SettingsTable, from file: String?, _ environment: [String: String]
    ) -> [String] {
        let unknown = table.unknownVariables(environment).map {
            "ignoring unknown setting \($0); see arbutus node --help for the settings"
        }
        return unknown + [file.flatMap { openSecret(table, in: $0) }].compactMap(\.self)
            + literalTildes(table) + openTLSKey(table)
    }

    private static func openTLSKey(_ table: SettingsTable) -> [String] {
        var facts = stat()
        guard let path = (table.values["web.tls.key_file"]?.texts.first).map({ HomeFolder.path($0) }),
            stat(path, &facts) == 0, !SecretFile.isClosed(facts)
        else { return [] }
        return ["other users can read the TLS key \(path); run: chmod 600 \(path)"]
    }

    /// A file that others may read should hold no password.
    private static func openSecret(_ table: SettingsTable, in file: String) -> String? {
        var facts = stat()
        guard let value = table.values["share.postgres"], value.origin == file, stat(file, &facts) == 0,
            facts.st_mode & 0o044 != 0,
            value.texts.contains(where: { $0.contains(/:\/\/[^\/@]*:[^\/@]+@|password *=/) })
        else { return nil }
        return
            "other users can read \(file), which holds the password of share.postgres; run: chmod 600 \(file)"
    }

    /// Earlier versions took `~` for the name of a folder, and may have left data there.
    private static func literalTildes(_ table: SettingsTable) -> [String] {
        ["node.data", "outputs.store"].compactMap { key in
            guard let text = table.values[key]?.texts.first, text.hasPrefix("~"),
                access("./" + text, F_OK) == 0
            else { return nil }
            let here = FileManager.default.currentDirectoryPath
            return "\(key): \(text) now means \(HomeFolder.path(text)). An earlier version left data in "
                + "\(here)/\(text); stop this node and move that folder there, if it is needed"
        }
    }
}
