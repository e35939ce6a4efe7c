import Requests

/// Holds the job-wide settings for turning scene drafts into scenes. They are sent with each batch of drafts,
/// so that another node can do this without seeing the job's other scenes and machine learning models. A
/// draft is a scene as known from names and metadata.
struct DescriptionRules: Codable, Sendable {
    /// The bands that the job reads, or nil for all.
    var needed: Set<String>?
    /// The names that mean a band stored in the scenes, although they are also band codes or built-in
    /// indices.
    var ownBands: [String] = []
    /// The needed bands that any scene has.
    var known: Set<String> = []
    var models: [String: PlannedModel]?
    var checksRadiometry = false
    /// Whether the user's cloud masks (`mask_file`) are attached to the scenes.
    var appliesOwnMasks = false
    /// The groups of bands that are read together, if a scene needs only some of the job's bands.
    var groups: BandGroups?
}
