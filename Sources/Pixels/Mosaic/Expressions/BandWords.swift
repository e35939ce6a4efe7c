/// What the scenes of a job say of the words in its formulas (Recognition.md, Names of bands). No part of a
/// written request: planning finds it out, and the plan keeps `own`.
public struct BandWords: Hashable, Sendable {
    /// Codes and names of indices that are bands under this very name, such as a finished `ndvi`.
    public var own: Set<String> = []
    /// The names that the scenes have for their bands; nil: nobody has looked, and any name may be one.
    public var known: Set<String>?

    public init() {}
}
