/// What a sample of 0 says (Radiometry.md). Where a band of whole numbers names none of these, 0 and 65535
/// are no data.
public enum ZeroMeaning: String, Codable, Sendable {
    /// A value like any other: the file names another one for no data.
    case value
    /// A value where the file's mask or its alpha band says that there is data.
    case masked
    /// No data where all bands of the file, or of its `companions`, are 0: the fill of 8-bit images and of
    /// floating-point ones that name none.
    case fill
    /// No data. Beside a band that has a value it is a dark pixel that the archive stored as 0 when it took
    /// the added 1000 out again; it counts as undefined.
    case dark

    /// - Parameters:
    ///   - nodata: the value that the file names for no data.
    ///   - isOffsetTaken: whether an archive may have taken out the 1000 that Sentinel-2 adds.
    ///   - hasMask: whether a mask or an alpha band says where the file has data.
    ///   - bandCount: how many the file has, with those that lie beside it in files of their own.
    public init?(
        sensor: Scene.Sensor, sample: SampleType, nodata: Double?, isOffsetTaken: Bool, hasMask: Bool,
        bandCount: Int
    ) {
        guard sample.isInteger else {
            guard nodata == nil, !hasMask, bandCount > 1 else { return nil }
            self = .fill
            return
        }
        // A value that no sample can have names nothing.
        let named = nodata.flatMap { sample.canHold($0) ? $0 : nil }
        switch sensor {
        // ESA's samples have no sign. Who fills with −9999 tells fill from 0, as HLS does.
        case .sentinel2 where named.map({ $0 >= 0 }) ?? true:
            guard isOffsetTaken else { return nil }
            self = .dark
        case .earthDaily: return nil
        default:
            guard named != 0 else { return nil }
            if hasMask {
                self = .masked
            } else if named != nil {
                self = .value
            } else {
                guard sample.bytes == 1, bandCount > 1 else { return nil }
                self = .fill
            }
        }
    }
}
