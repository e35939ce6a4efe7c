/// Section `jobs:` of the settings: how long finished ones stay.
enum JobSettings {
    /// What `jobs.keep` takes.
    static let times = "a time from 1h to 3650d, such as 12h, 30d or 8w; without it finished jobs stay"

    private static let units: [Character: Double] = ["h": 3600, "d": 86_400, "w": 7 * 86_400]
    private static let allowed = 3600.0...3650 * 86_400

    /// Seconds after which finished jobs are deleted; nil: never.
    ///
    /// - Throws: `SettingsError` with the key, the value, and what is allowed.
    static func keep(_ table: SettingsTable) throws -> Double? {
        guard let text = try table.text("jobs.keep") else { return nil }
        guard let unit = text.last.flatMap({ units[$0] }), let count = Int(text.dropLast()),
            allowed.contains(Double(count) * unit)
        else { throw table.wrong("jobs.keep", text) }
        return Double(count) * unit
    }
}
