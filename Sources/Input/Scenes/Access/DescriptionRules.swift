import Mosaic

/// Holds what describing one scene needs to know about the job's other scenes and its models.
struct DescriptionRules: Codable, Sendable {
    /// The bands that the job reads, or nil for all.
    var needed: Set<String>?
    var ownBands: [String] = []
    /// The needed bands that any scene has.
    var known: Set<String> = []
    var models: [String: PlannedModel]?
    var checksRadiometry = false
    var appliesOwnMasks = false
    /// Is set if a scene needs only some of the bands.
    var groups: BandGroups?
}
