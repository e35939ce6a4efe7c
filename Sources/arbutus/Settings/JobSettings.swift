import Basics

/// Parses the `jobs:` section of a node's settings, which says how long finished jobs are kept.
enum JobSettings {
    /// Describes the valid values of `jobs.keep`, for error messages.
    static let validValues =
        "a time from 1h to 3650d, such as 12h, 30d or 8w; by default, finished jobs are kept"

    private static let allowed = 3600...3650 * 86_400

    /// Returns the seconds after which finished jobs are deleted, or nil to keep them.
    ///
    /// - Throws: `SettingsError` with the key, the value, and what is allowed.
    static func keep(_ table: SettingsTable) throws -> Double? {
        guard let text = try table.text("jobs.keep") else { return nil }
        // Minutes are refused, because somebody who meant months would lose results.
        guard let seconds = IntervalText.seconds(text), allowed.contains(seconds), !text.hasSuffix("m")
        else { throw table.invalidValue("jobs.keep", text) }
        return Double(seconds)
    }
}
