/// A warning of a job, as nodes and `arbutus run --json-lines` tell it.
public struct WarningReport: Codable, Equatable, Sendable {
    /// What it is about (Commands.md, JSON lines).
    public var code: String
    /// Ids of the scenes that it is about; none when it is about the job.
    public var scenes: [String]
    /// The whole sentence, for people.
    public var text: String

    package init(code: String, scenes: [String], text: String) {
        (self.code, self.scenes, self.text) = (code, scenes, text)
    }
}

/// All warnings of a job.
public struct WarningsReport: Codable, Equatable, Sendable {
    public var warnings: [WarningReport]

    package init(_ warnings: [WarningReport]) { self.warnings = warnings }
}
