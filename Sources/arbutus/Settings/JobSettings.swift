/// Parses the `jobs:` section of a node's settings, which says how long finished jobs are kept.
enum JobSettings {
    /// Describes the valid values of `jobs.keep`, for error messages.
    static let validValues =
        "a time from 1h to 3650d, such as 12h, 30d or 8w; by default, finished jobs are kept"

    private static let units: [Character: Double] = ["h": 3600, "d": 86_400, "w": 7 * 86_400]
    private static let allowed = 3600.0...3650 * 86_400

    /// Returns the seconds after which finished jobs are deleted, or nil to keep them.
    ///
    /// - Throws: `SettingsError` with the key, the value, and what is allowed.
    static func keep(_ table: SettingsTable) throws -> Double? {
        guard let text = try table.text("jobs.keep") else { return nil }
        guard let unit = text.last.flatMap({ units[$0] }), let count = Int(text.dropLast()),
            allowed.contains(Double(count) * unit)
        else { throw table.invalidValue("jobs.keep", text) }
        return Double(count) * unit
    }
}
