import Basics
import Foundation

/// Reads the text of the YAML settings file given with `--config`.
enum SettingsFile {
    /// - Throws: `SettingsError` if the file cannot be read or is not text.
    static func text(_ path: String) throws -> String {
        guard access(path, R_OK) == 0 else {
            throw SettingsError(
                "cannot read the settings \(path): \(String(cString: strerror(errno))); use "
                    + "--config with a YAML file")
        }
        guard let bytes = FileManager.default.contents(atPath: path) else {
            throw SettingsError("the settings path \(path) is not a file; use --config with a YAML file")
        }
        guard let text = String(ofFile: bytes) else {
            throw SettingsError("the settings file \(path) is not text; save it as YAML in UTF-8")
        }
        return text
    }
}
