/// A warning about a job, as the HTTP API and `arbutus run --json-lines` report it.
public struct WarningReport: Codable, Equatable, Sendable {
    /// Identifies the kind of warning (Commands.md, JSON lines).
    public var code: String
    /// Ids of the scenes that it is about; none when it is about the job.
    public var scenes: [String]
    /// The human-readable message.
    public var text: String

    package init(code: String, scenes: [String], text: String) {
        self.code = code
        self.scenes = scenes
        self.text = text
    }
}

/// All warnings of a job.
public struct WarningsReport: Codable, Equatable, Sendable {
    public var warnings: [WarningReport]

    package init(_ warnings: [WarningReport]) { self.warnings = warnings }
}
