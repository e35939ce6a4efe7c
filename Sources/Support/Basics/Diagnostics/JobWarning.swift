/// Something that the user of a job should know, and what it is about.
public struct JobWarning: Codable, Hashable, Sendable {
    /// What it is about.
    public enum Code: String, Codable, Sendable {
        /// How the scenes that it names were read.
        case scene
        /// The fields of a table.
        case fields
        /// The search, which lacks passes or filled them from another catalogue.
        case search
        /// Scenes of other dates, or with more clouds, than were asked for.
        case scenesLeftOut = "scenes_left_out"
        /// Scenes that a search found, and that cannot be used.
        case scenesUnusable = "scenes_unusable"
        /// Files and folders that were given, and are no scenes.
        case notScenes = "not_scenes"
        /// What an expression or a statistic over time may be taken for.
        case time
    }

    public let code: Code
    public let text: String
    /// Ids of the scenes that it is about; none when it is about the job.
    public var scenes: [String] = []

    /// A warning that names no scene yet.
    public init(_ code: Code, _ text: String) { (self.code, self.text) = (code, text) }

    /// For people: the text after the first few of its scenes.
    public var sentence: String {
        guard let first = scenes.first else { return text }
        var others = scenes.dropFirst().prefix(3).joined(separator: ", ")
        if scenes.count > 4 { others += " and \(scenes.count - 4) more" }
        return "scene \(first)\(others.isEmpty ? "" : " (likewise \(others))"): \(text)"
    }
}
