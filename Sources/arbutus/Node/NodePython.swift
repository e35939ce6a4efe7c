import Foundation
import Functions

/// Sets up the sandboxed Python of a node, if its settings name an interpreter.
extension NodeSettings {
    /// - Parameter config: the path of the settings file, which may hold passwords.
    /// - Throws: `SettingsError` unless the interpreter works in the sandbox.
    func pythonSetup(config: String?) throws -> PythonSetup? {
        guard let python else { return nil }
        let hidden =
            [data, outputs] + sceneRoots + Self.files(namedIn: texts + [config].compactMap(\.self))
            + Self.filesOfLibraries
        do { return try PythonSetup(sandboxed: python, hiding: hidden, folder: NSTemporaryDirectory()) } catch
        {
            throw SettingsError("work.python: \(error). Fix this problem, or remove the setting")
        }
    }

    /// Returns every file that these texts may name, also as a parameter of a URL. So a new setting cannot be
    /// forgotten here.
    private static func files(namedIn texts: [String]) -> [String] {
        let words = texts.flatMap { $0.split(whereSeparator: { "=&?' ".contains($0) }) }
        return (texts + words.map { $0.removingPercentEncoding ?? String($0) }).map { HomeFolder.path($0) }
            .filter { path in
                var status = stat()
                return stat(path, &status) == 0 ? status.st_mode & S_IFMT == S_IFREG : path.hasPrefix("/")
            }
    }

    /// Libraries find credentials through environment variables, and in the dot files of the home folder.
    private static var filesOfLibraries: [String] {
        let home = HomeFolder.path("~")
        let entries = (try? FileManager.default.contentsOfDirectory(atPath: home)) ?? []
        // The node removes credentials from its variables, and this file has them as they were at its start.
        let initial = FileHandle(forReadingAtPath: "/proc/self/environ")?.readDataToEndOfFile() ?? Data()
        let values = initial.split(separator: 0).map {
            String(String(decoding: $0, as: UTF8.self).drop { $0 != "=" }.dropFirst())
        }
        // Variables also name programs and shared libraries, which the interpreter may need.
        let named = files(namedIn: values + ProcessInfo.processInfo.environment.values).filter {
            access($0, F_OK) == 0 && access($0, X_OK) != 0 && !$0.hasSuffix(".so") && !$0.contains(".so.")
        }
        return named + entries.filter { $0.hasPrefix(".") }.map { "\(home)/\($0)" }
    }
}
