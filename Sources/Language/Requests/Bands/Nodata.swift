/// Describes which samples of a band are nodata (Radiometry.md, Nodata and zero). NaN always is.
public struct Nodata: Hashable, Sendable {
    /// The main nodata value, which the kernels compare with while they convert samples.
    public var value: Double?
    /// Further nodata values, and the valid range.
    public var gaps: NodataSet?
    /// Whether the sample type's conventional fill values, such as −9999, are nodata, because the band
    /// declares no value.
    public var assumesFill = false
    /// What a sample of 0 means. If it is nil, 0 and 65535 are nodata in integer bands.
    public var zero: ZeroMeaning?
    /// The files of the other bands, if 0 is nodata only where all bands are 0, and each band has its own
    /// file.
    public var companions: [SourceFile] = []

    public init(_ value: Double?, zero: ZeroMeaning? = nil) {
        self.value = value
        self.zero = zero
    }

    /// Whether 0 and 65535 are nodata in integer bands.
    public var includesZero: Bool { zero == nil || zero == .dark }

    /// Whether a mask or other bands have to be read to tell where the band has data.
    public var needsOtherBands: Bool { zero == .fill || zero == .masked }
}
