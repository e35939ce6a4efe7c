/// A warning for the user of a job, with a category and the affected scenes.
public struct JobWarning: Codable, Hashable, Sendable {
    /// The category of a warning.
    public enum Code: String, Codable, Sendable {
        /// The interpretation of the listed scenes may be wrong.
        case scene
        /// The polygons or points for zonal statistics have a problem.
        case fields
        /// The search lacks satellite passes, or took them from another catalogue.
        case search
        /// Scenes were excluded by date or cloud cover.
        case scenesLeftOut = "scenes_left_out"
        /// Scenes that a search found, and that cannot be used.
        case scenesUnusable = "scenes_unusable"
        /// Some given files or folders are not scenes.
        case notScenes = "not_scenes"
        /// An expression or a statistic over time may be misleading.
        case time
        /// A user's function may not give what was intended.
        case function
    }

    public let code: Code
    public let text: String
    /// The IDs of the affected scenes, or none if the warning concerns the whole job.
    public var scenes: [String] = []

    /// The IDs of the search results that could not be read.
    public var unreadable: [String]?

    /// A warning that names no scene yet.
    public init(_ code: Code, _ text: String) {
        self.code = code
        self.text = text
    }

    /// The message, prefixed by the first few scene IDs.
    public var sentence: String {
        guard let first = scenes.first else { return text }
        var others = scenes.dropFirst().prefix(3).joined(separator: ", ")
        if scenes.count > 4 { others += " and \(scenes.count - 4) more" }
        return "scene \(first)\(others.isEmpty ? "" : " (likewise \(others))"): \(text)"
    }
}
