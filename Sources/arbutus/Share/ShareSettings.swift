import DataShare
import Foundation

/// The `share:` section of a node's settings, which configures the team's PostgreSQL database.
struct ShareSettings: Equatable {
    var address: PostgresAddress
    /// The public URL of the cluster's HTTP API, without a trailing slash. If nil, the node's URL is used.
    var url: String?
    /// The largest area that a request from the database may cover, in square kilometres.
    var largestArea: Double
    /// The catalogue that is searched for requests in the database's `overlays` table.
    var overlayCatalogue: String

    static let validValues: [String: String] = [
        "share.postgres":
            "the URL of a PostgreSQL database, such as postgresql://arbutus@db.example.org/team",
        "share.url":
            "the URL at which browsers reach this node or its proxy, such as https://mosaics.example.org",
        "share.largest_area":
            "a number above 0: the largest area in km² that a request from the database may cover",
        "share.overlay_catalogue": "the name of a catalogue in the sources section, such as earthdaily",
    ]

    /// The URL plus a job id and file name must fit the 255-character database column `overlays.file_path`.
    private static let maxURLBytes = 160

    /// Returns nil if no database is configured.
    ///
    /// - Throws: `SettingsError` with the key and what is allowed; it never repeats the address of the
    ///   database.
    init?(_ table: SettingsTable, catalogues: [String]) throws {
        guard let text = try table.secret("share.postgres") else { return nil }
        do { address = try PostgresAddress(text) } catch {
            throw SettingsError("share.postgres: \(error)", key: "share.postgres")
        }
        url = try table.text("share.url").map { text in
            guard text.wholeMatch(of: /https?:\/\/[^\s\/?#]+[^\s?#]*/) != nil,
                text.utf8.count <= Self.maxURLBytes
            else { throw table.invalidValue("share.url", text) }
            return text.hasSuffix("/") ? String(text.dropLast()) : text
        }
        let area = try table.text("share.largest_area") ?? "250000"
        guard let number = Double(area), number > 0, number.isFinite else {
            throw table.invalidValue("share.largest_area", area)
        }
        largestArea = number
        overlayCatalogue = try table.text("share.overlay_catalogue") ?? "earthdaily"
        guard catalogues.contains(overlayCatalogue) else {
            throw table.invalidValue(
                "share.overlay_catalogue", overlayCatalogue,
                because: "because there is no catalogue of that name")
        }
    }
}
