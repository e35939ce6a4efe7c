public import Basics

/// What the values of a band or an output stand for. It travels from the inputs through the formulas into the
/// output files, from which the next job reads it (Description.md, Meaning).
public struct BandMeaning: Hashable, Sendable {
    /// Is nil for a plain measurement.
    public var kind: OutputKind?
    public var unit: String?
    /// The codes, names and colours of the classes, if they are known.
    public var classes: [OutputClass]?
    /// Whether only a formula or a `mode` suggests the classes, so that a job may still average them.
    public var isInferred = false
    /// Whether the values are unchanged samples of a band that nothing describes.
    package var mayBeClasses = false
    /// All possible values, if they are few.
    var codes: Set<Float>?
    /// Whether all pixels have the same value.
    var isScalar = false
    var isMean = false

    public init(
        kind: OutputKind? = nil, unit: String? = nil, classes: [OutputClass]? = nil, isInferred: Bool = false
    ) {
        self.kind = kind
        self.unit = unit
        self.classes = classes
        self.isInferred = isInferred
    }

    /// Reads the band object of a result's STAC item. Releases up to 0.7.0 did not write the kind.
    public init(recordedIn band: Json) {
        unit = band["unit"]?.string
        classes = band["arbutus:classes"]?.array.flatMap(OutputClass.list(in:))
        isInferred = band[ResultKeys.inferred] != nil
        let isClasses = classes != nil || band[ResultKeys.categorical] != nil
        kind =
            band[ResultKeys.kind]?.string.flatMap(OutputKind.init(rawValue:))
            ?? (isClasses ? .classes : unit == OutputKind.condition.unit ? .condition : nil)
            ?? OutputKind(datesIn: unit)
    }

    /// The members of a band in the STAC item of a result.
    public enum ResultKeys {
        /// Has the band's `OutputKind`.
        public static let kind = "arbutus:kind"
        /// Is present if the values are classes that no model has assigned.
        public static let categorical = "arbutus:categorical"
        /// Is present if the classes are inferred.
        public static let inferred = "arbutus:inferred"
    }
}

extension Band {
    /// The meaning of the band's values after resampling.
    ///
    /// - Parameter isAligned: whether its pixels are those of the job.
    package func meaning(isAligned: Bool) -> BandMeaning {
        var meaning = BandMeaning(kind: kind ?? dateKind ?? (isClasses == true ? .classes : nil), unit: unit)
        let isBlended = !isAligned && (method == .bilinear || method == .cubic)
        if meaning.kind == .condition, isBlended || method == .sum { meaning = BandMeaning() }
        if meaning.kind == .classes && isBlended || meaning.kind == .total && !isAligned {
            meaning.kind = nil
        }
        meaning.mayBeClasses = meaning.kind == nil && unit == nil && radiometry.scale == 1 && !isBlended
        if method == .sum { return BandMeaning(kind: .total, unit: meaning.unit) }
        meaning.isInferred = isInferred == true || method == .mode && meaning.mayBeClasses
        if method == .mode, meaning.mayBeClasses { meaning.kind = .classes }
        if meaning.kind == .classes { meaning.classes = classes }
        return meaning
    }
}
