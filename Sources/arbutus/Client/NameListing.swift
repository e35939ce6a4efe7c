import API
import NodeState

/// Formats the names of results as text tables.
enum NameListing {
    /// Returns a table with one row per name.
    static func text(_ names: [NameReport]) -> String {
        var table = Table([.left, .left, .left, .right, .left, .left, .left, .left])
        table.add("name", "state", "job", "age", "every", "next", "owner", "error")
        for name in names {
            table.add(
                name.name, name.state.rawValue, name.jobID.map { String($0.prefix(12)) } ?? "–", age(name),
                name.every ?? "–",
                JobListing.time(name.next) ?? "–", name.owner ?? "–",
                (name.error ?? wait(name) ?? name.warning).map(OptionMarkup.withFlags) ?? "")
        }
        return table.text
    }

    /// Returns the details of one name.
    static func text(_ name: NameReport) -> String {
        var table = Table([.left, .left])
        let rows: [(String, String?)] = [
            ("name", name.name), ("owner", name.owner), ("state", name.state.rawValue),
            ("error", name.error.map(OptionMarkup.withFlags)), ("warning", name.warning),
            ("waits for", name.waitsFor), ("check", name.wait), ("age", age(name)), ("every", name.every),
            ("last check", JobListing.time(name.checked)), ("next check", JobListing.time(name.next)),
        ]
        for case (let label, let value?) in rows { table.add(label, value) }
        for (number, version) in name.versions.enumerated() {
            let state = version.jobID == name.jobID ? "current" : version.state
            table.add(
                number == 0 ? "versions" : "",
                "\(version.jobID)  \(JobListing.time(version.time) ?? version.time)  \(state)")
        }
        return table.text
    }

    private static func wait(_ name: NameReport) -> String? {
        name.wait ?? name.waitsFor.map { "waits for \($0)" }
    }

    private static func age(_ name: NameReport) -> String {
        name.ageSeconds.map { DurationText.of(Double($0)) } ?? "–"
    }
}
