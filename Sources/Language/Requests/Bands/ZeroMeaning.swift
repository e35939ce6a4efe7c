/// Says whether a sample of 0 is data or nodata (Radiometry.md). In an integer band without a `ZeroMeaning`,
/// 0 and 65535 are nodata.
public enum ZeroMeaning: String, Codable, Sendable {
    /// Zero is valid, because the file declares another nodata value.
    case value
    /// Zero is valid where the file's mask or alpha band says so.
    case masked
    /// Zero is nodata where all bands are 0. This suits 8-bit and floating-point images that declare no
    /// nodata.
    case fill
    /// Zero is nodata. If another band is valid, it is a dark pixel that the archive clamped when it
    /// subtracted Sentinel-2's offset of 1000. Reports count such a pixel as observed, but with an index that
    /// cannot be computed.
    case dark

    /// - Parameters:
    ///   - nodata: the file's declared nodata value.
    ///   - isOffsetTaken: whether an archive may have taken out the 1000 that Sentinel-2 adds.
    ///   - hasMask: whether a mask or an alpha band says where the file has data.
    ///   - bandCount: the number of bands, including those in separate files.
    public init?(
        sensor: Scene.Sensor, sample: SampleType, nodata: Double?, isOffsetTaken: Bool, hasMask: Bool,
        bandCount: Int
    ) {
        guard sample.isInteger else {
            guard nodata == nil, !hasMask, bandCount > 1 else { return nil }
            self = .fill
            return
        }
        // Ignore a nodata value that the sample type cannot hold.
        let declaredNodata = nodata.flatMap { sample.canHold($0) ? $0 : nil }
        switch sensor {
        // ESA's samples are unsigned. Products with a negative fill value, such as −9999 in HLS, have valid
        // zeros.
        case .sentinel2 where declaredNodata.map({ $0 >= 0 }) ?? true:
            guard isOffsetTaken else { return nil }
            self = .dark
        case .earthDaily: return nil
        default:
            guard declaredNodata != 0 else { return nil }
            if hasMask {
                self = .masked
            } else if declaredNodata != nil {
                self = .value
            } else {
                guard sample.bytes == 1, bandCount > 1 else { return nil }
                self = .fill
            }
        }
    }
}
