import Foundation
import Functions

/// Sets up the sandboxed Python of a node, if its settings name an interpreter.
extension NodeSettings {
    /// - Parameter config: the path of the settings file, which may hold passwords.
    /// - Throws: `SettingsError` unless the interpreter works in the sandbox.
    func pythonSetup(config: String?) throws -> PythonSetup? {
        guard let python else { return nil }
        let hidden =
            [data, outputs] + sceneRoots + tlsFiles + [keyFile, tokenFile, config].compactMap(\.self)
        do { return try PythonSetup(sandboxed: python, hiding: hidden, folder: NSTemporaryDirectory()) } catch
        {
            throw SettingsError("work.python: \(error). Fix this problem, or remove the setting")
        }
    }
}
